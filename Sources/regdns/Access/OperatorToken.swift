import Cryptography
import HTTPServer
import Synchronization

/// The operator token. It comes first in the chain of authenticators, because `trusted` would otherwise treat it as a
/// namespace name, which is not secret.
final class OperatorToken: Authenticator {
    private let token: Mutex<SecretOctets>

    init(_ token: SecretOctets) { self.token = Mutex(token) }

    func use(_ token: SecretOctets) { self.token.withLock { $0 = token } }

    func isSame(_ text: String) -> Bool {
        let token = token.withLock { $0 }
        return token == SecretOctets(text.utf8)
    }

    func authenticate(_ credentials: Credentials) -> Answering<AuthenticationVerdict> {
        guard case .token(let text) = credentials, isSame(text) else { return .now(.notRecognised) }
        return .now(.operator)
    }
}
