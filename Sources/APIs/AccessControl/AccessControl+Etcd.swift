import EtcdAPI
import HTTPServer
import RegistryStore
import AccessControl

/// Authenticates calls on the etcd port, by user name and password or by any kind of token that the server accepts.
extension AccessControl: EtcdAuthenticator {
    func admit(token: String?) -> EtcdAdmission {
        guard let token else { return admission(authenticator.authenticate(.none)) }
        if let operatorToken, operatorToken.isSame(token) { return .admitted(.operators) }
        if let verdict = users?.holder(ofSession: token) { return admission(verdict) }
        return admission(authenticator.authenticate(.token(token)))
    }

    func admit(user: String, password: String) async -> EtcdAdmission {
        guard let users else { return .refused }
        return admission(await users.check(user, password))
    }

    func openSession(user: String, password: String) async -> EtcdSession {
        guard let users else { return .refused }
        switch await users.check(user, password) {
        case .known(let holder): return .open(token: users.openSession(holder))
        case .refused: return .refused
        case .busy: return .busy
        }
    }

    /// Treats local clients as operators, but only if no operator token is configured.
    func isOperator(peer: String, field: (_ name: String) -> String?) -> Bool {
        operatorToken == nil && PeerText.isLocalRequest(peer, field: field)
    }

    private func admission(_ verdict: UserDirectory.Verdict) -> EtcdAdmission {
        switch verdict {
        case .known(.operators): return .admitted(.operators)
        case .known(.user(let name)):
            guard let user = users?.user(name) else { return .refused }
            return counted(Namespace(user.namespace), user.prefixes)
        case .refused: return .refused
        case .busy: return .busy
        }
    }

    private func admission(_ answer: Deferred<AuthenticationVerdict>) -> EtcdAdmission {
        // Every authentication mode checks a token synchronously.
        guard case .now(.namespace(let namespace)) = answer else { return .refused }
        return counted(namespace, [])
    }

    private func counted(_ namespace: Namespace, _ prefixes: [[UInt8]]) -> EtcdAdmission {
        if let quota = rules.quota, !quota.admits(namespace) { return .busy }
        return .admitted(.keys(namespace, prefixes: prefixes))
    }
}

/// Authenticates etcd users on the HTTP port, which also serves the etcd v2 API, by password or session token.
///
/// Users who are restricted to key prefixes are refused and must use the etcd port, because HTTP requests can only be
/// limited to a namespace.
struct UserAuthenticator: Authenticator {
    let users: UserDirectory

    func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
        switch credentials {
        case .password(let name, let password): .later { verdict(await users.check(name, password)) }
        case .token(let token): .now(users.holder(ofSession: token).map(verdict) ?? .notRecognised)
        case .none, .malformed: .now(.notRecognised)
        }
    }

    private func verdict(_ verdict: UserDirectory.Verdict) -> AuthenticationVerdict {
        switch verdict {
        case .known(.user(let name)):
            guard let user = users.user(name), user.prefixes.isEmpty else { return .refused }
            return .namespace(Namespace(user.namespace))
        case .known(.operators): return .operator
        case .refused: return .refused
        case .busy: return .unavailable
        }
    }
}
