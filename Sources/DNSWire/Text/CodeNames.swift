/// The numeric RDATA fields whose values zone files may write as mnemonics.
enum CodeNames: Hashable, Sendable {
    /// Algorithms of keys and signatures (RFC 4034 appendix A.1).
    case algorithm
    /// Digests of DS records (RFC 4034 appendix A.2).
    case digest
    /// Hashes of NSEC3 (RFC 5155 §11).
    case hash
    /// The protocol of a KEY record (RFC 2535 §3.1.3).
    case keyProtocol
    /// Types of certificates, in 16 bits (RFC 4398 §2.1).
    case certificate
    /// The notification scheme of a DSYNC record (RFC 9859 §2).
    case scheme

    /// The width of the field in octets.
    var octets: Int { self == .certificate ? 2 : 1 }

    /// An example mnemonic for error messages.
    var example: String {
        switch self {
        case .algorithm: "RSASHA256"
        case .digest: "SHA-256"
        case .hash: "SHA-1"
        case .keyProtocol: "DNSSEC"
        case .certificate: "PKIX"
        case .scheme: "NOTIFY"
        }
    }

    /// Parses a decimal number or a mnemonic. Returns nil for anything else.
    func number(_ text: ArraySlice<UInt8>) -> UInt16? {
        if let number = NumberText.decimal(text, limit: self == .certificate ? 0xffff : 0xff) { return UInt16(number) }
        guard let name = Mnemonic(octets: text) else { return nil }
        return names[name]
    }

    private var names: [Mnemonic: UInt16] {
        switch self {
        case .algorithm: Self.algorithms
        case .digest: Self.digests
        case .hash: Self.hashes
        case .keyProtocol: Self.keyProtocols
        case .certificate: Self.certificates
        case .scheme: Self.schemes
        }
    }

    private static let algorithms = table([
        "RSAMD5": 1, "DH": 2, "DSA": 3, "RSASHA1": 5, "NSEC3DSA": 6, "NSEC3RSASHA1": 7, "RSASHA256": 8,
        "RSASHA512": 10, "ECCGOST": 12, "ECDSAP256SHA256": 13, "ECDSA256": 13, "ECDSAP384SHA384": 14, "ECDSA384": 14,
        "ED25519": 15, "ED448": 16, "INDIRECT": 252, "PRIVATEDNS": 253, "PRIVATEOID": 254,
    ])
    private static let digests = table([
        "SHA-1": 1, "SHA1": 1, "SHA-256": 2, "SHA256": 2, "GOST": 3, "SHA-384": 4, "SHA384": 4,
    ])
    private static let hashes = table(["SHA-1": 1])
    private static let keyProtocols = table(["NONE": 0, "TLS": 1, "EMAIL": 2, "DNSSEC": 3, "IPSEC": 4, "ALL": 255])
    private static let certificates = table([
        "PKIX": 1, "SPKI": 2, "PGP": 3, "IPKIX": 4, "ISPKI": 5, "IPGP": 6, "ACPKIX": 7, "IACPKIX": 8, "URI": 253,
        "OID": 254,
    ])
    private static let schemes = table(["NOTIFY": 1])

    static func table(_ names: [String: UInt16]) -> [Mnemonic: UInt16] {
        Dictionary(uniqueKeysWithValues: names.map { (Mnemonic($0), $1) })
    }
}

/// The flags of KEY and DNSKEY records as text.
enum KeyFlagsText {
    private static let names: [Mnemonic: UInt16] = {
        var names = CodeNames.table([
            "NOCONF": 0x4000, "NOAUTH": 0x8000, "NOKEY": 0xc000, "FLAG2": 0x2000, "EXTEND": 0x1000, "FLAG4": 0x0800,
            "FLAG5": 0x0400, "USER": 0, "ZONE": 0x0100, "HOST": 0x0200, "NTYP3": 0x0300, "FLAG8": 0x0080,
            "FLAG9": 0x0040, "FLAG10": 0x0020, "FLAG11": 0x0010, "KSK": 1,
        ])
        for signatory in 0..<UInt16(16) { names[Mnemonic("SIG\(signatory)")] = signatory }
        return names
    }()

    /// Reads `257`, `0x0101` or `ZONE|KSK`; nil for anything else.
    static func decode(_ text: ArraySlice<UInt8>) -> UInt16? {
        if let number = NumberText.decimal(text, limit: 0xffff) { return UInt16(number) }
        if text.starts(with: "0x".utf8) { return UInt16(String(decoding: text.dropFirst(2), as: UTF8.self), radix: 16) }
        var flags: UInt16 = 0
        for part in text.split(separator: UInt8(ascii: "|"), omittingEmptySubsequences: false) {
            guard let name = Mnemonic(octets: part), let flag = names[name] else { return nil }
            flags |= flag
        }
        return flags
    }
}
