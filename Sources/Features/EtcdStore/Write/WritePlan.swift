import EtcdMessages
import FoundationEssentials
import RegistryStore

/// Translates a batch of intents into one etcd transaction and the leases that it needs. It performs no I/O.
struct WritePlan {
    /// The lease to attach to a key.
    enum Life: Hashable {
        case permanent
        /// The key's current lease.
        case keep
        /// A lease that the client specified.
        case shared(LeaseID)
        /// The registration's own existing lease.
        case present(LeaseID, of: [UInt8])
        /// A new lease for the registration alone. The key identifies the registration within the batch.
        case own(seconds: Int64, of: [UInt8])
    }

    enum Write {
        /// A nil `value` keeps the current value.
        case put(value: [UInt8]?, Life)
        case delete
    }

    private(set) var writes: [[UInt8]: Write] = [:]
    /// The written keys, in the order of the intents.
    private(set) var order: [[UInt8]] = []
    /// The modification revision that each guarded key must have for the transaction to succeed. 0 means absent.
    private(set) var guards: [[UInt8]: Int64] = [:]
    /// The ranges in which no key may have a higher modification revision for the transaction to succeed.
    private(set) var rangeGuards: [(range: KeyRange, revision: Int64)] = []
    /// The ranges to delete. No key that `writes` puts is inside one.
    private(set) var ranges: [KeyRange] = []
    /// The entries whose leases are renewed separately, before the transaction.
    private(set) var renewals: [Entry] = []
    /// The leases of health records that are put again unchanged. They are renewed, and their keys are only guarded.
    private(set) var repeatedLeases: [LeaseID] = []
    /// The leases that are unused once the transaction commits.
    private(set) var endingLeases: Set<LeaseID> = []
    /// The changes to report in the receipt, which excludes alias keys.
    private(set) var changes: [Planned] = []
    private let keys: ClusterKeyMapping

    /// One change for the receipt.
    struct Planned {
        let previous: Entry?
        let current: Entry?
    }

    /// etcd's default limit on operations per transaction.
    static let maxOperations = 128
    /// How many of an instance's tags get an alias key.
    private static let maxAliasedTags = 64
    /// The operations that the aliases of an instance with many tags leave for the other writes of its batch.
    private static let reservedOperations = 16

    /// - Parameter distrusted: Leases that the cluster has reported as gone but that are still in the mirror.
    init(
        _ plan: [PlannedWrite], in registry: Registry, _ keys: ClusterKeyMapping,
        distrusting distrusted: Set<LeaseID> = []
    ) throws(RegistryError) {
        self.keys = keys
        // etcd rejects a transaction that puts a key inside a range that it deletes.
        let puts = plan.compactMap { step -> [UInt8]? in
            guard case .put(let key, _, _, _, let planned, _) = step else { return nil }
            return keys.remote(planned.namespace, key)
        }
        for step in plan {
            switch step {
            case .renew(let entry): renewals.append(entry)
            case .require(let read): require(read)
            case .delete(let entry, let isGuarded): delete(entry, isGuarded: isGuarded, in: registry)
            case .deleteRange(let namespace, let lower, let upper, let entries):
                let spans = keys.remote(namespace, KeyRange(lower: lower, upper: upper))
                let canDeleteRanges = !puts.contains { put in spans.contains { $0.contains(put) } }
                if canDeleteRanges { ranges += spans }
                for entry in entries {
                    // A default-namespace key under the tenants' prefix is in no span and must be deleted individually.
                    if canDeleteRanges, spans.contains(where: { $0.contains(keys.remote(entry)) }) {
                        changes.append(Planned(previous: entry, current: nil))
                    } else {
                        delete(entry, isGuarded: false, in: registry)
                    }
                }
            case .put(let key, let value, let lease, let previous, let planned, let isGuarded):
                let key = keys.remote(planned.namespace, key) ?? key
                var life = Self.life(lease, of: key, over: previous, in: registry, keys, distrusted)
                if lease == .keep, previous == nil, let kept = leaseOfReplaced(planned) { life = .shared(kept) }
                if case .present(let lease, _) = life, planned.namespace.kind == .health, writes[key] == nil,
                    let previous, previous.storedValue == value
                {
                    repeatedLeases.append(lease)
                    require(key, toHave: previous.modRevision)
                    continue
                }
                if isGuarded { require(key, toHave: previous?.modRevision ?? 0) }
                if let value, let target = destination(of: planned, in: registry) {
                    try move(planned, to: target, value: value, life, over: previous, in: registry)
                } else {
                    put(planned, value: value, life, over: previous, in: registry)
                }
            }
        }
        findEndingLeases(in: registry)
    }

