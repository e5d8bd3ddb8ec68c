import Cryptography
import DNSServer
import Memberlist
import Replication

extension KeyChain {
    /// The secrets for DNS cookies: one for each gossip key, the primary one first.
    ///
    /// Nodes that can decrypt each other's gossip therefore accept each other's cookies, even during a key rotation.
    /// The derivation must never change, because nodes of different versions have to agree on it.
    var cookieSecrets: [CookieSecret] {
        ring.keys.compactMap { key in
            let secret = try? HKDF().key(
                of: SecretBytes(key.bytes), salt: [], info: Array("regdns dns cookie secret".utf8),
                count: CookieSecret.byteCount)
            return secret.flatMap { CookieSecret(bytes: $0.bytes) }
        }
    }
}
