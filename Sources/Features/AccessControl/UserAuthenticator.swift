import APISupport
import HTTPServer
import RegistryStore

/// Authenticates clients that log in with a password, and the session tokens that etcd clients get for it.
///
/// A JWT works as the password, with any user name, because Eureka and etcd clients can send nothing else.
struct UserAuthenticator: Authenticator {
    let users: UserDirectory
    /// Nil unless the server verifies tokens.
    let tokens: TokenAuthenticator?

    func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
        switch credentials {
        case .password(let name, let password):
            if let verdict = tokens?.verdict(onPassword: password) { return .now(verdict) }
            return .later { verdict(await users.check(name, password)) }
        case .token(let token): return .now(users.identity(ofSession: token).map(verdict) ?? .notRecognised)
        case .none, .malformed: return .now(.notRecognised)
        }
    }

    /// Returns the token that an etcd client sends from then on.
    func openSession(user: String, password: String) async -> EtcdSession {
        // A JWT is its own session, so it expires and is revoked as usual, and works on every node.
        if let verdict = tokens?.verdict(onPassword: password) {
            return verdict.isTenant ? .open(token: password) : .refused
        }
        switch await users.check(user, password) {
        case .known(let identity): return .open(token: users.openSession(identity))
        case .refused: return .refused
        case .busy: return .busy
        }
    }

    /// Returns how long a login stays valid.
    func validity(ofUser name: String, password: String) -> CredentialValidity {
        guard let tokens, tokens.hasSigned(password) else { return users.validity(ofUser: name) }
        return tokens.validity(of: password)
            ?? CredentialValidity { tokens.verdict(onPassword: password)?.isTenant == true }
    }

    private func verdict(_ verdict: UserDirectory.Verdict) -> AuthenticationVerdict {
        switch verdict {
        case .known(.user(let name)):
            guard let user = users.user(name) else { return .refused }
            let scope: TokenScope? = user.prefixes.isEmpty ? nil : TokenScope(userPrefixes: user.prefixes)
            return .accepted(Identity(in: Namespace(user.namespace), subject: name, scope: scope))
        case .known(.operators): return .accepted(.operator)
        case .refused: return .refused
        case .busy: return .unavailable
        }
    }
}
