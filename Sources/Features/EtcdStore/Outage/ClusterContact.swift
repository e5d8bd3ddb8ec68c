import Basics
import EtcdMessages
import FoundationEssentials
import GRPC
import Logging
import Metrics
import RegistryStore
import Synchronization

/// Polls the cluster, and recovers the leases before this node uses it after an outage.
///
/// The contact mark of `StoreOutage` is a lease that all nodes with the same prefix renew, which adds no revisions.
/// A new leader restarts it together with all other leases.
final class ClusterContact: Sendable {
    private struct State {
        /// Whether the mirror still has the leases from before a recovery.
        var awaitsList = false
        /// Whether the mirror has had a lease. Without one, the mark is not created.
        var hasLeases = false
        /// Whether the cluster had the mark when this node last read it.
        var hasMark: Bool = false
        /// Whether the mirror has been loaded. Until then the node accepts no heartbeat, and leaves the mark alone.
        var hasListed = false
        var isStopping: Bool = false
    }

    private static let holdPollInterval: Duration = .milliseconds(200)

    let hold: StoreOutage.StartupHold
    private let recovery: LeaseRecovery
    private let counters: StoreCounters
    private let logger: Logger
    private let mark: LeaseID
    /// If false, there is no mark and no parting copy, so nothing is recovered.
    private let recoversLeases: Bool
    private let state = Mutex(State())
    private var connection: ClusterConnection { recovery.connection }
    private var partingCopy: PartingCopy { PartingCopy(recovery: recovery, mark: mark) }
    private var now: Int64 { recovery.clock.monotonicMilliseconds() }

    init(
        recovery: LeaseRecovery, hold: StoreOutage.StartupHold, configuration: EtcdStoreConfiguration,
        counters: StoreCounters, logger: Logger
    ) {
        self.recovery = recovery
        self.hold = hold
        self.counters = counters
        self.logger = logger
        recoversLeases = configuration.recoversLeases
        mark = LeaseID(Int64(FNV1a(Array("regdns contact ".utf8) + configuration.prefix).value >> 1) | 1)
    }

    /// Whether the cluster may have ended leases that `resume` has yet to restore.
    var isOverdue: Bool { awayMilliseconds ?? 0 >= connection.contactTime.limitMilliseconds }

    private var awayMilliseconds: Int64? { connection.contactTime.awayMilliseconds }

    /// Throws while a heartbeat would find its lease missing, or a recovery could undo a delete.
    func checkWritable() throws(RegistryError) {
        guard isOverdue || state.withLock({ $0.awaitsList }), connection.isConnected else { return }
        throw .unavailable(reason: "this node has lost contact with the etcd cluster", retryAfterSeconds: 1)
    }

    func noteLeases() { state.withLock { $0.hasLeases = recoversLeases } }

    /// Creates the mark if there is none. Call it before granting a lease, because an outage may begin before the poll.
    func requireMark() async throws(RegistryError) {
        guard recoversLeases, !state.withLock({ $0.hasMark }) else { return }
        do throws(GRPCStatus) {
            try await grantMark(timeout: recovery.deadline)
        } catch {
            // Another node may have been faster. Any other refusal also applies to the caller's grant.
            if error.meansNoResponse { throw RegistryError(error) }
        }
        state.withLock { $0.hasMark = true }
    }

    func noteList() {
        state.withLock { state in
            state.awaitsList = false
            state.hasListed = true
        }
    }

    /// Renews the mark until the task is cancelled. Once contact is overdue, only `resume` makes it again.
    func run() async {
        while (try? await Task.sleep(for: .milliseconds(StoreOutage.pollMilliseconds))) != nil {
            guard !isOverdue else { continue }
            do throws(GRPCStatus) {
                let idle = try await idleMilliseconds()
                guard !isOverdue else { continue }
                // An error that means "no such lease" is a response too.
                connection.contactTime.noteResponse()
                let copyRevision: Int64? = partingCopy.mirroredRevision
                guard recoversLeases, state.withLock({ $0.hasListed && !$0.isStopping }) else { continue }
                try await renewMark(idle: idle)
                if let copyRevision { try await partingCopy.discard(revision: copyRevision) }
            } catch {
                // The follower reconnects once contact is overdue.
            }
        }
    }

    /// Stores the parting copy, unless leases may have ended in an outage that this node has not recovered from.
    func leaveCopy() async {
        state.withLock { $0.isStopping = true }
        guard !isOverdue, state.withLock({ $0.hasLeases && !$0.awaitsList }) else { return }
        do throws(GRPCStatus) {
            try await renewMark(idle: try await idleMilliseconds())
            try await partingCopy.leave()
        } catch {
            logger.notice("cannot save the leases for the next start", metadata: ["reason": "\(error)"])
        }
    }

    /// Waits while a node that has a copy may restore the leases, if this one started during an outage.
    func awaitRecovery(onWait: @Sendable () -> Void) async throws(GRPCStatus) {
        guard hold.hasSeenOutage else { return }
        var request = EtcdRangeRequest()
        request.key = Data(recovery.keys.range.requestKey)
        request.rangeEnd = Data(recovery.keys.range.requestEnd)
        request.countOnly = true
        var keyCount = Int64.max
        var seesProgress = false
        do throws(GRPCStatus) {
            while hold.mustWait(idle: try await idleMilliseconds(), seesProgress: seesProgress) {
                onWait()
                guard (try? await Task.sleep(for: Self.holdPollInterval)) != nil else { return }
                let response: EtcdRangeResponse = try await connection.call(
                    "/etcdserverpb.KV/Range", request, timeout: recovery.deadline)
                seesProgress = response.count > keyCount
                keyCount = response.count
            }
        } catch  where error.message.contains("no leader") {
            // Nothing expires without a leader, and the next one restarts all leases.
        }
    }

