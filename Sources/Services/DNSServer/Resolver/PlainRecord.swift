package import DNSWire
package import RegistryStore

/// A record before encoding. Names are in wire format, in their stored letter case.
package struct PlainRecord: Hashable {
    package enum Data: Hashable {
        case ipv4(UInt32)
        case ipv6(UInt64, UInt64)
        /// A compressible name, for CNAME, NS and PTR.
        case name([UInt8])
        /// The preference and the exchange.
        case mx(UInt16, [UInt8])
        /// The priority, weight, port and target. The target is never compressed (RFC 3597 section 4).
        case srv(UInt16, UInt16, UInt16, [UInt8])
        /// Opaque RDATA.
        case bytes([UInt8])
    }

    package var owner: [UInt8]
    package var type: RRType
    /// Whether the record is another server's, which this server never signs.
    package var isExternal = false
    package var ttl: UInt32
    /// The index in `LeaseDeadlines` of the lease whose remaining time limits the TTL.
    package var deadlineSlot: UInt32
    /// The record's weight under a weighted policy.
    package var weight = Float(SRVWeights.defaultWeight)
    package var data: Data

    package init(owner: [UInt8], type: RRType, ttl: UInt32, deadlineSlot: UInt32 = LeaseDeadlines.none, data: Data) {
        self.owner = owner
        self.type = type
        self.ttl = ttl
        self.deadlineSlot = deadlineSlot
        self.data = data
    }

    /// Creates an A or AAAA record. Returns nil if the host is not an address.
    package init?(address: ServiceHost, owner: [UInt8], ttl: UInt32, deadlineSlot: UInt32 = LeaseDeadlines.none) {
        guard let type = address.recordType, let data = address.recordData else { return nil }
        self.init(owner: owner, type: type, ttl: ttl, deadlineSlot: deadlineSlot, data: data)
    }

    /// Copies another server's record, optionally under another owner or with another TTL.
    package init(external record: ExternalAnswer.Record, owner: [UInt8]? = nil, ttl: UInt32? = nil) {
        self.init(
            owner: owner ?? record.owner, type: record.type, ttl: ttl ?? record.ttl,
            data: Self.data(record.type, record.rdata))
        isExternal = true
    }

    /// Ignores the TTL, lease and weight, so that duplicates in a response are merged (RFC 2181 section 5).
    package static func == (a: PlainRecord, b: PlainRecord) -> Bool {
        a.type == b.type && a.data == b.data && a.owner == b.owner
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(type)
        hasher.combine(data)
    }

    /// Returns the record with the weight of a registration, or a share of it if the registration has `count` records.
    package func weighted(like member: NameMember, sharedBy count: Int = 1) -> PlainRecord {
        var record = self
        record.weight = Float(member.registration.unscaledWeight) / Float(count)
        return record
    }

    /// Whether this is a CNAME or DNAME.
    package var isAlias: Bool { type == .cname || type == .dname }

    /// Nil unless this is an SRV record.
    var srvPriority: Int? {
        guard case .srv(let priority, _, _, _) = data else { return nil }
        return Int(priority)
    }

    /// The target name, where the record has one.
    package var target: [UInt8]? {
        switch data {
        case .name(let name), .mx(_, let name), .srv(_, _, _, let name): name
        case .ipv4, .ipv6, .bytes: nil
        }
    }

    /// Parses RDATA from a zone file or an upstream, so that its target can be compressed and followed, and equal
    /// records from different origins are merged.
    package static func data(_ type: RRType, _ rdata: [UInt8]) -> Data {
        func number(_ bytes: ArraySlice<UInt8>) -> UInt64 { bytes.reduce(0) { $0 << 8 | UInt64($1) } }
        switch type {
        case .a where rdata.count == 4: return .ipv4(UInt32(number(rdata[...])))
        case .aaaa where rdata.count == 16: return .ipv6(number(rdata[..<8]), number(rdata[8...]))
        case .cname, .ns, .ptr: return .name(rdata)
        case .mx where rdata.count > 2: return .mx(UInt16(rdata[0]) << 8 | UInt16(rdata[1]), Array(rdata[2...]))
        case .srv where rdata.count > 6:
            func word(_ at: Int) -> UInt16 { UInt16(rdata[at]) << 8 | UInt16(rdata[at + 1]) }
            return .srv(word(0), word(2), word(4), Array(rdata[6...]))
        default: return .bytes(rdata)
        }
    }
}

extension BodyWriter {
    /// Appends a record. `ownerOffset` is the message offset of an earlier copy of its owner name.
    package mutating func append(_ record: PlainRecord, at ownerOffset: Int? = nil) {
        let start = begin(
            owner: record.owner, at: ownerOffset, type: record.type, ttl: record.ttl, deadlineSlot: record.deadlineSlot)
        switch record.data {
        case .ipv4(let address): put32(address)
        case .ipv6(let high, let low):
            for half in [high, low] {
                put32(UInt32(truncatingIfNeeded: half >> 32))
                put32(UInt32(truncatingIfNeeded: half))
            }
        case .name(let name): putTarget(name, compress: true)
        case .mx(let preference, let name):
            put16(preference)
            putTarget(name, compress: true)
        case .srv(let priority, let weight, let port, let name):
            put16(priority)
            put16(weight)
            put16(port)
            putTarget(name, compress: false)
        case .bytes(let bytes): put(bytes)
        }
        end(rdata: start)
    }
}

extension PlainRecord.Data {
    /// The RDATA in wire format, without compression pointers.
    package var uncompressed: [UInt8] {
        func bytes<Number: FixedWidthInteger>(_ numbers: Number...) -> [UInt8] {
            numbers.flatMap { number in
                stride(from: Number.bitWidth - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: number >> $0) }
            }
        }
        switch self {
        case .ipv4(let address): return bytes(address)
        case .ipv6(let high, let low): return bytes(high, low)
        case .name(let data), .bytes(let data): return data
        case .mx(let preference, let name): return bytes(preference) + name
        case .srv(let priority, let weight, let port, let name): return bytes(priority, weight, port) + name
        }
    }
}

extension ServiceHost {
    /// A or AAAA; nil if the host is not an address.
    package var recordType: RRType? {
        switch self {
        case .ipv4: .a
        case .ipv6: .aaaa
        case .name, .none: nil
        }
    }

    /// The data of its A or AAAA record, or nil if it is not an address.
    package var recordData: PlainRecord.Data? {
        switch self {
        case .ipv4(let address): .ipv4(address)
        case .ipv6(let high, let low): .ipv6(high, low)
        case .name, .none: nil
        }
    }
}
