import DNSWire
import RegistryStore

/// The data at one name while an update is evaluated. It reads no clock and no store.
///
/// *Other data* comes from zone files, hosts files and registrations. Prerequisites see it, but operations never
/// change it.
struct NameState {
    /// The canonical RDATA of each type.
    typealias RRsets = [RRType: Set<[UInt8]>]

    /// The writes that turn the stored records into the updated ones.
    struct Changes {
        var written: [DynamicRecord] = []
        var removed: [DynamicRecord] = []
        /// Records that the update deletes by value, but that this node does not have. They may be on their way here.
        var unseen: [DynamicRecord] = []
    }

    /// The key and the time of an update, which its records store.
    struct Author {
        let keyName: String
        let unixMilliseconds: Int64
    }

    /// The types that direct a client to a host. Adding one of them could divert the clients of another.
    private static let endpointTypes: Set<RRType> = [.a, .aaaa, .srv]

    private let name: OwnerName
    private let isApex: Bool
    /// Whether a service has the name. It has no other data while all its instances are unhealthy or drained.
    private let isService: Bool
    private let other: RRsets
    private let isOverriddenByHosts: (RRType) -> Bool
    /// The dynamic records by type and canonical RDATA. No inner dictionary is empty.
    private var current: [RRType: [[UInt8]: DynamicRecord]] = [:]
    private let stored: [RRType: [[UInt8]: DynamicRecord]]
    /// The last record added to each RRset, which sets the TTL of all its records (RFC 2181 §5.2).
    private var latest: [RRType: DynamicRecord] = [:]
    private var unseen: [DynamicRecord] = []

    init(
        _ name: OwnerName, isApex: Bool, isService: Bool, records: [DynamicRecord], other: RRsets,
        isOverriddenByHosts: @escaping (RRType) -> Bool = { _ in false }
    ) {
        self.name = name
        self.isApex = isApex
        self.isService = isService
        self.other = other
        self.isOverriddenByHosts = isOverriddenByHosts
        for record in records { current[record.type, default: [:]][record.canonicalData] = record }
        stored = current
    }

    /// The dynamic records before the update.
    var storedRecords: [DynamicRecord] { stored.values.flatMap(\.values) }
    /// The dynamic records after the operations so far.
    var records: [DynamicRecord] { current.values.flatMap(\.values) }

    // MARK: Prerequisites

    /// Throws the RCODE of RFC 2136 §3.2 if the data before the update does not meet a condition.
    func check(_ condition: UpdateMessage.Prerequisite) throws(UpdateRejection) {
        let isInUse = !stored.isEmpty || !other.isEmpty
        switch condition {
        case .nameInUse: if !isInUse { throw UpdateRejection(.nxDomain, "\(name) has no records") }
        case .nameNotInUse: if isInUse { throw UpdateRejection(.yxDomain, "\(name) is in use") }
        case .rrsetExists(let type):
            if !hasRRset(type) { throw UpdateRejection(.nxRRSet, "\(name) has no \(type) records") }
        case .rrsetDoesNotExist(let type):
            if hasRRset(type) { throw UpdateRejection(.yxRRSet, "\(name) has \(type) records") }
        case .rrsetEquals(let type, let expected):
            // The dynamic records match on their own too. Otherwise a DHCP server could not remove its record once an
            // instance has registered at the same name.
            let dynamic = Set((stored[type] ?? [:]).keys)
            guard expected == dynamic || expected == dynamic.union(other[type] ?? []) else {
                throw UpdateRejection(.nxRRSet, "the \(type) records of \(name) differ from the prerequisite")
            }
        }
    }

    private func hasRRset(_ type: RRType) -> Bool { stored[type] != nil || other[type] != nil }

    // MARK: Operations

    /// Applies an operation as RFC 2136 §3.4.2 describes. Throws REFUSED if it is aimed at other data.
    mutating func apply(_ operation: UpdateMessage.Operation, by author: Author) throws(UpdateRejection) {
        switch operation {
        case .add(let type, let ttl, let rdata): try add(try record(type, ttl: ttl, rdata: rdata, author))
        case .deleteName:
            if stored.isEmpty, let type = other.keys.first(where: isDeletable) { throw conflict(with: type) }
            current = [:]
        case .deleteRRset(let type):
            if stored[type] == nil, other[type] != nil, isDeletable(type) { throw conflict(with: type) }
            current[type] = nil
        case .deleteRecord(let type, let rdata):
            let data = RDATA.canonical(type: type, rdata)
            if stored[type]?[data] == nil {
                if other[type]?.contains(data) == true, isDeletable(type) { throw conflict(with: type) }
                if let record = try? record(type, ttl: 0, rdata: rdata, author) { unseen.append(record) }
            }
            current[type]?[data] = nil
            if current[type]?.isEmpty == true { current[type] = nil }
        }
    }

