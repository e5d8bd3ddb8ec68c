import Basics
import RESP
import RegistryStore
import Synchronization

/// What is known of the instances in Redis, and the one place that brings it into the registry.
///
/// Answers may be taken in another order than the server gave them. Each carries the serial of its question, and what
/// is older than the last word on a key is passed over.
final class InstanceTable: Sendable {
    /// What Redis said of one key.
    struct Reading {
        let key: [UInt8]
        /// Nil when there is none.
        let value: [UInt8]?
        /// Milliseconds until Redis deletes it; nil: never.
        let remaining: Int64?

        init(key: [UInt8], value: [UInt8]?, remaining: Int64?) {
            self.key = key
            self.value = value
            self.remaining = remaining
        }

        /// - Parameter lifetime: the answer to `PTTL`: -1 for what stays, -2 for what has gone since.
        init(key: [UInt8], value: RESPValue?, lifetime: RESPValue?) {
            // Bounded, so that times can be added to it.
            let remaining = min(lifetime?.number ?? -1, 1 << 53)
            self.init(
                key: key, value: remaining == -2 ? nil : value?.octets, remaining: remaining >= 0 ? remaining : nil)
        }
    }

    private struct Row {
        /// In the registry; nil when the value is no instance.
        var place: (namespace: Namespace, key: [UInt8])?
        var lease: Lease?
        /// Of the value.
        var hash: UInt64
        /// Of the question that was answered last.
        var serial: UInt64
        /// When its time is over, in monotonic milliseconds.
        var deadline = Int64.max
    }

    private struct Lease {
        let id: LeaseID
        let milliseconds: Int64
        /// Unix milliseconds of the last renewal, when it does not run.
        let suspendedSince: Int64?
    }

    private struct State {
        var rows: [[UInt8]: Row] = [:]
        /// Keys that went, with the serial of the word on that, until no older question can be open.
        var gone: [[UInt8]: UInt64] = [:]
        /// What older questions say of keys without a row is passed over: more keys have gone than are remembered.
        var forgotten: UInt64 = 0
        var deadlines = DeadlineBuckets()
        var lastLease: Int64 = 0
        var refused = 0
    }

    private let registry: Registry
    private let clock: RegistryClock
    private let address: StoredInstance.Address
    private let state = Mutex(State())

    private static let goneMax = 100_000
    /// Milliseconds by which two answers may differ on the end of one lease.
    private static let tolerance: Int64 = 20

    init(registry: Registry, clock: RegistryClock, address: @escaping StoredInstance.Address) {
        self.registry = registry
        self.clock = clock
        self.address = address
    }

    /// Values that the registry had no room for.
    var refused: Int { state.withLock { $0.refused } }

    /// Begins a history that is none of an earlier process: revisions count from the time.
    func begin() { registry.mirror([], revision: clock.unixMilliseconds(), restarts: true) }

    // MARK: Answers

    /// Changes that become one batch of the registry.
    private struct News {
        let revision: Int64
        var spaces: [Namespace: [MirrorChange]] = [:]
        /// Leases with what is left of them, to be told once their entries are there.
        var leases: [(Lease, remaining: Int64)] = []
    }

    /// Takes over answers to a question of this serial. The registry shows them when this returns.
    @discardableResult
    func take(_ readings: [Reading], serial: UInt64) -> Receipt {
        state.withLock { state in
            let now = clock.now
            var news = News(revision: registry.revision + 1)
            for reading in readings {
                let last = state.rows[reading.key]?.serial ?? state.gone[reading.key] ?? state.forgotten
                guard last < serial else { continue }
                if let value = reading.value {
                    take(value, reading, serial, &state, &news, now: now)
                } else {
                    state.gone[reading.key] = serial
                    if let row = state.rows.removeValue(forKey: reading.key) { remove(row, reading.key, &news) }
                }
            }
            // Once the whole answer is taken: its own keys are not to be passed over.
            if state.gone.count > Self.goneMax, let last = state.gone.values.max() {
                (state.gone, state.forgotten) = ([:], max(last, state.forgotten))
            }
            var receipt = Receipt(revision: news.revision - 1, changes: [])
            if !news.spaces.isEmpty {
                let spaces = news.spaces.sorted { $0.key < $1.key }.map { MirroredSpace($0.key, $0.value) }
                let mirrored = registry.mirror(spaces: spaces, revision: news.revision)
                state.refused += mirrored.refused
                receipt = mirrored.receipt
            }
            for (lease, remaining) in news.leases { tell(lease, remaining) }
            return receipt
        }
    }

