import Cryptography

/// The DNSSEC algorithms that regdns signs with, by their IANA numbers.
package enum KeyAlgorithm: UInt8, Sendable, CaseIterable {
    /// RFC 3110. This was the default of `dnssec-keygen` when SkyDNS was written.
    case rsaSHA1 = 5
    /// RFC 5155 §2: the same as `rsaSHA1`.
    case nsec3RSASHA1 = 7
    /// RFC 5702.
    case rsaSHA256 = 8
    /// RFC 5702.
    case rsaSHA512 = 10
    /// RFC 6605.
    case ecdsaP256SHA256 = 13
    /// RFC 6605.
    case ecdsaP384SHA384 = 14
    /// RFC 8080.
    case ed25519 = 15

    /// The name that BIND's tools use.
    package var mnemonic: String {
        switch self {
        case .rsaSHA1: "RSASHA1"
        case .nsec3RSASHA1: "NSEC3RSASHA1"
        case .rsaSHA256: "RSASHA256"
        case .rsaSHA512: "RSASHA512"
        case .ecdsaP256SHA256: "ECDSAP256SHA256"
        case .ecdsaP384SHA384: "ECDSAP384SHA384"
        case .ed25519: "ED25519"
        }
    }

    /// The digest of an RSA algorithm, or nil for the others.
    var rsaHash: HashFunction? {
        switch self {
        case .rsaSHA1, .nsec3RSASHA1: .sha1
        case .rsaSHA256: .sha256
        case .rsaSHA512: .sha512
        case .ecdsaP256SHA256, .ecdsaP384SHA384, .ed25519: nil
        }
    }

    /// Encodes a public key as the last field of a DNSKEY record.
    static func encode(_ key: PublicKeyParts) -> [UInt8] {
        switch key {
        case .p256(let bytes), .p384(let bytes), .ed25519(let bytes): return bytes
        case .rsa(let modulus, let exponent):
            // RFC 3110 §2: the exponent's length takes one byte, or a zero and two bytes.
            let (high, low) = (
                UInt8(truncatingIfNeeded: exponent.count >> 8), UInt8(truncatingIfNeeded: exponent.count)
            )
            return (high == 0 ? [low] : [0, high, low]) + exponent + modulus
        }
    }
}