    /// The length of the transaction's longest list, which etcd limits.
    var operationCount: Int { max(order.count + ranges.count, guards.count + rangeGuards.count) }

    /// Whether the transaction only deletes keys that have one lease, as the expiry of that lease would.
    var resemblesExpiry: Bool {
        guard let lease = changes.first?.previous?.lease else { return false }
        return changes.allSatisfy { $0.current == nil && $0.previous?.lease == lease }
    }

    /// Requires the absence of the keys that `intents` delete and the mirror lacks. A lagging mirror would otherwise
    /// turn such a delete into a success without any effect.
    mutating func requireAbsence(ofUnseenKeysIn intents: [Intent]) {
        let seen = Set(changes.compactMap(\.previous).map(keys.remote))
        for case .delete(let namespace, let key, _) in intents {
            if let key = keys.remote(namespace, key), !seen.contains(key) { require(key, toHave: 0) }
        }
    }

    private mutating func require(_ read: ReadKeys) {
        if read.range.isOneKey {
            if let key = keys.remote(read.namespace, read.range.lower) { require(key, toHave: read.modRevision) }
        } else {
            rangeGuards += keys.remote(read.namespace, read.range).map { ($0, read.modRevision) }
        }
    }

    /// Makes the transaction conditional on a key's modification revision, where 0 means absent.
    private mutating func require(_ key: [UInt8], toHave revision: Int64) {
        // Guard a key only before its first write, because later intents see state that is not in the cluster yet.
        if writes[key] == nil, guards[key] == nil { guards[key] = revision }
    }

    private mutating func put(
        _ planned: Entry, value: [UInt8]?, _ life: Life, over previous: Entry?, in registry: Registry
    ) {
        write(keys.remote(planned), .put(value: value, life))
        changes.append(Planned(previous: previous, current: planned))
        writeAliases(of: planned, over: previous, life, in: registry)
        excludeOtherKey(of: planned, in: registry)
    }

    private mutating func write(_ key: [UInt8], _ write: Write) {
        if writes.updateValue(write, forKey: key) == nil { order.append(key) }
    }

    private mutating func delete(_ entry: Entry, isGuarded: Bool, in registry: Registry) {
        let key = keys.remote(entry)
        if isGuarded { require(key, toHave: entry.modRevision) }
        if !ranges.contains(where: { $0.contains(key) }) { write(key, .delete) }
        changes.append(Planned(previous: entry, current: nil))
        deleteAliases(of: entry, in: registry)
        excludeOtherKey(of: entry, in: registry)
    }

    // MARK: Hidden keys

    /// Returns the key that an instance must move to, or nil if it stays at the key that it was planned for.
    private func destination(of planned: Entry, in registry: Registry) -> [UInt8]? {
        guard let pair = InstanceKeys(of: planned, registry.layout) else { return nil }
        let target = planned.isAnswered ? pair.primary : pair.hidden
        guard target != planned.key else { return nil }
        // A recovering instance must not overwrite a value that an etcd client has put at its primary key.
        let isTaken = target == pair.primary && registry.entry(namespace: .default, key: target)?.storedValue != nil
        return isTaken ? nil : target
    }

    /// Writes an instance to its other key, with the lease that it would have had at the planned key.
    private mutating func move(
        _ planned: Entry, to target: [UInt8], value: [UInt8], _ life: Life, over previous: Entry?, in registry: Registry
    ) throws(RegistryError) {
        guard target.count <= registry.limits.maxKeyBytes else {
            throw .limitExceeded(limit: "key_bytes", value: target.count, bound: registry.limits.maxKeyBytes)
        }
        let movedLife: Life =
            switch life {
            case .keep: previous?.lease.map { .shared($0) } ?? .permanent
            case .present(let lease, _): .present(lease, of: target)
            case .permanent, .shared, .own: life
            }
        let occupant = registry.entry(namespace: .default, key: target)
        require(target, toHave: occupant?.modRevision ?? 0)
        if let previous { delete(previous, isGuarded: true, in: registry) }
        put(planned.stored(at: target), value: value, movedLife, over: occupant, in: registry)
    }

    /// Ensures that an instance that is written or deleted does not remain at its other key, because a write that the
    /// mirror does not show yet has moved it there.
    private mutating func excludeOtherKey(of entry: Entry, in registry: Registry) {
        guard let other = InstanceKeys(of: entry, registry.layout)?.other(than: entry.key),
            registry.entry(namespace: .default, key: other) == nil
        else { return }
        if case .put? = writes[other] { write(other, .delete) } else { require(other, toHave: 0) }
    }

    // MARK: Leases

