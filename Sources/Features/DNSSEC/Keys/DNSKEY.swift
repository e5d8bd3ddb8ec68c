import Cryptography
import DNSWire

/// The public half of a key: a DNSKEY record (RFC 4034 §2).
struct DNSKEY: Hashable, Sendable {
    struct Flags: OptionSet, Hashable {
        let rawValue: UInt16

        /// The key may sign a zone.
        static let zone = Flags(rawValue: 0x100)
        /// RFC 5011 §2.1.
        static let revoked = Flags(rawValue: 0x80)
        /// The key is a key-signing key (KSK).
        static let secureEntryPoint = Flags(rawValue: 1)
    }

    /// The only valid value of the protocol field.
    static let protocolNumber: UInt8 = 3
    private static let sha256DigestType: UInt8 = 2

    let zone: OwnerName
    let flags: Flags
    let algorithm: KeyAlgorithm
    let publicKey: [UInt8]
    let rdata: [UInt8]
    /// The key tag (RFC 4034 appendix B).
    let tag: UInt16

    init(zone: OwnerName, flags: Flags, algorithm: KeyAlgorithm, publicKey: [UInt8]) {
        self.zone = zone
        self.flags = flags
        self.algorithm = algorithm
        self.publicKey = publicKey
        var rdata: [UInt8] = []
        rdata.append(bigEndian: flags.rawValue)
        rdata += [Self.protocolNumber, algorithm.rawValue] + publicKey
        self.rdata = rdata
        var sum = 0
        for (index, byte) in rdata.enumerated() { sum += index.isMultiple(of: 2) ? Int(byte) << 8 : Int(byte) }
        tag = UInt16(truncatingIfNeeded: sum + (sum >> 16))
    }

    var isKeySigningKey: Bool { flags.contains(.secureEntryPoint) }
    var isRevoked: Bool { flags.contains(.revoked) }

    /// The same key with the REVOKE flag, which gives it another tag.
    var revoked: DNSKEY { DNSKEY(zone: zone, flags: flags.union(.revoked), algorithm: algorithm, publicKey: publicKey) }

    /// The RDATA of the key's DS and CDS records, with a SHA-256 digest (RFC 4509).
    var delegationSigner: [UInt8] {
        var data: [UInt8] = []
        data.append(bigEndian: tag)
        return data + [algorithm.rawValue, Self.sha256DigestType] + HashFunction.sha256.digest(zone.wire + rdata)
    }
}
