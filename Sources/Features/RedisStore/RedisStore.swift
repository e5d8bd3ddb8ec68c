package import Logging
package import Metrics
import RESP
package import RegistryStore

/// Uses Redis as the store, with the keys and values of Amalgam8's registry. This node's registry mirrors the
/// instances, and writes go to Redis.
///
/// While Redis is unreachable, names still resolve from the last known state. Only Redis expires leases.
package final class RedisStore: Sendable {
    /// Applies even with keyspace events, because this node cannot tell whether the others receive them.
    package let pollMilliseconds: Int64

    private let client: RESPClient
    private let follower: RedisFollower
    private let table: InstanceTable
    private let contact: StoreContact
    private let writer: RedisWriter
    let counters = RedisCounters()
    private let registry: Registry
    private let clock: RegistryClock
    private let logger: Logger

    /// - Parameter registry: A registry created with `isMirror`. Only this store may modify it.
    package init(
        _ configuration: RedisStoreConfiguration, registry: Registry, clock: RegistryClock = .system, logger: Logger
    ) {
        self.registry = registry
        self.clock = clock
        self.logger = logger
        pollMilliseconds = configuration.timings.scan
        client = RESPClient(configuration.server)
        table = InstanceTable(registry: registry, clock: clock, address: configuration.address)
        let recovery = LeaseRecovery(
            client: client, table: table, registry: registry, address: configuration.address, clock: clock)
        contact = StoreContact(recovery: recovery, counters: counters, clock: clock, logger: logger)
        let follower = RedisFollower(
            configuration, client: client, table: table, contact: contact, registry: registry, counters: counters,
            clock: clock, logger: logger)
        self.follower = follower
        writer = RedisWriter(
            client: client, watcher: WatchConnection(client: client, counters: counters, logger: logger), table: table,
            contact: contact, registry: registry, address: configuration.address, counters: counters,
            clock: clock, hasContent: { follower.currentStatus.hasContent })
    }

    package func run() async {
        await follower.run()
        await writer.watcher.close()
    }

    package func prepareToStop() async {
        let status: ExternalStoreStatus = status
        guard status.staleSeconds == nil, status.writeProblem == nil else { return }
        do throws(RESPError) {
            try await contact.leaveCopy(over: client.connection())
        } catch {
            logger.notice("cannot save the leases for the next start", metadata: ["reason": "\(error)"])
        }
    }

    // MARK: Status

    package var status: ExternalStoreStatus {
        let status = follower.currentStatus
        let now = clock.monotonicMilliseconds()
        return ExternalStoreStatus(
            phase: status.phase, endpoint: client.server, hasContent: status.hasContent,
            staleSeconds: status.staleSince.map { Double(max(0, now - $0)) / 1000 },
            problem: contact.recoveryProgress ?? status.problem,
            revision: registry.revision, lacksRoom: table.lacksRoom, writeProblem: contact.writes.problem,
            stillRenews: status.staleSince == nil && contact.isFull, lacksExpiredEntries: status.lacksExpiredEntries,
            dataLoss: contact.evidence.evictions.problem, warning: contact.evidence.evictions.warning)
    }

    package var extraMetrics: [MetricFamily] {
        let refused: MetricFamily = .counter(
            "regdns_store_refused_keys_total", "Instances in Redis skipped because they exceed this node's limits.",
            table.refused)
        return [refused] + counters.families()
    }

    package func expectWrites(to keys: [EntryKey]) {
        follower.expect(keys.compactMap { RedisKey(ofRecord: $0.key, in: $0.namespace) })
    }

    /// Never waits. Redis has no revisions, so they are local, and every reported revision is already in the mirror.
    package func waitForRevision(_ revision: Int64, milliseconds: Int64) async -> Bool { registry.revision >= revision }
}

extension RedisStore: ExternalStore {
    @discardableResult
    package func apply(_ intents: [Intent]) async throws(RegistryError) -> Receipt { try await writer.apply(intents) }

    package var takesSingleWrites: Bool { true }

    package func renew(namespace: Namespace, id: String) async throws(RegistryError) {
        if let entry = registry.entry(namespace: namespace, id: id), entry.isFromSource {
            throw .notFound(key: entry.key)
        }
        try await writer.renew(RedisKey(namespace, id: id))
    }

    package func fetchMissing(namespace: Namespace, id: String) async throws(RegistryError) {
        try await writer.read(RedisKey(namespace, id: id))
    }

    package func grantLease(
        id: LeaseID?, milliseconds: Int64, in namespace: Namespace
    ) async throws(RegistryError) -> LeaseInfo {
        throw .notForRedis
    }

    @discardableResult
    package func revokeLease(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> Receipt {
        throw .notForRedis
    }

    package func keepAlive(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> LeaseInfo {
        throw .notForRedis
    }
}
