/// Authenticates callers of the etcd API. It is consulted before any key is accessed. Without one, every caller has
/// full access.
package protocol EtcdAuthenticator: Sendable {
    /// Authenticates a token. Called on event loops.
    ///
    /// - Parameter token: The token as the client sent it, or nil if there is none.
    func admit(token: String?) -> EtcdAdmission

    /// Whether the origin of a call makes the caller an operator, without a token.
    ///
    /// - Parameter field: Returns the value of a header, given its lowercase name.
    func isOperator(peer: String, field: (_ name: String) -> String?) -> Bool

    /// Authenticates a user. Asynchronous because checking a password is slow.
    func admit(user: String, password: String) async -> EtcdAdmission

    /// Exchanges a user name and password for a session token, for the v3 `Authenticate` method.
    func openSession(user: String, password: String) async -> EtcdSession

    /// Ends waiting calls whose credentials expire or are revoked. Nil if they never do.
    var openRequests: OpenRequests? { get }
}

extension EtcdAuthenticator {
    package var openRequests: OpenRequests? { nil }
}

/// The result of authenticating a token or a password.
package enum EtcdAdmission: Sendable {
    case admitted(Identity)
    case refused
    /// The tenant is rate-limited, or too many password checks are queued.
    case busy
}

/// The result of exchanging a user name and password for a session token.
package enum EtcdSession: Sendable {
    case open(token: String)
    case refused, busy
}