    private static func life(
        _ request: LeaseRequest, of key: [UInt8], over previous: Entry?, in registry: Registry,
        _ keys: ClusterKeyMapping,
        _ distrusted: Set<LeaseID>
    ) -> Life {
        switch request {
        // An out-of-service instance must not expire, and etcd cannot suspend a lease.
        case .permanent, .suspended: return .permanent
        case .keep: return previous == nil ? .permanent : .keep
        case .shared(let lease): return .shared(lease)
        case .own(let milliseconds):
            let seconds = max(1, milliseconds / 1000 + (milliseconds % 1000 > 0 ? 1 : 0))
            if let previous, let lease = previous.lease, !distrusted.contains(lease),
                registry.lease(lease)?.lengthMilliseconds == seconds * 1000,
                registry.keys(of: lease).allSatisfy({ keys.remote($0) == key || isAlias($0, of: key, in: registry) })
            {
                return .present(lease, of: key)
            }
            return .own(seconds: seconds, of: key)
        }
    }

    /// Returns the instance, if the plan only writes one again with the same value and the same length of lease.
    func repeatedEntry(in registry: Registry) -> Entry? {
        guard ranges.isEmpty, rangeGuards.isEmpty, let entry = changes.first?.previous, let lease = entry.lease,
            registry.awaitsHeartbeats(entry), case .put(let value, let life)? = writes[keys.remote(entry)],
            value == registry.value(of: entry),
            changes.allSatisfy({ ($0.current ?? $0.previous).map(keys.remote) == keys.remote(entry) })
        else { return nil }
        return switch life {
        case .present: entry
        // The plan does not reuse the lease at a hidden key, or before its length has been fetched.
        case .own(let seconds, _): lease.encodedSeconds == seconds ? entry : nil
        case .permanent, .keep, .shared: nil
        }
    }

    /// Returns the lease of an instance that the previous step deleted. To callers, an instance at its hidden key looks
    /// like one of another service, so they update it with a delete and a put.
    private func leaseOfReplaced(_ planned: Entry) -> LeaseID? {
        guard let last = changes.last, last.current == nil, let deleted = last.previous,
            deleted.namespace == planned.namespace, let id = planned.instance?.id, deleted.instance?.id == id
        else { return nil }
        return deleted.lease
    }

    /// Finds the leases that lose their last key, so that they are revoked instead of left to expire.
    private mutating func findEndingLeases(in registry: Registry) {
        var retained: Set<LeaseID> = []
        for write in writes.values {
            if case .put(_, let life) = write {
                switch life {
                case .shared(let lease), .present(let lease, _): retained.insert(lease)
                case .permanent, .keep, .own: break
                }
            }
        }
        for change in changes {
            guard let lease = change.previous?.lease, !retained.contains(lease) else { continue }
            let isLeft = registry.keys(of: lease).allSatisfy { entry in
                switch writes[keys.remote(entry)] {
                case .delete: true
                case .put(_, let life): life != .keep
                case nil: false
                }
            }
            if isLeft { endingLeases.insert(lease) }
        }
    }

    // MARK: Aliases

    /// Returns the alias keys that let CoreDNS and SkyDNS resolve an instance under names other than its own key. Other
    /// tenants get none, because those servers do not read their keys.
    private static func aliasKeys(of entry: Entry, in registry: Registry) -> [[UInt8]] {
        guard entry.namespace == .default, entry.storedValue == nil, let instance = entry.instance else { return [] }
        let tags = Array(instance.tags.prefix(maxAliasedTags) + instance.qualifiers.dropFirst(instance.tags.count))
        return registry.layout.aliasKeys(service: instance.service, id: instance.id, tags: tags)
            .filter { $0.count <= registry.limits.maxKeyBytes }
    }

    /// Whether an entry is an alias of `key`. Any other entry must not be replaced or deleted.
    private static func isAlias(_ entry: Entry, of key: [UInt8], in registry: Registry) -> Bool {
        entry.content == .opaque && SkyDNSMessage.aliasedKey(registry.value(of: entry)) == key
    }

