import Cryptography
package import Memberlist

/// A master key derived from a passphrase, from which each epoch's gossip key is derived.
package struct PassphraseKey: Hashable, Sendable {
    /// scrypt (RFC 7914), tuned so that each guess costs 128 MiB and a few hundred milliseconds.
    private static let derivation = Scrypt(rounds: 1 << 17, blockSize: 8)
    private static let byteCount = 32

    /// The HKDF pseudorandom key extracted from the master key (RFC 5869 §2.2, no salt).
    private let extracted: SecretBytes

    /// Derives the master key. This takes 128 MiB and a few hundred milliseconds, so do not call it on an event loop.
    ///
    /// - Parameter cluster: The cluster name, so that the same passphrase gives different keys in different clusters.
    /// - Throws: If the passphrase is empty or the memory cannot be allocated.
    package init(passphrase: [UInt8], cluster: String) throws(KeyMaterialError) {
        guard !passphrase.isEmpty else { throw .emptyPassphrase }
        do {
            let master = try Self.derivation.key(
                passphrase: passphrase, salt: Array("regdns/1/\(cluster)".utf8), count: Self.byteCount)
            extracted = try HKDF().extract(master)
        } catch {
            throw .derivationFailed("\(error)")
        }
    }

    /// Returns an epoch's key: HKDF-SHA256 of the master key, with "gossip" and the four-byte big-endian epoch as info.
    package func key(epoch: UInt32) -> GossipKey {
        // One HKDF-Expand block (RFC 5869 §2.3) is enough, because the key is as long as the hash.
        let block = HashFunction.sha256.authenticationCode(
            of: Array("gossip".utf8) + epoch.bytes + [1], key: extracted)
        guard let key = GossipKey(bytes: block.bytes) else {
            preconditionFailure("a SHA-256 hash must be 32 bytes long")
        }
        return key
    }
}
