import Basics
package import HTTPServer
package import ServerRuntime

/// The size limit of a response body that is held in memory. Code that writes a list checks it after each item, so a
/// response that could never be sent is not built to the end.
package enum ResponseLimit {
    /// The largest body. It never exceeds the memory budget for all unsent responses.
    @TaskLocal package static var bytes: Int = HTTPLimits().heldBytes
    /// The memory for all lists that are being encoded (see `ResponseMeter`). Nil without a memory limit.
    @TaskLocal static var encodingBudget: MemoryBudget?

    /// Runs the HTTP port's listener with the limits that follow from `memory`.
    package static func applying(_ memory: MemoryPlan, to run: () async throws -> Void) async rethrows {
        guard memory.limit != nil else { return try await run() }
        let budget = MemoryBudget(limit: memory.bytes(for: .httpBuffers))
        try await $bytes.withValue(memory.responseBytes(within: .httpBuffers)) {
            try await $encodingBudget.withValue(budget, operation: run)
        }
    }

    /// Throws when a body of `size` bytes exceeds the limit. The status is 400, because a retry would fail again.
    package static func check(_ size: Int) throws(APIError) {
        guard size > bytes else { return }
        throw APIError(
            .badRequest, "The response is too large",
            detail: "the limit is \(bytes) bytes; request less, such as one service or a longer key prefix"
                + (encodingBudget == nil ? "" : ", or raise --memory-limit"))
    }
}
