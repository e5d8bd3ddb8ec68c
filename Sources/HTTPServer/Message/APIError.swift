/// A refusal in the words of the program whose place a door takes, which its clients compare, and beside them the
/// reason: what exactly was wrong (field, value, what was expected). How it is written is the door's (`DoorManners`).
package struct APIError: Error, Sendable {
    package let status: HTTPStatus
    package let message: String
    package let detail: String
    /// When another try may succeed, in seconds (RFC 9110 section 10.2.3).
    package let retryAfterSeconds: Int?
    /// What a path takes, when it does not take the method.
    package private(set) var allowed: String?

    package init(
        _ status: HTTPStatus, _ message: String, detail: String, retryAfterSeconds: Int? = nil
    ) {
        self.status = status
        self.message = message
        self.detail = detail
        self.retryAfterSeconds = retryAfterSeconds
    }

    /// For a method that the path does not take.
    package init(methods allowed: String) {
        self.init(.methodNotAllowed, "Method not allowed", detail: "allowed methods: \(allowed)")
        self.allowed = allowed
    }

    package func with(detail: String) -> APIError { APIError(status, message, detail: detail) }
}
