import APISupport
import Cryptography
import HTTPServer
import Synchronization

/// The operator token. It comes first in the chain of authenticators, because `trusted` would otherwise treat it as a
/// namespace name, which is not secret.
final class OperatorToken: Authenticator {
    private let token: Mutex<SecretBytes>

    init(_ token: SecretBytes) { self.token = Mutex(token) }

    var current: SecretBytes { token.withLock { $0 } }

    func use(_ token: SecretBytes) { self.token.withLock { $0 = token } }

    func matches(_ text: String) -> Bool {
        let token = token.withLock { $0 }
        // The length is not secret. Checking it first saves copying every JWT that passes through the chain.
        return token.count == text.utf8.count && token == SecretBytes(text.utf8)
    }

    /// Valid until the token is replaced.
    var unchanged: CredentialValidity {
        let current = token.withLock { $0 }
        return CredentialValidity { self.token.withLock { $0 == current } }
    }

    /// Returns nil if `text` is not the operator token.
    func validity(of text: String) -> CredentialValidity? {
        matches(text) ? CredentialValidity { self.matches(text) } : nil
    }

    func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
        guard case .token(let text) = credentials, matches(text) else { return .now(.notRecognised) }
        return .now(.accepted(.operator))
    }
}
