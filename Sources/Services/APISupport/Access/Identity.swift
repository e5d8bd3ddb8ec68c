package import RegistryStore

/// Who makes a request, and what they may do. Every kind of credential results in this one value.
package struct Identity: Equatable, Sendable {
    /// The holder: a token's `sub` claim, a user's name, or `operator`. Nil if the credential names nobody.
    package let subject: String?
    /// The tenant that the request acts for. Nil for the operator, who may act for any (see `NamespaceHeader`).
    package let namespace: Namespace?
    /// Nil if the credential has full access to its namespace. `ScopedAccess` enforces it.
    package let scope: TokenScope?

    package init(in namespace: Namespace, subject: String? = nil, scope: TokenScope? = nil) {
        self.init(subject, namespace, scope)
    }

    private init(_ subject: String?, _ namespace: Namespace?, _ scope: TokenScope?) {
        self.subject = subject
        self.namespace = namespace
        self.scope = scope
    }

    /// The holder of the operator token.
    package static let `operator` = Identity("operator", nil, nil)
}
