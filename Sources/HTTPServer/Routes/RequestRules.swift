/// What a router demands of requests beside their credentials. Without a rule nothing is looked at for it.
package struct RequestRules: Sendable {
    /// Who may ask for what concerns all tenants; nil where there are none to tell apart.
    package var operators: Operators?
    package var proxies: TrustedProxies
    /// Whether requests that say who they are from have to come by HTTPS.
    package var requiresHTTPS = false
    package var quota: RequestQuota?
    /// Operations that need the registry respond with 503 until this is complete.
    package var initialLoad = InitialLoad.complete

    package init(operators: Operators? = nil, proxies: TrustedProxies = TrustedProxies()) {
        self.operators = operators
        self.proxies = proxies
    }

    /// Where a request is sent that has to come by HTTPS and does not; nil when it may stay.
    func redirection(of call: HTTPCall, to operation: Operation) -> HTTPAnswer? {
        guard requiresHTTPS, operation.access == .tenant || operation.isForOperators && operators?.haveToken == true,
            !proxies.isSecure(call)
        else { return nil }
        let place = "https://\(call.authority)\(call.path)" + (call.query.map { "?" + $0 } ?? "")
        return HTTPAnswer(status: .movedPermanently, headers: [.location: place])
    }

    /// What whoever asks may see beside what is in his namespace.
    func sight(of credentials: Credentials, _ call: HTTPCall) -> Invocation.Sight {
        guard let operators else { return .server }
        guard operators.refusal(of: credentials, call) == nil else { return .tenant }
        return operators.haveToken ? .all : .server
    }
}

/// Whose word is taken for how a client has reached them: proxies before this server that end TLS.
package struct TrustedProxies: Sendable {
    private let includes: @Sendable (String) -> Bool

    /// - Parameter includes: whether the peer of a connection, as text, is one.
    package init(_ includes: @escaping @Sendable (String) -> Bool = PeerText.isLoopback) { self.includes = includes }

    /// Whether a client came by HTTPS, to us or to a proxy that says so.
    package func isSecure(_ call: HTTPCall) -> Bool {
        call.origin.isTLS || call.saysHTTPS && call.origin.peer.map(includes) ?? false
    }
}

extension HTTPCall {
    /// Whether the client came by HTTPS, to us or, as the request says, to a proxy. Enough for links in the answer: who
    /// says what is not so has them for himself.
    package var saysHTTPS: Bool {
        origin.isTLS || headers[.forwardedProto] == "https" || headers[.secureMark] == "https"
    }
}

/// Addresses of peers as text.
package enum PeerText {
    /// An IPv4 address in IPv6's form, as listeners for both have it, becomes what it is.
    package static func plain(_ peer: String) -> Substring {
        let mark = "::ffff:"
        return peer.hasPrefix(mark) && peer.contains(".") ? peer.dropFirst(mark.count) : peer[...]
    }

    package static func isLoopback(_ peer: String) -> Bool { peer == "::1" || plain(peer).hasPrefix("127.") }

    /// Whether a request is from this machine. What a proxy here passes on comes from elsewhere.
    ///
    /// - Parameter field: gives a field of the request by its name in lower case.
    package static func isFromHere(_ peer: String?, field: (_ name: String) -> String?) -> Bool {
        let isForwarded = ["x-forwarded-for", "x-forwarded-proto", "forwarded", "via"].contains { field($0) != nil }
        return !isForwarded && (peer.map(isLoopback) ?? false)
    }
}

/// Who may ask for what concerns all tenants: who has the operators' token, or, as long as there is none, who asks from
/// this machine.
package struct Operators: Sendable {
    private let owns: (@Sendable (String) -> Bool)?

    /// - Parameter owns: whether a token is theirs; nil when they have none.
    package init(owns: (@Sendable (_ token: String) -> Bool)?) { self.owns = owns }

    var haveToken: Bool { owns != nil }

    /// Why a request is refused; nil when it is an operator's.
    func refusal(of credentials: Credentials, _ call: HTTPCall) -> RequestFault? {
        if let owns {
            switch credentials {
            case .none: return .noCredentials
            case .token(let token) where owns(token): return nil
            // As etcd's tools name operators.
            case .password("root", let token) where owns(token): return nil
            default: return .operatorsOnly(hasToken: true)
            }
        }
        let isFromHere = PeerText.isFromHere(call.origin.peer) { call.headers[FieldName($0)] }
        return isFromHere ? nil : .operatorsOnly(hasToken: false)
    }
}

extension FieldName {
    fileprivate static let forwardedProto = FieldName("X-Forwarded-Proto")
    fileprivate static let secureMark = FieldName("$WSSC")
}
