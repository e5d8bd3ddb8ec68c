import Cryptography
package import Memberlist

/// What a passphrase becomes: a master key of the cluster, of which each epoch's gossip key is derived.
package struct PassphraseKey: Hashable, Sendable {
    /// scrypt's parameters (RFC 7914): 128 MiB and some tenths of a second, so that guessing costs as much.
    private static let derivation = Scrypt(rounds: 1 << 17, blockSize: 8)
    private static let octets = 32

    /// HKDF's pseudorandom key of the master key (RFC 5869 §2.2, no salt).
    private let extracted: SecretOctets

    /// Takes 128 MiB for some tenths of a second; not on an event loop.
    ///
    /// - Parameter cluster: its name, so that one passphrase makes other keys in another cluster.
    /// - Throws: for an empty passphrase, and when the memory is not to be had.
    package init(passphrase: [UInt8], cluster: String) throws(KeyMaterialError) {
        guard !passphrase.isEmpty else { throw .emptyPassphrase }
        do {
            let master = try Self.derivation.key(
                passphrase: passphrase, salt: Array("regdns/1/\(cluster)".utf8), count: Self.octets)
            extracted = try HKDF().extract(master)
        } catch {
            throw .derivationFailed("\(error)")
        }
    }

    /// HKDF-SHA256 of the master key; info is "gossip" and the epoch in four octets, big-endian.
    package func key(epoch: UInt32) -> GossipKey {
        // Its first and only block (RFC 5869 §2.3), since a key is as long as a hash.
        let block = HashFunction.sha256.authenticationCode(
            of: Array("gossip".utf8) + epoch.octets + [1], key: extracted)
        guard let key = GossipKey(octets: block.octets) else {
            preconditionFailure("a SHA-256 hash must be 32 bytes long")
        }
        return key
    }
}
