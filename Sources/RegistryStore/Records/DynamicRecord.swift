package import DNSWire

/// A DNS record that was added by a dynamic update (RFC 2136).
///
/// Each record is a permanent entry in `Namespace.Kind.records` of the tenant that owns its name. Its key depends only
/// on the owner, the type and the data, so concurrent additions to one RRset on different nodes merge.
package struct DynamicRecord: Hashable, Sendable {
    /// The largest TTL (RFC 2181 section 8).
    package static let maxTTL = UInt32(Int32.max)
    /// The most records that one name may have. Writers enforce it, because the store does not.
    package static let maxPerName = 4096
    /// The largest RDATA that fits into a response together with the longest name and a signature.
    package static let maxDataBytes = 60_000

    package let owner: OwnerName
    package let type: RRType
    package let ttl: UInt32
    /// The uncompressed RDATA. Names in it retain their letter case.
    package let rdata: [UInt8]
    /// The name of the TSIG key that signed the update.
    package let keyName: String
    /// The time of the update, in Unix milliseconds.
    package let updatedAt: Int64

    /// The types that define a zone, its delegations or its signatures, and obsolete ones that secondaries reject.
    private static let unsupportedTypes = Set(
        "SOA NS DNAME DS DNSKEY CDS CDNSKEY CSYNC RRSIG NSEC NSEC3 NSEC3PARAM ZONEMD OPT SIG NXT MD MF"
            .split(separator: " ").compactMap { RRType(name: String($0)) })
    /// RFC 6895 section 3.1.
    private static let privateTypes: ClosedRange<UInt16> = 65_280...65_534
    private static let queryTypes: ClosedRange<UInt16> = 128...255

    /// Whether a type holds ordinary data, so that a dynamic record can have it.
    ///
    /// Unassigned types do not qualify: the key contains the type's name, which would change once it has a mnemonic.
    package static func supports(_ type: RRType) -> Bool {
        privateTypes.contains(type.rawValue)
            || !unsupportedTypes.contains(type) && !queryTypes.contains(type.rawValue) && !type.name.hasPrefix("TYPE")
    }

    /// Throws `invalid` for an unsupported type, the root name, a TTL above `maxTTL`, and malformed RDATA.
    package init(
        owner: OwnerName, type: RRType, ttl: UInt32, rdata: [UInt8], keyName: String, updatedAt: Int64
    ) throws(RegistryError) {
        guard Self.supports(type) else {
            throw .invalid(
                field: "type", value: type.name,
                expected: "a data type such as A, MX or TXT, not SOA, NS, DNAME or a DNSSEC type")
        }
        guard !owner.isRoot else {
            throw .invalid(field: "name", value: owner.description, expected: "a name below the root")
        }
        guard ttl <= Self.maxTTL else {
            throw .invalid(field: "ttl", value: "\(ttl)", expected: "at most \(Self.maxTTL) seconds")
        }
        guard (1...Self.maxDataBytes).contains(rdata.count) else {
            throw .invalid(field: "data", value: "\(rdata.count) bytes", expected: "1 to \(Self.maxDataBytes) bytes")
        }
        // The text form is what is stored, and parsing it validates the RDATA.
        let text = RecordText.format(type: type, rdata: rdata)
        guard (try? RecordText.parse(type: type, text: text)) == rdata, Self.isTransferable(type, rdata, text) else {
            throw .invalid(field: "data", value: String(text.prefix(64)), expected: "valid \(type) data")
        }
        self.init(valid: owner, type, ttl: ttl, rdata: rdata, keyName: keyName, updatedAt: updatedAt)
    }

    /// False for data that would make a secondary reject the whole zone: data that has only the generic text form
    /// although its type has a layout, and a fingerprint of the wrong size (RFC 4255, RFC 6594).
    private static func isTransferable(_ type: RRType, _ rdata: [UInt8], _ text: String) -> Bool {
        if text.hasPrefix("\\# ") { return privateTypes.contains(type.rawValue) }
        guard type == .sshfp, rdata.count > 2, let size = [1: 20, 2: 32][rdata[1]] else { return true }
        return rdata.count == 2 + size
    }

    private init(valid owner: OwnerName, _ type: RRType, ttl: UInt32, rdata: [UInt8], keyName: String, updatedAt: Int64)
    {
        self.owner = owner
        self.type = type
        self.ttl = ttl
        self.rdata = rdata
        self.keyName = keyName
        self.updatedAt = updatedAt
    }

    /// Returns a copy with the TTL, key name and time of a newer record of the same RRset (RFC 2181 section 5.2).
    package func withTTL(of newer: DynamicRecord) -> DynamicRecord {
        DynamicRecord(
            valid: owner, type, ttl: newer.ttl, rdata: rdata, keyName: newer.keyName, updatedAt: newer.updatedAt)
    }

    /// The RDATA with its names in lower case. Records of one RRset are the same if this is equal.
    package var canonicalData: [UInt8] { RDATA.canonical(type: type, rdata) }

    /// The RDATA as in a zone file.
    package var dataText: String { RecordText.format(type: type, rdata: rdata) }
}
