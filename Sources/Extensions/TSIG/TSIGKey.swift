package import Cryptography
package import DNSWire

/// A secret that is shared with a client (RFC 8945 §4.2).
package struct TSIGKey: Hashable, Sendable {
    package let name: OwnerName
    package let algorithm: TSIGAlgorithm
    let secret: SecretBytes
    /// The size in bytes of the shortest MAC that is accepted. regdns never truncates its own MACs.
    let minMACSize: Int

    /// - Parameter minMACSize: Nil accepts only MACs of full length.
    package init(name: OwnerName, algorithm: TSIGAlgorithm, secret: SecretBytes, minMACSize: Int? = nil) {
        self.name = name
        self.algorithm = algorithm
        self.secret = secret
        self.minMACSize = minMACSize ?? algorithm.macSize
    }

    func mac(of bytes: [UInt8]) -> [UInt8] { algorithm.hash.authenticationCode(of: bytes, key: secret).bytes }
}

/// The HMAC algorithms of RFC 8945 §6. HMAC-MD5 is missing because the RFC forbids its use.
package enum TSIGAlgorithm: String, Sendable, CaseIterable {
    case sha1 = "hmac-sha1"
    case sha224 = "hmac-sha224"
    case sha256 = "hmac-sha256"
    case sha384 = "hmac-sha384"
    case sha512 = "hmac-sha512"

    /// The size of an untruncated MAC in bytes.
    package var macSize: Int { hash.digestByteCount }

    /// The MAC sizes in bytes that a message may have at all (RFC 8945 §5.2.2.1).
    var validMACSizes: ClosedRange<Int> { max(10, macSize / 2)...macSize }

    /// The algorithm's name in wire format.
    var wireName: [UInt8] { [UInt8(rawValue.utf8.count)] + rawValue.utf8 + [0] }

    var hash: HashFunction {
        switch self {
        case .sha1: .sha1
        case .sha224: .sha224
        case .sha256: .sha256
        case .sha384: .sha384
        case .sha512: .sha512
        }
    }
}
