import Basics
import Metrics
package import RegistryStore
import Synchronization

/// Writes a `DownService` record when a service loses its last instance, and removes the record when the service
/// returns, after a day, or to stay within the limit.
package final class DownServiceMonitor: RegistryObserver {
    private typealias Loss = DownServiceTracker.Loss

    private static let maxWritesPerStep: Int = 256
    /// The most records in one write, which must fit in an etcd transaction.
    private static let batchSize: Int = 32
    private static let sweepMilliseconds: Int64 = 10_000
    /// How long a record may exist beside older instances, whose removal may be on its way from another node.
    private static let settleMilliseconds: Int64 = 20_000

    private let registry: Registry
    private let writer: any RegistryWriter
    private let clock: RegistryClock
    private let maxRecords: Int
    private let tracker: Mutex<DownServiceTracker>
    /// When each record was first seen beside instances, by its version.
    private let contradicted = Mutex<[Version: Int64]>([:])
    private let lossObserver = Mutex<(@Sendable (DownService) -> Void)?>(nil)
    /// Orders `clear` after a write of the record that is in progress.
    private let writeLock = AsyncSemaphore(1)
    private let wakeups = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

    /// - Parameter maxRecords: By default 10,000, or one for each 16 KiB that clients may store.
    init(registry: Registry, writer: any RegistryWriter, clock: RegistryClock, maxRecords: Int? = nil) {
        self.registry = registry
        self.writer = writer
        self.clock = clock
        self.maxRecords = maxRecords ?? min(10_000, (registry.limits.ceilings?.clientBytes ?? .max) / (16 << 10))
        tracker = Mutex(
            DownServiceTracker(origin: registry.origin, isMirror: registry.isMirror, maxPending: 2 * self.maxRecords))
    }

    /// Reports that an instance has failed, just before or after it is deleted for that reason.
    package func report(_ entry: Entry, cause: DownService.Cause, detail: String? = nil) {
        tracker.withLock {
            $0.add(lossOf: entry, cause: cause, detail: detail, isLocal: true, isReported: true, now: clock.now)
        }
        wakeups.continuation.yield()
    }

    /// Reports that an instance has crashed and been deleted. If it was the last, the record exists on return, unless
    /// the store is unavailable.
    package func recordCrash(of entry: Entry, detail: String) async {
        // The other instances may have crashed just before, behind nodes whose deletes the mirror has not seen yet.
        if registry.isMirror, let service = entry.indexedService {
            for id in registry.instances(namespace: entry.namespace, service: service).compactMap(\.indexedID) {
                try? await writer.fetchMissing(namespace: entry.namespace, id: id)
                if registry.entry(namespace: entry.namespace, id: id) != nil { break }
            }
        }
        report(entry, cause: .crashed, detail: detail)
        // A detached task does not inherit the scope of the request's token.
        await Task.detached { await self.step() }.value
    }

    /// Deletes the record of a service on behalf of a client. Its tombstone stops a peer that learns of the loss later
    /// from recording it again.
    package func clear(_ service: String, in namespace: Namespace) async throws(RegistryError) {
        try await writeLock.take { () async throws(RegistryError) in
            let records: Namespace = namespace.with(.health)
            let key: [UInt8] = DownService.key(of: service)
            if registry.isReplicating || registry.entry(namespace: records, key: key) != nil {
                try await writer.apply([.delete(namespace: records, key: key)])
            }
            tracker.withLock { $0.forgetLoss(at: DownServiceTracker.key(service, in: namespace)) }
        }
    }

    /// Calls `observer` a few seconds after the failure of an instance whose service has others, and so gets no record.
    package func observeUnrecordedLosses(_ observer: @escaping @Sendable (DownService) -> Void) {
        lossObserver.withLock { $0 = observer }
    }

    // MARK: Observing

    package var readsContent: Bool { false }

    package func registryDidChange(_ batch: ChangeBatch) {
        let hasWork: Bool = tracker.withLock { tracker in
            var time: Moment?
            let isBulk: Bool = batch.isLong
            // Use a span, because copying would touch every entry of a large batch.
            let changes = batch.changes.span
            for index in changes.indices where tracker.concerns(changes[index], isBulk: isBulk) {
                let now: Moment = time ?? clock.now
                time = now
                tracker.take(changes[index], isRequested: batch.request(for: changes[index]) != nil, now: now)
            }
            return time != nil && tracker.hasWork
        }
        if hasWork { wakeups.continuation.yield() }
    }

    /// Starts to follow the registry, and reads the stored records.
    func start() {
        registry.addObserver(self)
        for entry in registry.serviceNamespaces().flatMap(registry.downRecords) {
            tracker.withLock { $0.take(record: entry, now: clock.now) }
        }
    }

    // MARK: Writing

    /// Runs until the task is cancelled.
    func run() async {
        start()
        async let sweeps: Void = sweepRegularly()
        for await _ in wakeups.stream {
            while tracker.withLock({ $0.hasWork }) {
                await step()
                guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { break }
            }
        }
        await sweeps
    }

    private func sweepRegularly() async {
        while (try? await Task.sleep(for: .milliseconds(Self.sweepMilliseconds))) != nil {
            sweep()
            wakeups.continuation.yield()
        }
    }

    /// Makes the writes that are due.
    func step() async {
        await writeLock.take {
            let now: Moment = clock.now
            rejectMistakenRecords(now: now)
            let due = tracker.withLock { $0.takeDue(limit: Self.maxWritesPerStep, now: now) }
            let losses: [(key: EntryKey, value: Loss)] = due.losses.filter { needsRecord($1, at: $0, now: now) }
            for start in stride(from: 0, to: losses.count, by: Self.batchSize) {
                guard await record(losses[start...].prefix(Self.batchSize)) else { return }
            }
            _ = await writer.applySeparately(due.outdated.values.compactMap { removal(of: $0, now: now) })
            if !losses.isEmpty { trim(now: now) }
        }
    }

    /// Undoes the records of peers that expired an instance because its delete had not reached them.
    private func rejectMistakenRecords(now: Moment) {
        for (key, arrival) in tracker.withLock({ $0.takeArrivals() })
        where DownService(arrival.entry).map(registry.missesDelete) == true {
            if let earlier = arrival.replaced.flatMap({ DownService($0) }), !registry.missesDelete(earlier) {
                tracker.withLock { $0.restore(earlier, over: arrival.entry, at: key, now: now) }
            } else {
                tracker.withLock { _ = $0.remove(arrival.entry, at: key, now: now) }
            }
        }
    }

    /// Returns false if the store is unavailable, in which case the losses remain due.
    private func record(_ losses: ArraySlice<(key: EntryKey, value: Loss)>) async -> Bool {
        let error: RegistryError? = await writer.failure(applying: losses.map(\.value.record.put))
        if case .unavailable? = error { return false }
        guard error == nil || losses.count == 1 else {
            // One tenant's quota must not cost the others their records.
            for index in losses.indices { guard await record(losses[index...index]) else { return false } }
            return true
        }
        tracker.withLock { tracker in
            for (key, loss) in losses { tracker.forgetLoss(at: key, ifStill: loss) }
            if error != nil { tracker.dropped += 1 }
        }
        return true
    }

    /// Also forgets a loss that will never need one.
    private func needsRecord(_ loss: Loss, at key: EntryKey, now: Moment) -> Bool {
        let isComplete: Bool = [nil, .neverSynced].contains(registry.completeness.gap)
        let isLast: Bool = isComplete && !registry.hasInstance(namespace: key.namespace, service: loss.record.service)
        if isLast, !isRecorded(loss) { return true }
        // The other instances may have crashed at the same time, behind other nodes.
        let waits: Bool = !isLast && now.monotonic - loss.noticed < DownServiceTracker.replicationMilliseconds
        if waits { return false }
        tracker.withLock { $0.forgetLoss(at: key, ifStill: loss) }
        if !isLast { lossObserver.withLock { $0 }?(loss.record) }
        return false
    }

    /// Whether a loss has a record, or had one before it reached this node.
    private func isRecorded(_ loss: Loss) -> Bool {
        let key = EntryKey(loss.record.namespace.with(.health), DownService.key(of: loss.record.service))
        if let entry = registry.entry(namespace: key.namespace, key: key.key) {
            return tracker.withLock { $0.isCovered(loss, by: entry) }
        }
        guard registry.isReplicating, let removal = registry.removalVersion(of: key) else { return false }
        // An instance can outlive a record that a node wrote on the other side of a partition.
        return removal.hlc > loss.written && (removal.kind == .delete || !loss.isLocal)
    }

    /// Returns an expiry, which loses to a later record from any node. Nil if the record has changed.
    private func removal(of record: Entry, now: Moment) -> Intent? {
        let current: Entry? = registry.entry(namespace: record.namespace, key: record.key)
        guard let current, current.storedValue == record.storedValue else {
            tracker.withLock { $0.take(record: current ?? record, isRemoved: current == nil, now: now) }
            return nil
        }
        return .expire(namespace: record.namespace, key: record.key, modRevision: current.modRevision)
    }

    /// Schedules the removal of the records that are too old or too many, or whose service has instances.
    func sweep() {
        let now: Moment = clock.now
        let earlier: [Version: Int64] = contradicted.withLock { $0 }
        var current: [Version: Int64] = [:]
        for (key, stored) in tracker.withLock({ $0.records }) {
            var isOutdated: Bool = stored.since <= now.unix - DownService.retentionMilliseconds
            if registry.hasInstance(namespace: key.namespace, service: stored.service) {
                let start: Int64 = earlier[stored.entry.version] ?? now.monotonic
                current[stored.entry.version] = start
                if now.monotonic - start >= Self.settleMilliseconds { isOutdated = true }
            }
            if isOutdated { tracker.withLock { _ = $0.remove(stored.entry, at: key, now: now) } }
        }
        contradicted.withLock { [current] in $0 = current }
        tracker.withLock { $0.forgetOldDeletes(now: now) }
        trim(now: now)
    }

    /// Schedules the removal of each tenant's oldest records beyond its fair share of the limit.
    private func trim(now: Moment) {
        guard let records = tracker.withLock({ $0.records.count > maxRecords ? $0.records : nil }) else { return }
        let tenants = Dictionary(grouping: records, by: \.key.namespace).sorted { $0.key < $1.key }.map(\.value)
        for (own, share) in zip(tenants, FairShares.divide(maxRecords, among: tenants.map(\.count))) {
            let oldestFirst = own.sorted { ($0.value.since, $0.value.service) < ($1.value.since, $1.value.service) }
            for (key, stored) in oldestFirst.dropLast(share) {
                tracker.withLock { if $0.remove(stored.entry, at: key, now: now) { $0.dropped += 1 } }
            }
        }
    }

    func metrics() -> [MetricFamily] {
        tracker.withLock { tracker in
            [
                .gauge(
                    "regdns_health_down_services", "Services that lost their last instance in the past 24 hours.",
                    tracker.records.count),
                .counter(
                    "regdns_health_down_services_dropped_total",
                    "Services that may be down, and were forgotten because of the limit or a rejected write.",
                    tracker.dropped),
            ]
        }
    }
}
