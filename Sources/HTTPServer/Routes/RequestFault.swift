/// What keeps a request from its operation.
package enum RequestFault: Error {
    // What the listener finds.

    /// It is no HTTP, or cannot be taken for one request.
    case malformed(expected: String)
    /// So many Host fields, not one: proxies may disagree on whom it is for (RFC 9112 section 3.2).
    case hosts(Int)
    /// It expects something else than a 100.
    case expectation
    /// The body uses a transfer coding other than `chunked`.
    case unsupportedTransferCoding
    /// A browser sent it for a page whose origin is not allowed. The origin is nil if the browser did not send it.
    case crossOrigin(origin: String?)
    /// It arrived over loopback with a `Host` that is not allowed, and without a valid token.
    case foreignHost(String)
    case headTooLong(bound: Int)
    case bodyTooLong(bound: Int)
    case bodyTooSlow
    case tooManyConnections
    /// So many octets more, and bodies and answers in flight would pass their bound.
    case noMemory(octets: Int)

    // What the routes find.

    case noRoute
    case wrongMethod(allowed: [RequestMethod])
    case malformedPath
    case contentType
    /// The operation needs the registry, and the node has not loaded its initial state.
    case notReady

    // Who asks.

    case noCredentials
    case malformedCredentials
    case refusedCredentials
    /// Whoever knows the tokens does not answer.
    case issuerAway
    /// It concerns all tenants, and comes from somebody who is no operator. Without a token for them they have to be on
    /// this machine.
    case operatorsOnly(hasToken: Bool)
    /// The `X-Regdns-Namespace` header is invalid, or names a namespace that the client may not use.
    case namespaceRejected(APIError)
    /// The tenant has made as many requests as it may for now.
    case quotaUsedUp(retryAfterSeconds: Int)
}