    private mutating func writeAliases(of planned: Entry, over previous: Entry?, _ life: Life, in registry: Registry) {
        // CoreDNS and SkyDNS ignore the status, so an instance that must not resolve gets no aliases.
        let wanted = planned.registration?.isAnswered == true ? Self.aliasKeys(of: planned, in: registry) : []
        if let previous { deleteAliases(of: previous, besides: wanted, in: registry) }
        if let registration = planned.registration, !wanted.isEmpty {
            let value = SkyDNSMessage.encodeAlias(of: planned.key, registration)
            let existingCount = wanted.count { registry.entry(namespace: .default, key: $0) != nil }
            let reserved = Self.reservedOperations + existingCount
            for key in wanted {
                guard let existing = registry.entry(namespace: .default, key: key) else {
                    // Replacing many tags takes more than one transaction. The next write adds the remaining aliases.
                    let isFull = order.count + reserved >= Self.maxOperations
                    if isFull, wanted.count > Self.reservedOperations { continue }
                    // A new alias has no lease to keep, so it takes its registration's lease.
                    let previousLife = previous?.lease.map { Life.shared($0) } ?? .permanent
                    write(key, .put(value: value, life == .keep ? previousLife : life))
                    continue
                }
                if Self.isAlias(existing, of: planned.key, in: registry) {
                    write(key, .put(value: value, life))
                }
            }
        }
    }

    static func aliases(of entry: Entry, in registry: Registry) -> [Entry] {
        aliasKeys(of: entry, in: registry).compactMap { registry.entry(namespace: .default, key: $0) }
            .filter { isAlias($0, of: entry.key, in: registry) }
    }

    private mutating func deleteAliases(of entry: Entry, besides retained: [[UInt8]] = [], in registry: Registry) {
        for alias in Self.aliases(of: entry, in: registry) where !retained.contains(alias.key) {
            write(alias.key, .delete)
        }
    }

    // MARK: The transaction

    /// The leases to grant before the transaction: the length in seconds, by registration key.
    var grants: [[UInt8]: Int64] {
        writes.values.reduce(into: [:]) { grants, write in
            if case .put(_, .own(let seconds, let key)) = write { grants[key] = seconds }
        }
    }

    /// Builds the transaction.
    ///
    /// - Parameters:
    ///   - leases: The leases that were granted for `grants`.
    ///   - deleteMark: A key to put as well.
    func request(leases: [[UInt8]: LeaseID], deleteMark: [UInt8]? = nil) -> EtcdTxnRequest {
        var request = EtcdTxnRequest()
        // Range deletes come first, so that their events arrive first and in key order.
        request.success = ranges.map(Self.deletion)
        for (key, revision) in guards {
            request.compare.append(Self.compare(key, revision))
            request.failure.append(Self.rangeOperation(key))
        }
        for (range, revision) in rangeGuards {
            var compare = Self.compare(range.requestKey, revision + 1)
            (compare.rangeEnd, compare.result) = (Data(range.requestEnd), .less)
            request.compare.append(compare)
            // etcd treats a transaction without any operation as a serializable read, which may be stale.
            var operation = Self.rangeOperation(range.requestKey)
            operation.requestRange.countOnly = true
            request.failure.append(operation)
        }
        for key in order {
            guard let write = writes[key] else { continue }
            var operation = EtcdRequestOp()
            switch write {
            case .put(let value, let life): operation.requestPut = Self.put(key, value, life, leases)
            case .delete:
                var delete = EtcdDeleteRangeRequest()
                delete.key = Data(key)
                operation.requestDeleteRange = delete
            }
            request.success.append(operation)
        }
        if let deleteMark {
            var operation = EtcdRequestOp()
            operation.requestPut.key = Data(deleteMark)
            request.success.append(operation)
        }
        return request
    }

    private static func deletion(_ range: KeyRange) -> EtcdRequestOp {
        var delete = EtcdDeleteRangeRequest()
        delete.key = Data(range.requestKey)
        delete.rangeEnd = Data(range.requestEnd)
        var operation = EtcdRequestOp()
        operation.requestDeleteRange = delete
        return operation
    }

    static func compare(_ key: [UInt8], _ revision: Int64) -> EtcdCompare {
        var compare = EtcdCompare()
        compare.key = Data(key)
        compare.target = .mod
        compare.result = .equal
        compare.modRevision = revision
        return compare
    }

    static func rangeOperation(_ key: [UInt8]) -> EtcdRequestOp {
        var range = EtcdRangeRequest()
        range.key = Data(key)
        range.keysOnly = true
        var operation = EtcdRequestOp()
        operation.requestRange = range
        return operation
    }

    private static func put(
        _ key: [UInt8], _ value: [UInt8]?, _ life: Life, _ leases: [[UInt8]: LeaseID]
    ) -> EtcdPutRequest {
        var put = EtcdPutRequest()
        put.key = Data(key)
        if let value { put.value = Data(value) } else { put.ignoreValue = true }
        switch life {
        case .permanent: break
        case .keep: put.ignoreLease = true
        case .shared(let lease), .present(let lease, _): put.lease = lease.rawValue
        case .own(_, let owner): put.lease = leases[owner]?.rawValue ?? 0
        }
        return put
    }
}