    /// Makes contact on a new connection, and returns whether keys were restored. The follower must then list them,
    /// because the watch would delete them first.
    ///
    /// - Parameter mirror: The cluster and the revision that the mirror shows, or nil if it is empty.
    func resume(mirror: (clusterID: UInt64, revision: Int64)?) async throws(GRPCStatus) -> Bool {
        var needsList = false
        do throws(GRPCStatus) {
            if let mirror {
                if isOverdue {
                    needsList = try await recover(mirror, with: recovery) {
                        StoreOutage.recovery(idle: $0, away: awayMilliseconds)
                    }
                }
            } else {
                try await recoverAfterStart()
            }
        } catch  where mirror == nil && error.message.contains("no leader") {
            // The next leader restarts all leases, and the node serves one member's state until then.
        } catch  where !error.meansNoResponse {
            logger.warning("cannot restore the leases after an outage", metadata: ["reason": "\(error)"])
        }
        defer { connection.contactTime.resume() }
        return state.withLock { state in
            state.awaitsList = state.awaitsList || needsList
            return state.awaitsList
        }
    }

    /// Returns the cluster's revision if this node has been cut off while another one has contact. Call it before
    /// `resume`.
    func revisionSeenByOthers() async throws(GRPCStatus) -> Int64? {
        guard isOverdue, try await idleMilliseconds() ?? .max < StoreOutage.minMilliseconds else { return nil }
        return try await readFence().1.revision
    }

    /// Recovers from the parting copy if all nodes were stopped, or else extends the leases that are left.
    private func recoverAfterStart() async throws(GRPCStatus) {
        guard let idle = try await idleMilliseconds() else { return }
        let header: EtcdResponseHeader = try await readFence().1
        if let copy = try await partingCopy.claim(afterIdle: idle) {
            _ = try await recover((header.clusterID, copy.revision), with: copy.recovery) { _ in .restore }
        } else if StoreOutage.recovery(idle: idle, away: nil) == .extend {
            let current: LeaseRecovery = try await partingCopy.load(revision: header.revision)
            _ = try await recover((header.clusterID, header.revision), with: current) { _ in .extend }
        }
    }

    /// - Parameter decide: Returns what to do, given the age of the mark.
    private func recover(
        _ mirror: (clusterID: UInt64, revision: Int64), with recovery: LeaseRecovery,
        decide: (Int64) -> StoreOutage.Recovery
    ) async throws(GRPCStatus) -> Bool {
        // The node that finishes a recovery writes the fence and then renews the mark, so read them the other way.
        guard let idle = try await idleMilliseconds() else { return false }
        let (fence, header) = try await readFence()
        guard header.clusterID == mirror.clusterID, header.revision >= mirror.revision else { return false }
        guard fence?.modRevision ?? 0 <= mirror.revision else { return true }
        let kind: StoreOutage.Recovery = decide(idle)
        guard kind != .none else { return false }
        let leases = try await recovery.extend(afterIdle: idle)
        var count: Int?
        if kind == .restore, !leases.ended.isEmpty, let fence {
            count = try await recovery.restore(leases, unless: fence)
            var put = EtcdPutRequest()
            put.key = Data(fence.key)
            put.lease = mark.rawValue
            let _: EtcdPutResponse = try await connection.call("/etcdserverpb.KV/Put", put, timeout: recovery.deadline)
        }
        // A retry finds the fence, and lists too.
        try await renewMark(idle: idle)
        counters.restoredLeases.count(count ?? 0)
        logger.notice(
            "restarted the leases after an outage of the store",
            metadata: ["duration_ms": "\(idle)", "count": "\(count ?? 0)"])
        return count != nil
    }

    private func readFence() async throws(GRPCStatus) -> (LeaseRecovery.Fence?, EtcdResponseHeader) {
        let key: [UInt8]? = recovery.keys.remote(LeaseRecovery.Fence.namespace, LeaseRecovery.Fence.name)
        let response: EtcdRangeResponse = try await recovery.read(key ?? recovery.keys.range.requestKey)
        let revision: Int64 = response.kvs.first?.modRevision ?? 0
        return (key.map { LeaseRecovery.Fence(key: $0, modRevision: revision) }, response.header)
    }

    /// Returns the age of the mark to within half a second, or nil if there is none.
    private func idleMilliseconds() async throws(GRPCStatus) -> Int64? {
        do throws(GRPCStatus) {
            let response: EtcdLeaseTimeToLiveResponse = try await recovery.timeToLive(of: mark)
            state.withLock { $0.hasMark = response.ttl >= 0 }
            let seconds: Int64 = StoreOutage.markMilliseconds / 1_000
            // A new leader adds its election timeout to the lease.
            return response.ttl >= 0 ? max(0, seconds - response.ttl) * 1_000 - 500 : nil
        } catch  where !error.meansNoResponse {
            return nil
        }
    }

    private func renewMark(idle: Int64?) async throws(GRPCStatus) {
        if let idle {
            guard idle >= StoreOutage.pollMilliseconds else { return }
            _ = try await recovery.keepAlives.renew(mark, until: now + StoreOutage.pollMilliseconds)
        } else if state.withLock({ $0.hasLeases }) {
            try await grantMark(timeout: .milliseconds(StoreOutage.pollMilliseconds))
        }
    }

    private func grantMark(timeout: Duration) async throws(GRPCStatus) {
        var request = EtcdLeaseGrantRequest()
        request.id = mark.rawValue
        request.ttl = StoreOutage.markMilliseconds / 1_000
        let _: EtcdLeaseGrantResponse = try await connection.call(
            "/etcdserverpb.Lease/LeaseGrant", request, timeout: timeout)
    }
}
