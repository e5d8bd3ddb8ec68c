package import DNSWire

/// A DNS record that was added by a dynamic update (RFC 2136).
///
/// Each record is a permanent entry in `Namespace.Kind.records` of the tenant that owns its name. Its key depends only
/// on the owner, the type and the data, so concurrent additions to one RRset on different nodes merge.
package struct DynamicRecord: Hashable, Sendable {
    /// The supported record types, in ascending order.
    package static let types: [RRType] = [.a, .cname, .ptr, .txt, .aaaa, .srv, .dhcid]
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

    /// Throws `invalid` for an unsupported type, a wildcard owner, a TTL above `maxTTL`, and malformed RDATA.
    package init(
        owner: OwnerName, type: RRType, ttl: UInt32, rdata: [UInt8], keyName: String, updatedAt: Int64
    ) throws(RegistryError) {
        guard Self.types.contains(type) else {
            throw .invalid(field: "type", value: type.name, expected: "A, AAAA, CNAME, SRV, TXT, PTR or DHCID")
        }
        // In a registry domain, `*` is SkyDNS's query wildcard, which excludes the meaning that RFC 4592 gives it.
        guard !owner.isRoot, !owner.labels.contains(where: { $0.elementsEqual("*".utf8) }) else {
            throw .invalid(field: "name", value: owner.description, expected: "a name below the root without a * label")
        }
        guard ttl <= Self.maxTTL else {
            throw .invalid(field: "ttl", value: "\(ttl)", expected: "at most \(Self.maxTTL) seconds")
        }
        guard (1...Self.maxDataBytes).contains(rdata.count) else {
            throw .invalid(field: "data", value: "\(rdata.count) bytes", expected: "1 to \(Self.maxDataBytes) bytes")
        }
        // The text form is what is stored, and parsing it validates the RDATA.
        let text = RecordText.format(type: type, rdata: rdata)
        guard (try? RecordText.parse(type: type, text: text)) == rdata else {
            throw .invalid(field: "data", value: String(text.prefix(64)), expected: "valid \(type) data")
        }
        self.init(valid: owner, type, ttl: ttl, rdata: rdata, keyName: keyName, updatedAt: updatedAt)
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
