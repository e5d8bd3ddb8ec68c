package import GRPC
package import Logging
package import Metrics
package import RegistryStore
import Synchronization

/// Uses an etcd cluster as the store. This node's registry mirrors the cluster's keys under one prefix, and writes go
/// to the cluster.
///
/// The follower keeps the mirror in sync across member failures. If the whole cluster is down, names still resolve from
/// the last known state. Leases belong to the cluster and never expire locally.
package final class EtcdStore: Sendable {
    package let counters = StoreCounters()
    private let registry: Registry
    private let clock: RegistryClock
    private let connection: ClusterConnection
    private let applied: AppliedRevision
    private let leases: LeaseLengthFetcher
    private let keepAlives: KeepAlivePool
    private let contact: ClusterContact
    private let temporaryLeases: TemporaryLeases
    private let probe: WriteProbe
    private let follower: Follower
    private let writer: ClusterWriter
    private let link: ProxyLink
    private let keys: ClusterKeyMapping
    private let proxiesCalls: Bool

    /// - Parameter registry: A registry created with `isMirror`. Only this store may modify it.
    package init(
        _ configuration: EtcdStoreConfiguration, registry: Registry, clock: RegistryClock = .system,
        hold: StoreOutage.StartupHold? = nil, logger: Logger
    ) {
        self.registry = registry
        self.clock = clock
        connection = ClusterConnection(configuration, clock: clock)
        applied = AppliedRevision()
        leases = LeaseLengthFetcher(registry: registry, connection: connection, counters: counters, clock: clock)
        keepAlives = KeepAlivePool(connection: connection, clock: clock)
        keys = ClusterKeyMapping(configuration)
        let recovery = LeaseRecovery(
            registry: registry, keys: keys, connection: connection, keepAlives: keepAlives, clock: clock,
            deadline: configuration.writeDeadline)
        contact = ClusterContact(
            recovery: recovery, hold: hold ?? StoreOutage.StartupHold(clock: clock), configuration: configuration,
            counters: counters, logger: logger)
        temporaryLeases = TemporaryLeases(recovery: recovery)
        probe = WriteProbe(
            monitor: StoreWriteMonitor(clock: clock), connection: connection, deadline: configuration.writeDeadline)
        let follower = Follower(
            configuration, registry: registry, connection: connection, contact: contact, applied: applied,
            leases: leases, temporaryLeases: temporaryLeases, counters: counters, clock: clock, logger: logger)
        self.follower = follower
        writer = ClusterWriter(
            configuration, registry: registry, connection: connection, applied: applied, keepAlives: keepAlives,
            contact: contact, temporaryLeases: temporaryLeases, probe: probe, counters: counters, clock: clock,
            hasContent: { follower.currentStatus.hasContent })
        link = ProxyLink(configuration, counters: counters) {
            let status = follower.currentStatus
            return status.staleSince == nil ? status.endpoint : nil
        }
        proxiesCalls = configuration.proxiesCalls
    }

    /// The v3 methods for the etcd port, proxied to the cluster. They work only while `run` is running.
    package var proxyRoutes: GRPCRoutes {
        ClusterProxy(link: link, write: ProxiedWrite(keys: keys, registry: registry), counters: counters) {
            await self.show($0)
        }.routes
    }

    /// How long the response to a proxied write waits for the mirror to catch up.
    private static let showMilliseconds: Int64 = 1_000

    /// Waits until the mirror reaches the revision of a proxied write, or counts the write as late.
    private func show(_ revision: Int64) async {
        if await !waitForRevision(revision, milliseconds: Self.showMilliseconds) { counters.lateWrites.count() }
    }

    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.follower.run() }
            group.addTask { await self.keepAlives.run() }
            group.addTask { await self.leases.run() }
            group.addTask { await self.contact.run() }
            group.addTask { await self.temporaryLeases.run { self.follower.currentStatus.staleSince == nil } }
            group.addTask { await self.probe.run() }
            group.addTask { await self.writer.run() }
            if self.proxiesCalls { group.addTask { await self.link.run() } }
        }
    }

    package func prepareToStop() async {
        if follower.currentStatus.staleSince == nil { await contact.leaveCopy() }
    }

    // MARK: Status

    /// Whether a list has ever exceeded the size limits, or keys were skipped and the registry is still full.
    package var isOverLimit: Bool {
        counters.overLimit.value > 0 || counters.refusedKeys.value > 0 && isFull
    }

    /// Whether the registry has reached its entry limit or exceeds 90% of its memory limit.
    private var isFull: Bool {
        let (counts, limits) = (registry.counts(), registry.limits)
        return counts.entries >= limits.maxEntries || counts.entryBytes > limits.maxMemoryBytes / 10 * 9
    }

    package var status: ExternalStoreStatus {
        let status = follower.currentStatus
        let now = clock.monotonicMilliseconds()
        return ExternalStoreStatus(
            phase: status.phase, endpoint: status.endpoint, hasContent: status.hasContent,
            staleSeconds: status.staleSince.map { Double(max(0, now - $0)) / 1000 },
            problem: contact.activity ?? status.problem,
            revision: status.position, lacksRoom: status.lacksRoom,
            writeProblem: status.staleSince == nil ? probe.monitor.problem : nil,
            stillRenews: status.staleSince == nil && probe.isOutOfSpace)
    }

    package var extraMetrics: [MetricFamily] {
        let waiting: MetricFamily = .gauge(
            "regdns_store_lease_questions_waiting",
            "Leases in the etcd cluster that this node has not read yet.", leases.waiting)
        let watched: MetricFamily = .gauge(
            "regdns_store_watched_leases",
            "Leases in the etcd cluster that this node reads again before their deadlines.", leases.watched)
        let held: MetricFamily = .gauge(
            "regdns_store_held_revisions", "Revisions of the etcd cluster that wait for the cause of a removal.",
            follower.currentStatus.heldRevisions)
        let temporary: MetricFamily = .gauge(
            "regdns_store_temporary_leases", "Leases in the etcd cluster that instances share after an outage.",
            temporaryLeases.count)
        return [waiting, watched, held, temporary] + counters.families()
    }

    /// Waits until the mirror shows every write to a range that the cluster has committed so far.
    ///
    /// - Throws: `unavailable` if the cluster has no leader or the mirror does not catch up within 2 seconds.
    package func catchUp(with range: KeyRange, in namespace: Namespace) async throws(RegistryError) {
        try await ReadBarrier(registry: registry, connection: connection, applied: applied, keys: keys, clock: clock)
            .catchUp(with: range, in: namespace)
    }

    package func waitForRevision(_ revision: Int64, milliseconds: Int64) async -> Bool {
        await applied.wait(for: revision, until: clock.monotonicMilliseconds() + milliseconds)
    }
}

