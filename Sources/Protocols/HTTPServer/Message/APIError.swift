/// An API error. `message` matches the text of the emulated server, because its clients compare it, and `detail` gives
/// the specific reason: field, value and what was expected. Each API's `APIDialect` encodes it.
package struct APIError: Error, Sendable {
    package let status: HTTPStatus
    package let message: String
    package let detail: String
    /// The value for `Retry-After`, in seconds (RFC 9110 section 10.2.3).
    package let retryAfterSeconds: Int?
    /// The value for the `Allow` header of a 405 response.
    package private(set) var allowed: String?

    package init(
        _ status: HTTPStatus, _ message: String, detail: String, retryAfterSeconds: Int? = nil
    ) {
        self.status = status
        self.message = message
        self.detail = detail
        self.retryAfterSeconds = retryAfterSeconds
    }

    /// Creates a 405 error that lists the allowed methods.
    package init(methods allowed: String) {
        self.init(.methodNotAllowed, "Method not allowed", detail: "allowed methods: \(allowed)")
        self.allowed = allowed
    }

    package func with(detail: String) -> APIError { APIError(status, message, detail: detail) }
}

extension APIError {
    /// The error for `RequestRejection.notReady`.
    package static let notReady = APIError(
        .serviceUnavailable, "The registry is not ready",
        detail: "this node has not loaded its initial state yet; retry or use another node", retryAfterSeconds: 1)
}