    private mutating func add(_ record: DynamicRecord) throws(UpdateRejection) {
        let (type, data) = (record.type, record.canonicalData)
        // A record that was here before the other data can still be renewed.
        if stored[type]?[data] == nil {
            if isOverriddenByHosts(type) { throw .prohibited("a hosts file overrides the \(type) records of \(name)") }
            if let taken = other.keys.first(where: { Self.conflicts(type, with: $0) }) { throw conflict(with: taken) }
            // The target of a service binding follows its priority, and is the root if it means the owner itself.
            let namesOtherHost = (type == .https || type == .svcb) && data.dropFirst(2).first != 0
            if isService, namesOtherHost || Self.conflicts(type, with: .srv) {
                throw .prohibited("\(name) is the name of a service")
            }
        }
        // A CNAME and other types exclude each other, and the later addition is ignored (RFC 2136 §3.4.2.2). Concurrent
        // updates on two nodes can leave both. The CNAME is then hidden, and must not block the other types.
        let hasOtherTypes = current.keys.contains { $0 != .cname }
        if type == .cname {
            if hasOtherTypes { return }
            current[.cname] = nil
        } else if current[.cname] != nil, !hasOtherTypes {
            return
        }
        current[type, default: [:]][data] = record
        latest[type] = record
    }

    private static func conflicts(_ added: RRType, with existing: RRType) -> Bool {
        added == existing || added == .cname || existing == .cname
            || endpointTypes.contains(added) && endpointTypes.contains(existing)
    }

    /// False for the SOA and NS records of the apex, whose deletion is ignored (RFC 2136 §3.4.2.3).
    private func isDeletable(_ type: RRType) -> Bool { !isApex || type != .soa && type != .ns }

    private func conflict(with type: RRType) -> UpdateRejection {
        .prohibited("\(name) has \(type) records from a registration or a file, which updates cannot change")
    }

    private func record(
        _ type: RRType, ttl: UInt32, rdata: [UInt8], _ author: Author
    ) throws(UpdateRejection) -> DynamicRecord {
        do {
            return try DynamicRecord(
                owner: name, type: type, ttl: ttl, rdata: rdata, keyName: author.keyName,
                updatedAt: author.unixMilliseconds)
        } catch {
            throw UpdateRejection(.refused, "cannot add \(name) \(type): \(error.reason)", extendedError: .notSupported)
        }
    }

    // MARK: Result

    /// Returns the writes. Throws REFUSED if the name would grow beyond a limit.
    func changes() throws(UpdateRejection) -> Changes {
        try checkGrowth(from: storedRecords.count, to: records.count, "records", limit: DynamicRecord.maxPerName)
        for (type, rrset) in current {
            // A larger RRset fits into no response, and would slow down every update of the name.
            try checkGrowth(
                from: Self.dataSize(of: stored[type] ?? [:]), to: Self.dataSize(of: rrset), "bytes of \(type) data",
                limit: DynamicRecord.maxDataBytes)
        }
        var changes = Changes()
        for (type, rrset) in current {
            guard let latest = latest[type] else { continue }
            for (data, record) in rrset where record != stored[type]?[data] || record.ttl != latest.ttl {
                changes.written.append(record.withTTL(of: latest))
            }
        }
        changes.removed = storedRecords.filter { current[$0.type]?[$0.canonicalData] == nil }
        var seen: Set<[UInt8]> = []
        changes.unseen = unseen.filter { current[$0.type]?[$0.canonicalData] == nil && seen.insert($0.key).inserted }
        return changes
    }

    /// Imports and updates on other nodes can exceed a limit. The name can then still be updated if it does not grow.
    private func checkGrowth(from old: Int, to new: Int, _ unit: String, limit: Int) throws(UpdateRejection) {
        guard new > limit, new > old else { return }
        throw UpdateRejection(.refused, "\(name) would have \(new) \(unit); the limit is \(limit)")
    }

    private static func dataSize(of rrset: [[UInt8]: DynamicRecord]) -> Int { rrset.keys.reduce(0) { $0 + $1.count } }
}

extension RegistryError {
    /// The error as a phrase for the log.
    var reason: String {
        switch self {
        case .invalid(let field, let value, let expected): "the \(field) is \(value); expected \(expected)"
        case .limitExceeded(let limit, let value, let bound):
            memoryLimitText ?? "\(limit) would be \(value); the limit is \(bound)"
        case .unavailable(let reason, _): reason
        default: "\(self)"
        }
    }
}
