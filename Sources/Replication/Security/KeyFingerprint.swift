import Basics
import Cryptography
package import Memberlist

extension GossipKey {
    /// Identifies the key without revealing it: the first eight bytes of a hash, in hexadecimal.
    package var fingerprint: String {
        let hash = HashFunction.sha256.digest(Array("regdns gossip key fingerprint\u{0}".utf8) + bytes)
        return HexText.lower(hash.prefix(8))
    }
}

extension KeyChain {
    /// Identifies a source without revealing it. A passphrase uses its key of epoch 0, so its fingerprint is stable.
    package static func fingerprint(of source: Source) -> String {
        switch source {
        case .key(let key): key.fingerprint
        case .passphrase(let passphrase): passphrase.key(epoch: 0).fingerprint
        }
    }
}