extension EtcdStore: ExternalStore {
    @discardableResult
    package func apply(_ intents: [Intent]) async throws(RegistryError) -> Receipt { try await writer.apply(intents) }

    package func renew(namespace: Namespace, id: String) async throws(RegistryError) {
        try await fetchMissing(namespace: namespace, id: id)
        try await writer.renew(namespace: namespace, id: id)
    }

    /// The watch delivers every instance, so this fetches nothing. It throws if the instance may have been registered
    /// since this node lost the cluster, because a client takes "not found" as a completed delete.
    package func fetchMissing(namespace: Namespace, id: String) async throws(RegistryError) {
        let status: FollowerStatus = follower.currentStatus
        guard status.staleSince != nil, status.problem != nil, registry.entry(namespace: namespace, id: id) == nil
        else { return }
        throw contact.unavailable
    }

    package func grantLease(
        id: LeaseID?, milliseconds: Int64, in namespace: Namespace = .default
    ) async throws(RegistryError) -> LeaseInfo {
        try await writer.grantLease(id: id, milliseconds: milliseconds, in: namespace)
    }

    @discardableResult
    package func revokeLease(
        _ id: LeaseID, in namespace: Namespace = .default
    ) async throws(RegistryError) -> Receipt {
        try await writer.revokeLease(id, in: namespace)
    }

    package func keepAlive(
        _ id: LeaseID, in namespace: Namespace = .default
    ) async throws(RegistryError) -> LeaseInfo {
        try await writer.keepAlive(id, in: namespace)
    }
}
