package import HTTPServer
package import RegistryStore

/// The router's checks besides authentication. A rule that is not set is skipped.
package struct RequestRules: Sendable {
    /// Who counts as an operator. Nil on a single-tenant server.
    package var operators: Operators?
    /// Whether authenticated requests must use HTTPS.
    package var requiresHTTPS = false
    package var quota: RequestQuota?
    /// Applies a token's scope to a namespace. If nil, scoped tokens are rejected.
    package var scopedAccess: (@Sendable (TokenScope, Namespace) -> ScopedAccess)?
    /// Ends waiting requests whose credentials expire or are revoked.
    package var openRequests: OpenRequests?
    package var serviceReads: (any ServiceReadObserver)?
    /// Decides which operations get 503 because the node lacks data.
    package var completeness = Completeness()
    /// Whether a write would need no wait, so that a registration can start on the event loop. It must not block.
    package var canWriteNow: @Sendable () -> Bool = { false }

    package init(operators: Operators? = nil) { self.operators = operators }

    /// Returns a redirect if the request must use HTTPS but does not, or nil otherwise.
    func redirection(of call: HTTPCall, to operation: Operation) -> HTTPResponse? {
        guard requiresHTTPS, operation.access == .tenant || operation.isForOperators && operators?.hasToken == true,
            !call.isSecure
        else { return nil }
        let url = "https://\(call.authority)\(call.path)" + (call.query.map { "?" + $0 } ?? "")
        return HTTPResponse(status: .movedPermanently, headers: [.location: url])
    }

    /// Whether a request for this operation was admitted because of its credentials.
    func checksCredentials(of call: HTTPCall, to operation: Operation) -> Bool {
        guard let operators, operation.needsOperator(for: call) else { return operation.access == .tenant }
        return operators.hasToken
    }

    /// Returns what the caller may see besides its own namespace.
    func visibility(of credentials: Credentials, _ call: HTTPCall) -> Invocation.Visibility {
        guard let operators else { return .server }
        guard operators.rejection(of: credentials, call) == nil else { return .tenant }
        return operators.hasToken ? .all : .server
    }
}

extension HTTPCall {
    /// Whether a program on this machine made the request. A proxy or a browser acts for someone who may be remote.
    package var isFromLocalProgram: Bool {
        headers[.origin] == nil && headers[.secFetchSite] == nil
            && PeerText.isLocalRequest(origin.peer) { headers[HeaderName($0)] }
    }
}

/// Decides who is an operator: anyone with the operator token or, if none is configured, any local client.
package struct Operators: Sendable {
    private let isOperatorToken: (@Sendable (String) -> Bool)?

    /// - Parameter isOperatorToken: Returns whether a token is the operator token. Nil if none is configured.
    package init(isOperatorToken: (@Sendable (_ token: String) -> Bool)?) { self.isOperatorToken = isOperatorToken }

    var hasToken: Bool { isOperatorToken != nil }

    /// Returns why a request is rejected, or nil if it comes from an operator.
    func rejection(of credentials: Credentials, _ call: HTTPCall) -> RequestRejection? {
        if let isOperatorToken {
            switch credentials {
            case .none: return .noCredentials
            case .token(let token) where isOperatorToken(token): return nil
            // etcd tools authenticate as the user `root`.
            case .password("root", let token) where isOperatorToken(token): return nil
            default: return .operatorsOnly(hasToken: true)
            }
        }
        let isLocalRequest = PeerText.isLocalRequest(call.origin.peer) { call.headers[HeaderName($0)] }
        return isLocalRequest ? nil : .operatorsOnly(hasToken: false)
    }
}
