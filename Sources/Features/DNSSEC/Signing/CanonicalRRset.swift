import Cryptography
import DNSServer
import DNSWire

/// An RRset in the canonical form and order that signatures cover (RFC 4034 §6).
struct CanonicalRRset {
    let type: RRType
    let ttl: UInt32
    /// The RRSIG's Labels field, which does not count a leading wildcard (RFC 4034 §3.1.3).
    let labels: UInt8
    /// The records in wire format.
    private(set) var wire: [UInt8] = []

    /// The types whose embedded names are lowercased: those of RFC 4034 §6.2, without NSEC (RFC 6840 §5.1). Newer types
    /// such as HTTPS keep their letter case.
    private static let lowercasedTypes = Set(
        "NS MD MF CNAME SOA MB MG MR PTR MINFO MX RP AFSDB RT SIG PX NXT NAPTR KX SRV DNAME RRSIG"
            .split(separator: " ").compactMap { RRType(name: String($0)) })
    private static let a6 = RRType(rawValue: 38)

    init(_ rrset: Zone.RRset) {
        type = rrset.type
        ttl = rrset.ttl
        let isWildcard = rrset.owner.wire.starts(with: [1, UInt8(ascii: "*")])
        labels = UInt8(clamping: rrset.owner.labelCount - (isWildcard ? 1 : 0))
        let sorted = rrset.rdata.map { Self.canonical(rrset.type, $0) }.sorted { $0.lexicographicallyPrecedes($1) }
        wire.reserveCapacity(sorted.reduce(0) { $0 + rrset.owner.wire.count + 10 + $1.count })
        for (index, rdata) in sorted.enumerated() where index == 0 || rdata != sorted[index - 1] {
            wire += rrset.owner.wire
            wire.append(bigEndian: type.rawValue)
            wire.append(bigEndian: RRClass.in.rawValue)
            wire.append(bigEndian: ttl)
            wire.append(bigEndian: UInt16(clamping: rdata.count))
            wire += rdata
        }
    }

    /// Returns the RDATA of an RRSIG record (RFC 4034 §3.1).
    ///
    /// - Parameter validity: The inception and the expiration, in seconds since 1970.
    func signature(by key: KeyPair, validity: ClosedRange<Int64>) throws(CryptographyError) -> [UInt8] {
        var rdata: [UInt8] = []
        rdata.append(bigEndian: type.rawValue)
        rdata += [key.dnskey.algorithm.rawValue, labels]
        rdata.append(bigEndian: ttl)
        // These times are serial numbers, which wrap around (RFC 4034 §3.1.5).
        rdata.append(bigEndian: UInt32(truncatingIfNeeded: validity.upperBound))
        rdata.append(bigEndian: UInt32(truncatingIfNeeded: validity.lowerBound))
        rdata.append(bigEndian: key.dnskey.tag)
        rdata += key.dnskey.zone.wire
        return try rdata + key.signature(of: rdata + wire)
    }

    private static func canonical(_ type: RRType, _ rdata: [UInt8]) -> [UInt8] {
        if lowercasedTypes.contains(type) { return RDATA.canonical(type: type, rdata) }
        guard type == a6, let prefixLength = rdata.first, prefixLength <= 128 else { return rdata }
        // The name follows the prefix length and the rest of the address (RFC 2874 §3.1).
        let start = 17 - Int(prefixLength) / 8
        return (try? OwnerName(wire: Array(rdata.dropFirst(start)))).map { Array(rdata.prefix(start)) + $0.wire }
            ?? rdata
    }
}
