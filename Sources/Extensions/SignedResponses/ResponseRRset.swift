import DNSServer
import DNSWire
import RegistryStore

/// An RRset of a response with its signatures. It is sent whole or not at all, and all its records have one TTL.
struct ResponseRRset {
    /// The longest TTL in seconds of a set that is signed online. Signatures remain valid for longer than this after
    /// they were last served, so no cache holds an expired one.
    static let maxSignedTTL: UInt32 = 86_400

    /// The owner name in the letter case of the first record.
    let owner: [UInt8]
    let type: RRType
    /// The TTL in seconds, before it is capped by the leases of the records (RFC 2181 §5.2).
    var ttl: UInt32
    /// Empty if the response has only the signatures.
    var records: [PlainRecord] = []
    /// The RDATA of the RRSIG records.
    var signatures: [[UInt8]] = []
    /// Whether this server made the signatures.
    var isSignedOnline = false

    var isAlias: Bool { type == .cname || type == .dname }

    /// The size in bytes of the records and signatures, if only an owner that equals `queryName` is compressed.
    func maxSize(queryName: [UInt8] = []) -> Int {
        let header = (owner == queryName ? 2 : owner.count) + 10
        return records.reduce(0) { $0 + header + $1.data.size } + signatures.reduce(0) { $0 + header + $1.count }
    }

    /// Groups the records of a section, and attaches RRSIG records to the sets that they cover. The sets are in the
    /// order of their first records. Identical records must already be merged.
    static func group(_ records: [PlainRecord]) -> [ResponseRRset] {
        struct Key: Hashable {
            let owner: [UInt8]
            let type: RRType
        }
        var sets: [ResponseRRset] = []
        var indices: [Key: Int] = [:]
        var index = 0
        for record in records {
            let signature = record.signature
            let type = signature?.covered ?? record.type
            // Most records continue the previous set.
            if sets.isEmpty || sets[index].type != type || sets[index].owner != record.owner {
                let key = Key(owner: TreeName.folded(record.owner), type: type)
                index = indices[key] ?? sets.count
                indices[key] = index
                if index == sets.count { sets.append(ResponseRRset(owner: record.owner, type: type, ttl: record.ttl)) }
            }
            sets[index].ttl = min(sets[index].ttl, record.ttl)
            if let signature {
                sets[index].signatures.append(signature.rdata)
            } else {
                sets[index].records.append(record)
            }
        }
        for index in sets.indices { sets[index].removeCaseDuplicates() }
        return sets
    }

    /// Removes the records whose targets differ from an earlier one only in letter case (RFC 4034 §6.3).
    private mutating func removeCaseDuplicates() {
        guard records.count > 1, records[0].target != nil else { return }
        var seen: Set<[UInt8]> = []
        records.removeAll { !seen.insert(RDATA.canonical(type: $0.type, $0.data.uncompressed)).inserted }
    }
}

extension ResponseRRset {
    init(_ rrset: Zone.RRset) {
        self.init(owner: rrset.owner.wire, type: rrset.type, ttl: rrset.ttl)
        records = rrset.rdata.map { PlainRecord(owner: owner, type: type, ttl: ttl, data: .bytes($0)) }
    }
}

extension PlainRecord {
    /// The covered type and the RDATA, if this is an RRSIG record.
    fileprivate var signature: (covered: RRType, rdata: [UInt8])? {
        guard type == .rrsig, case .bytes(let rdata) = data, rdata.count >= 2 else { return nil }
        return (RRType(rawValue: UInt16(rdata[0]) << 8 | UInt16(rdata[1])), rdata)
    }
}

extension PlainRecord.Data {

    /// The size of `uncompressed` in bytes.
    fileprivate var size: Int {
        switch self {
        case .ipv4: 4
        case .ipv6: 16
        case .name(let data), .bytes(let data): data.count
        case .mx(_, let name): 2 + name.count
        case .srv(_, _, _, let name): 6 + name.count
        }
    }
}