    private func take(
        _ value: [UInt8], _ reading: Reading, _ serial: UInt64, _ state: inout State, _ news: inout News, now: Moment
    ) {
        let hash = FNV1a(value).value
        let known = state.rows[reading.key]
        var row = known ?? Row(hash: hash, serial: serial)
        row.serial = serial
        if known?.hash != hash {
            row.hash = hash
            replace(&row, by: value, reading, &state, &news)
        }
        // Without an expiry although it has a lease: Amalgam8 sets that by a second command, which may not have come.
        let assumed = row.lease.flatMap { $0.suspendedSince == nil ? $0.milliseconds : nil }
        let deadline = (reading.remaining ?? assumed).map { now.monotonic + $0 } ?? .max
        let isRenewed = reading.remaining != nil && abs(deadline - row.deadline) > Self.tolerance
        if let lease = row.lease, known?.hash != hash || isRenewed {
            news.leases.append((lease, remaining: reading.remaining ?? lease.milliseconds))
        }
        row.deadline = deadline
        state.rows[reading.key] = row
        state.deadlines.add(reading.key, at: deadline)
    }

    /// Makes a row what a value says that was not there before.
    private func replace(
        _ row: inout Row, by value: [UInt8], _ reading: Reading, _ state: inout State, _ news: inout News
    ) {
        let key = RedisKey(reading.key)
        let content: Content
        do throws(UnusableValue) {
            guard let key else { throw UnusableValue(description: "the key does not contain an instance ID") }
            content = try self.content(value, at: key)
        } catch {
            if row.place != nil { remove(row, reading.key, &news) }
            (row.place, row.lease) = (nil, nil)
            registry.noteSkipped(
                SkippedValue(namespace: key?.namespace ?? .default, key: reading.key, reason: error.description))
            return
        }
        guard let key else { return }
        if row.place?.key != content.key { remove(row, reading.key, &news) }
        row.place = (key.namespace, content.key)
        row.lease = content.instance.flatMap { lease(of: $0, reading.remaining, &state, over: row.lease) }
        let previous = registry.entry(namespace: key.namespace, key: content.key)
        // A renewal is no news.
        if let previous, previous.lease == row.lease?.id, registry.value(of: previous) == content.value { return }
        let mirrored = MirroredValue(
            key: content.key, value: content.value, lease: row.lease?.id,
            createRevision: previous?.createRevision ?? news.revision, modRevision: news.revision,
            putCount: (previous?.putCount ?? 0) + 1)
        news.spaces[key.namespace, default: []].append(.put(mirrored))
    }

    /// What the registry has of a value in Redis.
    private struct Content {
        let key: [UInt8]
        let value: [UInt8]
        /// Nil for a definition.
        var instance: StoredInstance?
    }

    private func content(_ value: [UInt8], at key: RedisKey) throws(UnusableValue) -> Content {
        if key.namespace.kind == .definitions { return Content(key: Array(key.id.utf8), value: value) }
        let instance = try StoredInstance(value, id: key.id, address: address)
        let service = instance.registration.instance?.service ?? ""
        return Content(
            key: registry.layout.primaryKey(service: service, id: key.id),
            value: SkyDNSMessage.encode(instance.registration), instance: instance)
    }

    private func remove(_ row: Row, _ key: [UInt8], _ news: inout News) {
        if let place = row.place {
            news.spaces[place.namespace, default: []].append(.delete(key: place.key))
        } else {
            registry.forgetSkipped(RedisKey(key)?.namespace ?? .default, key)
        }
    }

    // MARK: Leases

    private func lease(
        of instance: StoredInstance, _ remaining: Int64?, _ state: inout State, over known: Lease?
    ) -> Lease? {
        let milliseconds = max(instance.leaseMilliseconds, remaining ?? 0)
        guard milliseconds > 0 else { return nil }
        if known == nil { state.lastLease += 1 }
        return Lease(
            id: known?.id ?? LeaseID(state.lastLease), milliseconds: milliseconds,
            suspendedSince: instance.isOutOfService && remaining == nil ? instance.lastRenewal : nil)
    }

    private func tell(_ lease: Lease, _ remaining: Int64) {
        if let since = lease.suspendedSince {
            registry.suspendMirroredLease(lease.id, lengthMilliseconds: lease.milliseconds, renewedAt: since)
        } else {
            registry.setMirroredLease(
                lease.id, lengthMilliseconds: lease.milliseconds, remainingMilliseconds: remaining)
        }
    }

    // MARK: What to look at

    /// Keys whose time is over; Redis says whether they have been renewed.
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

    /// Keys of which nothing was said since a question: a list that began then did not have them.
    func keys(olderThan serial: UInt64) -> [[UInt8]] {
        state.withLock { state in
            state.gone = state.gone.filter { $0.value >= serial }
            return state.rows.filter { $0.value.serial < serial }.map(\.key)
        }
    }
}
