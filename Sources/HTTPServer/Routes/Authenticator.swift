package import RegistryStore

/// What an authenticator says to credentials.
package enum AuthenticationVerdict: Sendable {
    /// The tenant the request acts for.
    case namespace(Namespace)
    /// The operator token, which may act for any namespace (`NamespaceHeader`).
    case `operator`
    /// Credentials are needed and none were given.
    case missing
    /// They are not good; ends a chain.
    case refused
    /// They are of another kind; the next authenticator of a chain may know them.
    case notRecognised
    /// The issuer cannot be asked.
    case unavailable
}

/// Turns credentials into namespaces. One per mode of `--auth`; several make a chain.
package protocol Authenticator: Sendable {
    func authenticate(_ credentials: Credentials) -> Answering<AuthenticationVerdict>
}

/// Mode `none`: everything belongs to the namespace `default`, and a foreign token is a mistake worth telling.
package struct OpenAuthenticator: Authenticator {
    package init() {}

    package func authenticate(_ credentials: Credentials) -> Answering<AuthenticationVerdict> {
        guard case .token(let token) = credentials, !token.isEmpty, token != Namespace.default.tenant else {
            return .now(.namespace(.default))
        }
        return .now(.notRecognised)
    }
}

/// Mode `trusted`: the token is the name of the namespace. For servers whose clients a proxy has looked at.
package struct TrustingAuthenticator: Authenticator {
    package init() {}

    package func authenticate(_ credentials: Credentials) -> Answering<AuthenticationVerdict> {
        switch credentials {
        case .none: .now(.missing)
        case .token(let token): .now(token.isEmpty ? .missing : .namespace(Namespace(token)))
        case .malformed, .password: .now(.notRecognised)
        }
    }
}

/// Several modes: the first that knows credentials of their kind decides.
package struct AuthenticatorChain: Authenticator {
    private let links: [any Authenticator]

    package init(_ links: [any Authenticator]) { self.links = links }

    package func authenticate(_ credentials: Credentials) -> Answering<AuthenticationVerdict> {
        Self.ask(links[...], credentials)
    }

    private static func ask(
        _ links: ArraySlice<any Authenticator>, _ credentials: Credentials
    ) -> Answering<AuthenticationVerdict> {
        guard let link = links.first else { return .now(.notRecognised) }
        switch link.authenticate(credentials) {
        case .now(.notRecognised): return ask(links.dropFirst(), credentials)
        case .now(let verdict): return .now(verdict)
        case .later(let wait), .whileThere(let wait), .unlessGone(let wait):
            return .later {
                let verdict = await wait()
                guard case .notRecognised = verdict else { return verdict }
                switch ask(links.dropFirst(), credentials) {
                case .now(let verdict): return verdict
                case .later(let wait), .whileThere(let wait), .unlessGone(let wait): return await wait()
                }
            }
        }
    }
}
