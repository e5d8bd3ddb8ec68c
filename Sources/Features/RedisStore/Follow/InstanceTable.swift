import Basics
import RESP
import RegistryStore
import Synchronization

/// Tracks the instances in Redis and applies them to the registry. Nothing else modifies the mirrored keys.
///
/// Replies may be processed out of order. Each carries the serial (the sequence number) of its request, and
/// one that is older than the latest reply for a key is ignored.
final class InstanceTable: Sendable {
    /// The state of one key as read from Redis.
    struct Reading {
        let key: [UInt8]
        /// Nil if the key does not exist.
        let value: [UInt8]?
        /// The milliseconds until the key expires, or nil if it has no expiry.
        let remaining: Int64?
        /// Why the key does not exist.
        var cause: RemovalCause = .unknown

        init(key: [UInt8], value: [UInt8]?, remaining: Int64?) {
            self.key = key
            self.value = value
            self.remaining = remaining
        }

        /// - Parameter lifetime: The `PTTL` reply: -1 for no expiry, or -2 if the key has since been removed.
        init(key: [UInt8], value: RESPValue?, lifetime: RESPValue?) {
            // Clamp the value so that adding it to a time cannot overflow.
            let remaining = min(lifetime?.number ?? -1, 1 << 53)
            self.init(
                key: key, value: remaining == -2 ? nil : value?.bytes, remaining: remaining >= 0 ? remaining : nil)
        }
    }

    /// A key whose running lease measures heartbeats.
    struct LeasedKey {
        let key: [UInt8]
        let entry: Entry
        let leaseMilliseconds: Int64
        /// The expiry time in monotonic milliseconds, as of the last reply.
        let deadline: Int64
        /// The instance's registration time in Unix milliseconds.
        let registeredAt: Int64
    }

    private struct Row {
        /// The entry's location in the registry, or nil if the value is not usable.
        var entryKey: (namespace: Namespace, key: [UInt8])?
        var lease: Lease?
        /// The hash of the value.
        var hash: UInt64
        /// The serial of the latest reply for this key.
        var serial: UInt64
        /// The expiry time in monotonic milliseconds.
        var deadline = Int64.max
        var registeredAt: Int64 = 0
    }

    private struct Lease {
        let id: LeaseID
        let milliseconds: Int64
        /// The length in the value. `milliseconds` is greater if the key's expiry is later.
        let requestedMilliseconds: Int64
        /// For a suspended lease, the time of its last renewal in Unix milliseconds.
        let suspendedSince: Int64?
    }

    private struct State {
        var rows: [[UInt8]: Row] = [:]
        /// Removed keys with the serial of the reply that reported it, retained until no older request can be pending.
        var deletedSerials: [[UInt8]: UInt64] = [:]
        /// Replies up to this serial are ignored for keys without a row, because `deletedSerials` overflowed.
        var forgotten: UInt64 = 0
        var deadlines = DeadlineBuckets()
        /// The last lease ID assigned. Redis has only key expiry, so lease IDs are local to this node.
        var lastLease: Int64 = 0
        var refused = 0
    }

    private let registry: Registry
    private let clock: RegistryClock
    private let address: StoredInstance.Address
    private let state = Mutex(State())
    /// The serial of the latest reply with a value that did not fit, or 0 if the mirror is complete.
    private let lackedRoomAt = Atomic<UInt64>(0)

    private static let maxDeletedSerials = 100_000
    /// The difference, in milliseconds, below which two readings of a deadline are considered equal.
    private static let tolerance: Int64 = 20

    init(registry: Registry, clock: RegistryClock, address: @escaping StoredInstance.Address) {
        self.registry = registry
        self.clock = clock
        self.address = address
    }

    /// The number of values that the registry had no room for.
    var refused: Int { state.withLock { $0.refused } }

    /// Whether the registry lacks values that did not fit.
    var lacksRoom: Bool { lackedRoomAt.load(ordering: .relaxed) != 0 }

    /// Records that a scan that started at this serial has read every key.
    func finishScan(startedAt serial: UInt64) {
        state.withLock { _ in
            if lackedRoomAt.load(ordering: .relaxed) < serial { lackedRoomAt.store(0, ordering: .relaxed) }
        }
    }

    /// Starts a new revision history at the current time, so that it does not overlap an earlier process's.
    func begin() { registry.mirror([], revision: clock.unixMilliseconds(), restarts: true) }

    /// Returns the readings that would remove an instance, with its registration time in Unix milliseconds.
    func missingRows(among readings: [Reading]) -> [(index: Int, registeredAt: Int64)] {
        state.withLock { state in
            readings.indices.compactMap { index in
                guard readings[index].value == nil, let row = state.rows[readings[index].key],
                    row.entryKey?.namespace.kind == .registrations
                else { return nil }
                return (index, row.registeredAt)
            }
        }
    }

    // MARK: Applying replies

