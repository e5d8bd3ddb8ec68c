import APISupport
import HTTPServer

/// The secrets that a reload can replace or an operator can revoke, and on which open requests therefore depend.
struct RevocableSecrets: Sendable {
    let operatorToken: OperatorToken?
    let logins: UserAuthenticator?
    let tokens: TokenAuthenticator?
    /// The whole chain of authenticators.
    let authenticator: any Authenticator

    /// Returns how long accepted credentials stay valid, or nil if they involve no secret.
    func validity(of credentials: Credentials) -> CredentialValidity? {
        switch credentials {
        case .none, .malformed: return nil
        case .password(let name, let password):
            if name == "root", let validity = operatorToken?.validity(of: password) { return validity }
            return logins?.validity(ofUser: name, password: password)
        case .token(let token):
            let validity =
                operatorToken?.validity(of: token) ?? logins?.users.validity(ofSession: token)
                ?? tokens?.validity(of: token)
            if let validity { return validity }
            // The token is a namespace name, or a JWT that is no longer in the cache.
            guard accepts(credentials) else { return .revoked }
            return tokens.map { $0.validity(of: token) ?? CredentialValidity { accepts(credentials) } }
        }
    }

    private func accepts(_ credentials: Credentials) -> Bool {
        if case .now(let verdict) = authenticator.authenticate(credentials) { verdict.isTenant } else { false }
    }
}
