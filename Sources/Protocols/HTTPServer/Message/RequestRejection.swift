/// The reason that a request is rejected before it reaches its operation.
package enum RequestRejection: Error {
    // Detected by the listener.

    /// The request is not valid HTTP, or its framing is ambiguous.
    case malformed(expected: String)
    /// The number of `Host` headers is not one, so proxies could disagree about the target (RFC 9112 section 3.2).
    case hosts(Int)
    /// `Expect` has a value other than `100-continue`.
    case expectation
    /// The body uses a transfer coding other than `chunked`.
    case unsupportedTransferCoding
    /// A browser sent it for a page whose origin is not allowed. The origin is nil if the browser did not send it.
    case crossOrigin(origin: String?)
    /// It arrived over loopback with a `Host` that is not allowed, and without a valid token.
    case foreignHost(String)
    case headTooLong(limit: Int)
    case bodyTooLong(limit: Int)
    /// The parsed request would take more memory than the memory limit allows for one request.
    case tooManyValues(Int, limit: Int)
    case bodyTooSlow
    case tooManyConnections
    /// This many more bytes would exceed a memory budget.
    case noMemory(bytes: Int)

    // Detected by routing.

    case noRoute
    case wrongMethod(allowed: [RequestMethod])
    case malformedPath
    /// The API does not accept the request's `Content-Type`.
    case contentType
    /// The operation needs the registry, and the node has not loaded its initial state.
    case notReady

    // Detected by authentication and authorization.

    case noCredentials
    case malformedCredentials
    case refusedCredentials
    /// The credentials cannot be verified right now.
    case issuerUnavailable
    /// The operation requires an operator. If the server has no operator token, only local clients are operators.
    case operatorsOnly(hasToken: Bool)
    /// The `X-Regdns-Namespace` header is invalid, or names a namespace that the client may not use.
    case namespaceRejected(APIError)
    /// The tenant has exceeded its rate limit.
    case quotaExceeded(retryAfterSeconds: Int)
}
