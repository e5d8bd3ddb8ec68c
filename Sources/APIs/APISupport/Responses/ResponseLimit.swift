package import HTTPServer

/// The size limit of one response body. Code that writes a list checks it after each item, so a response that could
/// never be sent is not built to the end.
package enum ResponseLimit {
    /// The memory budget for all unsent responses; no single response can be larger.
    @TaskLocal package static var bytes: Int = HTTPLimits().heldBytes

    /// Throws when a body of `size` bytes exceeds the limit. The status is 400, because a retry would fail again.
    package static func check(_ size: Int) throws(APIError) {
        guard size > bytes else { return }
        throw APIError(
            .badRequest, "The response is too large",
            detail: "the limit is \(bytes) bytes; request less, such as one service or a longer key prefix")
    }
}
