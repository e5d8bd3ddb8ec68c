package import HTTPServer
package import RegistryStore

/// The result of authenticating a request.
package enum AuthenticationVerdict: Sendable {
    case accepted(Identity)
    /// Credentials are needed and none were given.
    case missing
    /// The credentials are invalid. No further authenticator is tried.
    case refused
    /// This authenticator does not handle this kind of credentials, so the next one is tried.
    case notRecognised
    /// The credentials cannot be verified right now.
    case unavailable

    /// Accepts a tenant with full access to its namespace.
    package static func namespace(_ namespace: Namespace) -> AuthenticationVerdict {
        .accepted(Identity(in: namespace))
    }

    /// Nil unless the credentials were accepted.
    package var identity: Identity? { if case .accepted(let identity) = self { identity } else { nil } }

    /// Whether the credentials are those of a tenant.
    package var isTenant: Bool { identity?.namespace != nil }
}

/// Maps credentials to an identity. There is one implementation per `--auth` mode, and they can be chained.
package protocol Authenticator: Sendable {
    func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict>

    /// For credentials that were just accepted, returns a cheap test of whether they are still valid. Returns nil if
    /// they must be authenticated again for each request.
    func revalidator(for credentials: Credentials) -> (@Sendable () -> Bool)?
}

extension Authenticator {
    package func revalidator(for credentials: Credentials) -> (@Sendable () -> Bool)? { nil }
}

/// Mode `none`: every request uses the namespace `default`. Any other token is not recognized, so that a misconfigured
/// client gets an error.
package struct OpenAuthenticator: Authenticator {
    package init() {}

    package func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
        guard case .token(let token) = credentials, !token.isEmpty, token != Namespace.default.tenant else {
            return .now(.namespace(.default))
        }
        return .now(.notRecognised)
    }
}

/// Mode `trusted`: the token is the namespace name. Intended for use behind an authenticating proxy.
package struct TrustingAuthenticator: Authenticator {
    package init() {}

    package func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
        switch credentials {
        case .none: .now(.missing)
        case .token(let token): .now(token.isEmpty ? .missing : .namespace(Namespace(token)))
        case .malformed, .password: .now(.notRecognised)
        }
    }
}

/// Tries several authenticators in order. The first that recognizes the credentials decides.
package final class AuthenticatorChain: Authenticator {
    private let authenticators: [any Authenticator]

    package init(_ authenticators: [any Authenticator]) { self.authenticators = authenticators }

    package func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
        authenticate(credentials, startingAt: 0)
    }

    package func revalidator(for credentials: Credentials) -> (@Sendable () -> Bool)? {
        for authenticator in authenticators {
            if let revalidator = authenticator.revalidator(for: credentials) { return revalidator }
        }
        return nil
    }

    private func authenticate(_ credentials: Credentials, startingAt first: Int) -> Deferred<AuthenticationVerdict> {
        for index in first..<authenticators.count {
            switch authenticators[index].authenticate(credentials) {
            case .now(.notRecognised): continue
            case .now(let verdict): return .now(verdict)
            case .later(let wait), .longPoll(let wait), .cancelOnDisconnect(let wait):
                return .later { [self] in
                    let verdict = await wait()
                    guard case .notRecognised = verdict else { return verdict }
                    switch authenticate(credentials, startingAt: index + 1) {
                    case .now(let verdict): return verdict
                    case .later(let wait), .longPoll(let wait), .cancelOnDisconnect(let wait): return await wait()
                    }
                }
            }
        }
        return .now(.notRecognised)
    }
}
