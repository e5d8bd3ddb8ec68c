/// The record types whose RDATA layout is known. Adding a type takes one line.
enum KnownTypes {
    struct Known: Sendable {
        let number: UInt16
        let mnemonic: String
        /// The RDATA layout, or nil for opaque RDATA that only has the generic text format of RFC 3597.
        let fields: [RDATAField]?

        init(_ number: UInt16, _ mnemonic: String, _ fields: [RDATAField]?) {
            self.number = number
            self.mnemonic = mnemonic
            self.fields = fields
        }
    }

    static let all = basic + later + security + services

    /// The fields of a type's data; nil for types that are carried as opaque octets (RFC 3597).
    static func fields(of type: RRType) -> [RDATAField]? {
        let number = Int(type.rawValue)
        return number < low.count ? low[number] : high[type.rawValue]
    }

    /// The layouts of types below 512, indexed by number. An array is used because every record of a message is
    /// checked.
    private static let low: [[RDATAField]?] = {
        var fields = [[RDATAField]?](repeating: nil, count: 512)
        for known in all where known.number < 512 { fields[Int(known.number)] = known.fields }
        return fields
    }()
    /// The layouts of types from 512 on.
    private static let high = Dictionary(
        uniqueKeysWithValues: all.filter { $0.number >= 512 }.map { ($0.number, $0.fields) }
    ).compactMapValues { $0 }

    private static let text: [RDATAField] = [.characterStrings]
    private static let delegation: [RDATAField] = [.uint16, .code(.algorithm), .code(.digest), .hexRest]
    private static let key: [RDATAField] = [.keyFlags, .code(.keyProtocol), .code(.algorithm), .base64Rest]
    private static let certificate: [RDATAField] = [.octet, .octet, .octet, .hexRest]
    private static let binding: [RDATAField] = [.uint16, .name, .serviceParameters]
    private static let rewriting: [RDATAField] = [
        .uint16, .uint16, .characterString, .characterString, .characterString, .name,
    ]
    private static let signature: [RDATAField] = [
        .type, .code(.algorithm), .octet, .uint32, .time, .time, .uint16, .name, .base64Rest,
    ]

    /// RFC 1035 §3.3 and §3.4.
    private static let basic: [Known] = [
        Known(1, "A", [.ipv4]),
        Known(2, "NS", [.compressedName]),
        Known(3, "MD", [.compressedName]),
        Known(4, "MF", [.compressedName]),
        Known(5, "CNAME", [.compressedName]),
        Known(6, "SOA", [.compressedName, .compressedName, .uint32, .period, .period, .period, .period]),
        Known(7, "MB", [.compressedName]),
        Known(8, "MG", [.compressedName]),
        Known(9, "MR", [.compressedName]),
        Known(10, "NULL", nil),
        Known(11, "WKS", [.ipv4, .ports]),
        Known(12, "PTR", [.compressedName]),
        Known(13, "HINFO", [.characterString, .characterString]),
        Known(14, "MINFO", [.compressedName, .compressedName]),
        Known(15, "MX", [.uint16, .compressedName]),
        Known(16, "TXT", text),
    ]

