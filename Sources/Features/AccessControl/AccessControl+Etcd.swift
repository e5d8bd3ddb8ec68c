package import APISupport
import HTTPServer
import RegistryStore

/// Authenticates calls on the etcd port, by user name and password or by any kind of token that the server accepts.
extension AccessControl: EtcdAuthenticator {
    package func admit(token: String?) -> EtcdAdmission {
        guard let token else { return admission(authenticator.authenticate(.none)) }
        if let operatorToken, operatorToken.matches(token) { return .admitted(.operators) }
        if let verdict = users?.identity(ofSession: token) { return admission(verdict) }
        return admission(authenticator.authenticate(.token(token)))
    }

    package func admit(user: String, password: String) async -> EtcdAdmission {
        guard let users else { return .refused }
        return admission(await users.check(user, password))
    }

    package func openSession(user: String, password: String) async -> EtcdSession {
        guard let users else { return .refused }
        switch await users.check(user, password) {
        case .known(let identity): return .open(token: users.openSession(identity))
        case .refused: return .refused
        case .busy: return .busy
        }
    }

    /// Treats local clients as operators, but only if no operator token is configured.
    package func isOperator(peer: String, field: (_ name: String) -> String?) -> Bool {
        operatorToken == nil && PeerText.isLocalRequest(peer, field: field)
    }

    private func admission(_ verdict: UserDirectory.Verdict) -> EtcdAdmission {
        switch verdict {
        case .known(.operators): return .admitted(.operators)
        case .known(.user(let name)):
            guard let user = users?.user(name) else { return .refused }
            return admit(.keys(Namespace(user.namespace), prefixes: user.prefixes), within: Namespace(user.namespace))
        case .refused: return .refused
        case .busy: return .busy
        }
    }

    private func admission(_ verdict: Deferred<AuthenticationVerdict>) -> EtcdAdmission {
        // Every authentication mode checks a token synchronously.
        switch verdict {
        case .now(.namespace(let namespace)): admit(.keys(namespace, prefixes: []), within: namespace)
        case .now(.scoped(let namespace, let scope)): admit(.scoped(namespace, scope), within: namespace)
        default: .refused
        }
    }

    /// Applies the namespace's quota.
    private func admit(_ access: EtcdAccess, within namespace: Namespace) -> EtcdAdmission {
        if let quota = rules.quota, !quota.admits(namespace) { return .busy }
        return .admitted(access)
    }
}