    /// Changes that become one batch of the registry.
    private struct PendingBatch {
        let revision: Int64
        var spaces: [Namespace: [MirrorChange]] = [:]
        /// Leases with their remaining time, to be set after their entries are in the registry.
        var leases: [(Lease, remaining: Int64)] = []
    }

    /// Applies the replies to the request with this serial. The registry shows them when this returns.
    ///
    /// - Parameter readAt: The monotonic time of the reply, if other work has come in between.
    @discardableResult
    func take(_ readings: [Reading], serial: UInt64, readAt: Int64? = nil) -> Receipt {
        let readAt: Int64 = readAt ?? clock.monotonicMilliseconds()
        return state.withLock { state in
            var batch = PendingBatch(revision: registry.revision + 1)
            for reading in readings {
                let last = state.rows[reading.key]?.serial ?? state.deletedSerials[reading.key] ?? state.forgotten
                guard last < serial else { continue }
                if let value = reading.value {
                    take(value, reading, serial, &state, &batch, readAt: readAt)
                } else {
                    state.deletedSerials[reading.key] = serial
                    if let row = state.rows.removeValue(forKey: reading.key) {
                        remove(row, reading.key, reading.cause, &batch)
                    }
                }
            }
            // Prune only after the whole reply is applied, so that its own keys are not ignored.
            if state.deletedSerials.count > Self.maxDeletedSerials, let last = state.deletedSerials.values.max() {
                (state.deletedSerials, state.forgotten) = ([:], max(last, state.forgotten))
            }
            var receipt = Receipt(revision: batch.revision - 1, changes: [])
            if !batch.spaces.isEmpty {
                let spaces = batch.spaces.sorted { $0.key < $1.key }.map { MirroredSpace($0.key, $0.value) }
                let mirrored = registry.mirror(spaces: spaces, revision: batch.revision)
                state.refused += mirrored.refused
                receipt = mirrored.receipt
                if mirrored.lacksRoom { forgetUnstored(readings, serial: serial, &state) }
            }
            for reading in readings {
                if let row = state.rows[reading.key] { state.deadlines.add(reading.key, at: row.deadline) }
            }
            // A deadline that is too late would make an expiry look like a delete.
            for (lease, remaining) in batch.leases {
                updateLease(lease, remaining - (clock.monotonicMilliseconds() - readAt))
            }
            return receipt
        }
    }

    /// Drops the rows of the values that did not fit, so that they take no memory and the next scan stores them.
    private func forgetUnstored(_ readings: [Reading], serial: UInt64, _ state: inout State) {
        lackedRoomAt.max(serial, ordering: .relaxed)
        for reading in readings {
            guard let (namespace, key) = state.rows[reading.key]?.entryKey else { continue }
            if registry.entry(namespace: namespace, key: key) == nil { state.rows[reading.key] = nil }
        }
    }

    private func take(
        _ value: [UInt8], _ reading: Reading, _ serial: UInt64, _ state: inout State, _ batch: inout PendingBatch,
        readAt: Int64
    ) {
        let hash = FNV1a(value).value
        let known = state.rows[reading.key]
        var row = known ?? Row(hash: hash, serial: serial)
        row.serial = serial
        if known?.hash != hash {
            row.hash = hash
            replace(&row, by: value, reading, &state, &batch)
        }
        // Assume the full lease if there is no expiry yet, because Amalgam8 sets it with a second command.
        let assumed = row.lease.flatMap { $0.suspendedSince == nil ? $0.milliseconds : nil }
        let deadline = (reading.remaining ?? assumed).map { readAt + $0 } ?? .max
        let isRenewed = reading.remaining != nil && abs(deadline - row.deadline) > Self.tolerance
        if let lease = row.lease, known?.hash != hash || isRenewed {
            batch.leases.append((lease, remaining: reading.remaining ?? lease.milliseconds))
        }
        row.deadline = deadline
        state.rows[reading.key] = row
    }

    /// Updates a row for a new or changed value.
    private func replace(
        _ row: inout Row, by value: [UInt8], _ reading: Reading, _ state: inout State, _ batch: inout PendingBatch
    ) {
        let key = RedisKey(reading.key)
        let content: Content
        do throws(UnusableValueError) {
            guard let key else { throw UnusableValueError(description: "the key does not contain an instance ID") }
            content = try self.content(value, at: key)
        } catch {
            if row.entryKey != nil { remove(row, reading.key, .deleted, &batch) }
            (row.entryKey, row.lease) = (nil, nil)
            registry.noteSkipped(
                SkippedValue(namespace: key?.namespace ?? .default, key: reading.key, reason: error.description))
            return
        }
        guard let key else { return }
        if row.entryKey?.key != content.key { remove(row, reading.key, .deleted, &batch) }
        row.entryKey = (key.namespace, content.key)
        row.registeredAt = content.registeredAt
        row.lease = lease(of: content, reading.remaining, &state, over: row.lease)
        let previous = registry.entry(namespace: key.namespace, key: content.key)
        // A renewal alone is not a change.
        if let previous, previous.lease == row.lease?.id, registry.value(of: previous) == content.value { return }
        let mirrored = MirroredValue(
            key: content.key, value: content.value, lease: row.lease?.id,
            createRevision: previous?.createRevision ?? batch.revision, modRevision: batch.revision,
            putCount: (previous?.putCount ?? 0) + 1)
        batch.spaces[key.namespace, default: []].append(.put(mirrored))
    }