    /// Types defined after RFC 1035 that are not in `security` or `services`.
    private static let later: [Known] = [
        Known(17, "RP", [.name, .name]),  // RFC 1183
        Known(18, "AFSDB", [.uint16, .name]),  // RFC 1183
        Known(19, "X25", [.characterString]),  // RFC 1183
        Known(20, "ISDN", [.characterString, .optionalCharacterString]),  // RFC 1183
        Known(21, "RT", [.uint16, .name]),  // RFC 1183
        Known(22, "NSAP", [.notation(.nsap)]),  // RFC 1706
        Known(23, "NSAP-PTR", [.name]),  // RFC 1348
        Known(26, "PX", [.uint16, .name, .name]),  // RFC 2163
        Known(27, "GPOS", [.characterString, .characterString, .characterString]),  // RFC 1712
        Known(28, "AAAA", [.ipv6]),  // RFC 3596
        Known(29, "LOC", [.location]),  // RFC 1876
        Known(31, "EID", [.hexRest]),
        Known(32, "NIMLOC", [.hexRest]),
        Known(34, "ATMA", [.notation(.atm)]),
        Known(36, "KX", [.uint16, .name]),  // RFC 2230
        Known(38, "A6", [.addressSuffix]),  // RFC 2874
        Known(39, "DNAME", [.name]),  // RFC 6672
        Known(40, "SINK", [.octet, .octet, .octet, .base64OrNothing]),
        Known(42, "APL", [.addressPrefixes]),  // RFC 3123
        Known(49, "DHCID", [.base64Rest]),  // RFC 4701
        Known(56, "NINFO", text),
        Known(58, "TALINK", [.name, .name]),
        Known(99, "SPF", text),  // RFC 7208
        Known(100, "UINFO", nil),
        Known(101, "UID", nil),
        Known(102, "GID", nil),
        Known(103, "UNSPEC", nil),
        Known(104, "NID", [.uint16, .notation(.locator)]),  // RFC 6742
        Known(105, "L32", [.uint16, .ipv4]),  // RFC 6742
        Known(106, "L64", [.uint16, .notation(.locator)]),  // RFC 6742
        Known(107, "LP", [.uint16, .name]),  // RFC 6742
        Known(108, "EUI48", [.notation(.eui48)]),  // RFC 7043
        Known(109, "EUI64", [.notation(.eui64)]),  // RFC 7043
        Known(258, "AVC", text),
        Known(259, "DOA", [.uint32, .uint32, .octet, .characterString, .base64OrDash]),
        Known(262, "WALLET", text),
    ]

    private static let security: [Known] = [
        Known(24, "SIG", signature),  // RFC 2535
        Known(25, "KEY", [.keyFlags, .code(.keyProtocol), .code(.algorithm), .base64OrNothing]),  // RFC 2535
        Known(30, "NXT", [.name, .lowTypeBitmap]),  // RFC 2535
        Known(37, "CERT", [.code(.certificate), .uint16, .code(.algorithm), .base64Rest]),  // RFC 4398
        Known(43, "DS", delegation),  // RFC 4034
        Known(44, "SSHFP", [.octet, .octet, .hexRest]),  // RFC 4255
        Known(45, "IPSECKEY", [.octet, .gateway, .base64OrNothing]),  // RFC 4025
        Known(46, "RRSIG", signature),  // RFC 4034
        Known(47, "NSEC", [.name, .typeBitmap]),  // RFC 4034
        Known(48, "DNSKEY", key),  // RFC 4034
        Known(50, "NSEC3", [.code(.hash), .octet, .uint16, .hexString, .base32String, .typeBitmap]),  // RFC 5155
        Known(51, "NSEC3PARAM", [.code(.hash), .octet, .uint16, .hexString]),  // RFC 5155
        Known(52, "TLSA", certificate),  // RFC 6698
        Known(53, "SMIMEA", certificate),  // RFC 8162
        Known(55, "HIP", [.hostIdentity, .names]),  // RFC 8005
        Known(57, "RKEY", key),
        Known(59, "CDS", delegation),  // RFC 7344
        Known(60, "CDNSKEY", key),  // RFC 7344
        Known(61, "OPENPGPKEY", [.base64Rest]),  // RFC 7929
        Known(62, "CSYNC", [.uint32, .uint16, .typeBitmap]),  // RFC 7477
        Known(63, "ZONEMD", [.uint32, .octet, .octet, .hexRest]),  // RFC 8976
        Known(67, "HHIT", [.base64Rest]),  // RFC 9886
        Known(68, "BRID", [.base64Rest]),  // RFC 9886
        Known(257, "CAA", [.octet, .tag, .quotedRest]),  // RFC 8659
        Known(32_768, "TA", delegation),
        Known(32_769, "DLV", delegation),  // RFC 4431
    ]

    private static let services: [Known] = [
        Known(33, "SRV", [.uint16, .uint16, .uint16, .name]),  // RFC 2782
        Known(35, "NAPTR", rewriting),  // RFC 3403
        Known(64, "SVCB", binding),  // RFC 9460
        Known(65, "HTTPS", binding),  // RFC 9460
        Known(66, "DSYNC", [.type, .code(.scheme), .uint16, .name]),  // RFC 9859
        Known(256, "URI", [.uint16, .uint16, .quotedRest]),  // RFC 7553
        Known(260, "AMTRELAY", [.octet, .relay]),  // RFC 8777
        Known(261, "RESINFO", text),  // RFC 9606
    ]
}
