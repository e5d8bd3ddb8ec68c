import APISupport
import HTTPServer
import RegistryStore

/// Authenticates etcd users on the HTTP port, which also serves the etcd v2 API, by password or session token.
///
/// Users who are restricted to key prefixes are refused and must use the etcd port, because HTTP requests can only be
/// limited to a namespace.
struct UserAuthenticator: Authenticator {
    let users: UserDirectory

    func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
        switch credentials {
        case .password(let name, let password): .later { verdict(await users.check(name, password)) }
        case .token(let token): .now(users.identity(ofSession: token).map(verdict) ?? .notRecognised)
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
