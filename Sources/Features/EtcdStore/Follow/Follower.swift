import EtcdMessages
import GRPC
import Logging
import Metrics
import RegistryStore
import Synchronization

/// Performs the effects of `FollowerCore`: makes the calls, reads the watch and applies changes to the registry.
actor Follower {
    private var core: FollowerCore
    private let endpoints: [EtcdStoreConfiguration.Endpoint]
    private let table: ClusterMirror
    private let connection: ClusterConnection
    private let contact: ClusterContact
    private let applied: AppliedRevision
    private let leases: LeaseLengthFetcher
    private let temporaryLeases: TemporaryLeases
    private let counters: StoreCounters
    private let clock: RegistryClock
    private let logger: Logger
    private let staleAnswerSeconds: UInt32
    private var random = SystemRandomNumberGenerator()
    private var watch: GRPCClientStream?
    private var held = HeldRevisions()
    /// The last revision that other nodes saw while this one was cut off, or 0.
    private var missedThrough: Int64 = 0
    /// Jobs waiting to be started. The queue stays short, because each job comes from one effect.
    private let jobs: AsyncStream<Job>
    private let newJobs: AsyncStream<Job>.Continuation
    /// The follower's status, readable without an actor hop.
    private let status: Mutex<FollowerStatus>

    /// The timeout for one page. Because of `hasleader`, a member with no leader fails immediately.
    static let pageTimeout: Duration = .seconds(10)
    private static let tickTime: Duration = .milliseconds(250)

    private enum Job: Sendable {
        case connect(endpoint: Int, epoch: Int)
        case list(EtcdRangeRequest, isAudit: Bool, epoch: Int)
        case watch(EtcdWatchCreateRequest, epoch: Int)
        case tick(after: Int64)
        case query(HeldRevisions.Query)
        case close(GRPCClient)
        case send(EtcdWatchRequest, on: GRPCClientStream)
    }

    init(
        _ configuration: EtcdStoreConfiguration, registry: Registry, connection: ClusterConnection,
        contact: ClusterContact, applied: AppliedRevision, leases: LeaseLengthFetcher,
        temporaryLeases: TemporaryLeases, counters: StoreCounters, clock: RegistryClock, logger: Logger
    ) {
        endpoints = configuration.endpoints.shuffled()
        let range = KeyRange(prefix: configuration.prefix)
        core = FollowerCore(endpoints: endpoints.count, range: range, timings: configuration.timings)
        core.skippedRanges = configuration.skippedRanges
        core.maxKeys = configuration.maxKeys
        core.maxBytes = configuration.maxBytes
        table = ClusterMirror(registry: registry, keys: ClusterKeyMapping(configuration))
        staleAnswerSeconds = configuration.staleAnswerSeconds
        self.connection = connection
        self.contact = contact
        self.applied = applied
        self.leases = leases
        self.temporaryLeases = temporaryLeases
        self.counters = counters
        self.clock = clock
        self.logger = logger
        (jobs, newJobs) = AsyncStream.makeStream()
        status = Mutex(FollowerStatus(staleSince: clock.monotonicMilliseconds()))
    }

    nonisolated var currentStatus: FollowerStatus { status.withLock { $0 } }

    /// Mirrors the cluster until the task is cancelled.
    func run() async {
        handle(.start)
        await withDiscardingTaskGroup { group in
            group.addTask { await self.tickRegularly() }
            for await job in jobs { group.addTask { await self.perform(job) } }
            await connection.release("stopping")?.close()
            group.cancelAll()
        }
    }

    private func tickRegularly() async {
        while (try? await Task.sleep(for: Self.tickTime)) != nil {
            applied.expire(now: clock.monotonicMilliseconds())
            handle(.tick)
        }
    }

    private func handle(_ input: FollowerCore.Input) {
        var input = input
        // The next events may be the expiries of an outage, which only a new connection recovers from.
        if core.isLive || core.hasContent && core.phase == .listing, contact.isOverdue {
            let reason = "no response within \(connection.contactTime.limitMilliseconds / 1_000) s"
            input = .failed(GRPCStatus(.unavailable, reason), epoch: core.epoch)
        }
        for effect in core.handle(input, now: clock.monotonicMilliseconds(), random: &random) { begin(effect) }
        applyHeld()
        updateStatus()
    }

    private func applyHeld(waits: Bool = true) {
        if !waits { held.stopWaiting() }
        func endedLease(_ batch: FollowerCore.Batch) -> LeaseID? {
            table.endedLease(by: table.explain(batch, isMissed: batch.revision <= missedThrough))
        }
        while let batch = held.release(now: clock.monotonicMilliseconds(), endedLease: endedLease) { apply(batch) }
        while let query = held.nextQuery(endedLease: endedLease) { newJobs.yield(.query(query)) }
    }

    private func apply(_ batch: FollowerCore.Batch) {
        counters.events.count(batch.changes.count)
        didApply(table.apply(table.explain(batch, isMissed: batch.revision <= missedThrough)))
        applied.advance(to: batch.revision)
    }

    // MARK: Effects

    private func begin(_ effect: FollowerCore.Effect) {
        switch effect {
        case .connect(let endpoint, let epoch): newJobs.yield(.connect(endpoint: endpoint, epoch: epoch))
        case .disconnect:
            endWatch()
            if let client = connection.release(currentStatus.problem ?? "connection lost") {
                newJobs.yield(.close(client))
            }
        case .forgetToken: connection.forgetToken()
        case .list(let request, let isAudit, let epoch):
            newJobs.yield(.list(request, isAudit: isAudit, epoch: epoch))
        case .watch(let request, let epoch): newJobs.yield(.watch(request, epoch: epoch))
        case .endWatch: endWatch()
        case .requestProgress: requestProgress()
        case .wake(let milliseconds): newJobs.yield(.tick(after: milliseconds))
        case .replace(let values, let revision, let restarts):
            counters.lists.count()
            core.storedList(revision: revision, restarts: restarts)
            let isMissed: Bool = exchange(&missedThrough, with: 0) > table.registry.revision
            let cause: RemovalCause = restarts ? .lost : isMissed ? .missed : .unknown
            didApply(table.replace(values, revision: revision, restarts: restarts, cause: cause))
            applied.advance(to: revision)
            contact.noteList()
        case .apply(let batches): held.add(batches, now: clock.monotonicMilliseconds())
        case .repair(let values, let revision, let deletedSince):
            counters.audits.count()
            applyHeld(waits: false)
            let outcome = table.repair(values, revision: revision, deletedSince: deletedSince)
            let wasComplete = core.lackedRoomAt == nil
            core.storedList(revision: revision)
            didApply(outcome)
            guard outcome.changed > 0, wasComplete else { return }
            counters.repairs.count(outcome.changed)
            logger.error(
                "etcd watch missed changes; repaired by a full resync",
                metadata: ["count": "\(outcome.changed)", "revision": "\(revision)"])
        case .note(let note): report(note)
        }
    }

    private func didApply(_ outcome: ClusterMirror.Outcome) {
        leases.fetch(for: outcome.newLeases)
        temporaryLeases.note(outcome.newLeases)
        if !outcome.newLeases.isEmpty { contact.noteLeases() }
        guard outcome.refused > 0 else { return }
        counters.refusedKeys.count(outcome.refused)
        if outcome.lacksRoom { core.lackRoom(now: clock.monotonicMilliseconds()) }
        // Every further write would be logged too while there is no room.
        guard !outcome.lacksRoom || !currentStatus.lacksRoom else { return }
        logger.error(
            "skipped etcd keys that exceed this node's size or capacity limits",
            metadata: ["count": "\(outcome.refused)"])
    }

    private func endWatch() {
        applyHeld(waits: false)
        watch?.cancel()
        watch = nil
    }

    private func requestProgress() {
        guard let watch else { return }
        var request = EtcdWatchRequest()
        request.progressRequest = EtcdWatchProgressRequest()
        newJobs.yield(.send(request, on: watch))
    }

    private func perform(_ job: Job) async {
        switch job {
        case .tick(let milliseconds):
            // Cancellation just ends the sleep early.
            try? await Task.sleep(for: .milliseconds(milliseconds))
            handle(.tick)
        case .query(let query):
            let timeout: Duration = .milliseconds(HeldRevisions.maxWaitMilliseconds)
            let hasOutlivedKeys: Bool = await leases.hasOutlivedKeys(query.lease, timeout: timeout)
            held.finish(query, hasOutlivedKeys: hasOutlivedKeys)
            applyHeld()
        case .close(let client): await client.close()
        case .send(let request, let stream):
            // If the send fails, the stream's reader gets the error.
            try? await stream.send(request)
        case .connect(let endpoint, let epoch): await connect(to: endpoint, epoch: epoch)
        case .list(let request, let isAudit, let epoch): await list(request, isAudit: isAudit, epoch: epoch)
        case .watch(let request, let epoch): await follow(request, epoch: epoch)
        }
    }

    private func connect(to endpoint: Int, epoch: Int) async {
        do throws(GRPCStatus) {
            try await connection.connect(to: endpoints[endpoint])
            counters.connects.count()
            if !core.hasContent {
                try await contact.awaitRecovery { status.withLock { $0.problem = StoreOutage.StartupHold.reason } }
            }
            if core.hasContent, let revision = try await contact.revisionSeenByOthers() { missedThrough = revision }
            let mirror = ClusterContact.Mirror(clusterID: core.clusterID, revision: core.position) {
                await self.handle(.missed($0, epoch: epoch))
            }
            core.requireList(at: try await contact.resume(mirror: core.hasContent ? mirror : nil))
            handle(.connected(epoch: epoch))
        } catch {
            contact.noteFailedConnection(to: endpoint, error)
            handle(.failed(error, epoch: epoch))
        }
    }

    private func list(_ request: EtcdRangeRequest, isAudit: Bool, epoch: Int) async {
        do throws(GRPCStatus) {
            let page: EtcdRangeResponse = try await connection.call(
                "/etcdserverpb.KV/Range", request, timeout: Self.pageTimeout, needsLeader: !request.serializable)
            handle(.page(page, isAudit: isAudit, epoch: epoch))
        } catch {
            handle(.listFailed(error, isAudit: isAudit, epoch: epoch))
        }
    }

    /// Reads a watch until it ends. Each message is applied before the next is read, so any backlog stays in the
    /// cluster.
    private func follow(_ create: EtcdWatchCreateRequest, epoch: Int) async {
        do throws(GRPCStatus) {
            let stream = try connection.stream("/etcdserverpb.Watch/Watch").call
            guard epoch == core.epoch else { return stream.cancel() }
            watch = stream
            var request = EtcdWatchRequest()
            request.createRequest = create
            try await stream.send(request)
            while let message = try await stream.next() {
                handle(.watched(try ClusterConnection.message(in: message), epoch: epoch))
            }
            handle(.failed(GRPCStatus(.unavailable, "the watch ended"), epoch: epoch))
        } catch {
            handle(.failed(error, epoch: epoch))
        }
    }

    // MARK: Status and logging

    private func updateStatus() {
        let isLive = core.isLive
        // Set the TTL limit before publishing the status, because readers start serving as soon as they see content.
        table.registry.deadlines.maxAnswerSeconds = core.isCurrent ? .max : staleAnswerSeconds
        let now = clock.monotonicMilliseconds()
        status.withLock { status in
            status.phase = core.phase.rawValue
            status.hasContent = core.hasContent
            status.lacksRoom = core.lackedRoomAt != nil
            status.position = core.position
            status.heldRevisions = held.count
            status.clusterID = core.clusterID
            status.endpoint = endpoints[core.endpoint].description
            if isLive { status.staleSince = nil } else if status.staleSince == nil { status.staleSince = now }
        }
    }

    private func report(_ note: FollowerCore.Note) {
        switch note {
        case .live:
            status.withLock { $0.problem = nil }
            logger.info("watching the etcd cluster", metadata: ["server": "\(endpoints[core.endpoint])"])
        case .lost(let reason, let pause):
            // Shutting down also closes the streams, which is not a loss.
            guard !Task.isCancelled else { return }
            counters.losses.count()
            contact.hold.noteFailure()
            guard status.withLock({ exchange(&$0.problem, with: reason) }) != reason else { return }
            let meanwhile = core.hasContent ? "serving cached data" : "responding with SERVFAIL"
            logger.warning(
                "cannot sync with the etcd cluster; \(meanwhile)",
                metadata: ["reason": "\(reason)", "next_try_ms": "\(pause)"])
        case .compacted(let revision):
            counters.compactions.count()
            logger.notice("etcd compacted the missed revisions; resyncing", metadata: ["revision": "\(revision)"])
        case .relisting(let reason): logger.notice("resyncing with the etcd cluster", metadata: ["reason": "\(reason)"])
        case .historyChanged(let reason):
            counters.historyChanges.count()
            logger.critical(
                "etcd cluster was restored from a backup or replaced; loading its current data",
                metadata: ["reason": "\(reason)"])
        case .staleList:
            logger.warning("etcd cluster has no quorum; data read from one member may be stale")
        case .sizeLimitExceeded: counters.overLimit.count()
        case .auditFailed(let reason):
            logger.notice("periodic resync with etcd failed", metadata: ["reason": "\(reason)"])
        }
    }
}

/// A snapshot of the follower's status.
struct FollowerStatus: Sendable {
    var phase = FollowerCore.Phase.idle.rawValue
    var hasContent = false
    var lacksRoom = false
    var position: Int64 = 0
    var heldRevisions: Int = 0
    var clusterID: UInt64 = 0
    var endpoint = ""
    /// When the mirror went out of sync, in monotonic milliseconds, or nil while it is in sync.
    var staleSince: Int64?
    var problem: String?
}
