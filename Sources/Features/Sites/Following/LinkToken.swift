import ServerRuntime
import Settings
import Synchronization

/// The credentials that a link presents to a peer site. The file can be replaced without a restart.
final class LinkToken: Sendable {
    private let file: SecretFile?
    /// The `Authorization` header for the credentials in the URL.
    private let fromURL: String?
    private let name: String
    private let latest = Mutex<TokenLifetime?>(nil)

    init(_ server: RegistryAddresses.Server, of peer: PeerConfiguration) {
        file = peer.token
        fromURL = server.authorization
        name = "the token for site \(peer.name)" + (peer.token.map { " in \($0.path)" } ?? "")
    }

    /// That of the token which was read last. Nil unless it is a JWT that expires.
    var lifetime: TokenLifetime? { latest.withLock { $0 } }
    var credential: ExpiringCredential? { lifetime?.credential(.siteToken, .text(name)) }

    /// Reads the token again, and returns the value of the `Authorization` header.
    func authorization() throws(UserError) -> String? { try (file?.readToken()).map { "Bearer \($0)" } ?? fromURL }

    /// Updates `lifetime`. The next connection reports a file that cannot be read.
    ///
    /// - Parameter now: The Unix time in seconds.
    func refresh(now: Int64) {
        guard let header = try? authorization() else { return }
        let new = TokenLifetime(token: header, firstSeen: now)
        latest.withLock { if $0?.expiry != new?.expiry { $0 = new } }
    }
}
