package import APISupport
import HTTPServer

/// Authenticates calls on the etcd port, by user name and password or by any kind of token that the server accepts.
extension AccessControl: EtcdAuthenticator {
    package func admit(token: String?) -> EtcdAdmission {
        // Every authentication mode checks a token synchronously.
        guard case .now(let verdict) = authenticator.authenticate(token.map(Credentials.token) ?? .none) else {
            return .refused
        }
        return admission(verdict)
    }

    package func admit(user: String, password: String) async -> EtcdAdmission {
        switch logins?.authenticate(.password(user: user, password: password)) {
        case .now(let verdict)?: admission(verdict)
        case .later(let wait)?, .longPoll(let wait)?, .cancelOnDisconnect(let wait)?: admission(await wait())
        case nil: .refused
        }
    }

    package func openSession(user: String, password: String) async -> EtcdSession {
        await logins?.openSession(user: user, password: password) ?? .refused
    }

    /// Treats local clients as operators, but only if no operator token is configured.
    package func isOperator(peer: String, field: (_ name: String) -> String?) -> Bool {
        operatorToken == nil && PeerText.isLocalRequest(peer, field: field)
    }

    /// Also applies the namespace's quota.
    private func admission(_ verdict: AuthenticationVerdict) -> EtcdAdmission {
        if case .unavailable = verdict { return .busy }
        guard let identity = verdict.identity, identity.scope?.isSitePeer != true else { return .refused }
        if let namespace = identity.namespace, let quota = rules.quota, !quota.admits(namespace) { return .busy }
        return .admitted(identity)
    }
}