    /// The registry's representation of a Redis value.
    private struct Content {
        let key: [UInt8]
        let value: [UInt8]
        /// The lease length, or 0 for none.
        var leaseMilliseconds: Int64 = 0
        /// For an instance that its owner has taken out of service, the time of its last renewal in Unix milliseconds.
        var outOfServiceRenewal: Int64?
        var registeredAt: Int64 = 0
    }

    private func content(_ value: [UInt8], at key: RedisKey) throws(UnusableValueError) -> Content {
        if key.namespace.kind == .definitions { return Content(key: Array(key.id.utf8), value: value) }
        if RedisKey.holdsRecords(key.namespace) {
            let record = try StoredRecord(value)
            return Content(key: Array(key.id.utf8), value: record.value, leaseMilliseconds: record.leaseMilliseconds)
        }
        let instance = try StoredInstance(value, id: key.id, address: address)
        let service = instance.registration.instance?.service ?? ""
        return Content(
            key: registry.layout.primaryKey(service: service, id: key.id),
            value: SkyDNSMessage.encode(instance.registration), leaseMilliseconds: instance.leaseMilliseconds,
            outOfServiceRenewal: instance.isOutOfService ? instance.lastRenewal : nil,
            registeredAt: instance.registeredAt)
    }

    private func remove(_ row: Row, _ key: [UInt8], _ cause: RemovalCause, _ batch: inout PendingBatch) {
        if let entryKey = row.entryKey {
            batch.spaces[entryKey.namespace, default: []].append(.delete(key: entryKey.key, cause: cause))
        } else {
            registry.forgetSkipped(RedisKey(key)?.namespace ?? .default, key)
        }
    }

    // MARK: Leases

    private func lease(
        of content: Content, _ remaining: Int64?, _ state: inout State, over known: Lease?
    ) -> Lease? {
        let milliseconds = max(content.leaseMilliseconds, remaining ?? 0)
        guard milliseconds > 0 else { return nil }
        // As in the other stores, a shorter lease is a change of the entry, which observers must see.
        let id: LeaseID? = known.flatMap { content.leaseMilliseconds < $0.requestedMilliseconds ? nil : $0.id }
        if id == nil { state.lastLease += 1 }
        return Lease(
            id: id ?? LeaseID(state.lastLease), milliseconds: milliseconds,
            requestedMilliseconds: content.leaseMilliseconds,
            suspendedSince: remaining == nil ? content.outOfServiceRenewal : nil)
    }

    private func updateLease(_ lease: Lease, _ remaining: Int64) {
        if let since = lease.suspendedSince {
            registry.suspendMirroredLease(lease.id, lengthMilliseconds: lease.milliseconds, renewedAt: since)
        } else {
            registry.setMirroredLease(
                lease.id, lengthMilliseconds: lease.milliseconds, remainingMilliseconds: remaining)
        }
    }

    /// Returns the keys that an outage can make expire although their clients are alive. O(keys).
    func leasedKeys() -> [LeasedKey] {
        state.withLock { $0.rows }.compactMap { key, row in
            guard let lease = row.lease, lease.suspendedSince == nil, let location = row.entryKey,
                let entry = registry.entry(namespace: location.namespace, key: location.key),
                registry.awaitsHeartbeats(entry)
            else { return nil }
            return LeasedKey(
                key: key, entry: entry, leaseMilliseconds: lease.milliseconds, deadline: row.deadline,
                registeredAt: row.registeredAt)
        }
    }

    // MARK: Keys to read again

    /// Returns the keys whose deadline has passed. Only Redis knows whether they were renewed.
    func due() -> [[UInt8]] {
        state.withLock { state in
            let now = clock.monotonicMilliseconds()
            return state.deadlines.take(now: now).filter { key in
                guard let row = state.rows[key] else { return false }
                if row.deadline <= now { return true }
                state.deadlines.add(key, at: row.deadline)
                return false
            }
        }
    }

    /// Returns the keys with no reply since `serial`, which a scan that started then did not return.
    func keys(olderThan serial: UInt64) -> [[UInt8]] {
        state.withLock { state in
            state.deletedSerials = state.deletedSerials.filter { $0.value >= serial }
            return state.rows.filter { $0.value.serial < serial }.map(\.key)
        }
    }
}
