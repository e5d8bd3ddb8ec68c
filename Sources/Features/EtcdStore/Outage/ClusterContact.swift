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
    /// What the mirror shows.
    struct Mirror: Sendable {
        let clusterID: UInt64
        let revision: Int64
        /// Applies events that follow `revision`.
        let apply: @Sendable ([EtcdEvent]) async -> Void
    }

    private struct State {
        /// The revision of a recovery, while the mirror still has the leases from before it. 0 if it is unknown.
        var listRevision: Int64?
        /// What `resume` is doing or waiting for.
        var reason: String?
        /// How many leases it has restarted.
        var progress: (done: Int, total: Int)?
        /// The Raft terms at the last reading of the mark, and at the last one before an outage.
        var latestTerm: UInt64 = 0
        var contactTerm: UInt64 = 0
        /// Whether a renewal of the mark may be waiting in a stalled cluster, where it would hide the outage.
        var hasUnconfirmedRenewal: Bool = false
        /// Whether a member has accepted a connection and not responded since the last contact, as a paused one does.
        var hasSeenPause: Bool = false
        /// The members that have refused a connection since the last contact. One that is starting looks paused too.
        var stoppedMembers: Set<Int> = []
        /// Whether the mirror has had a lease. Without one, the mark is not created.
        var hasLeases = false
        /// Whether the cluster had the mark when this node last read it.
        var hasMark: Bool = false
        /// Whether the mirror has been loaded. Until then the node accepts no heartbeat, and leaves the mark alone.
        var hasListed = false
        var isStopping: Bool = false
    }

    private static let holdPollInterval: Duration = .milliseconds(200)
    private static let claimInterval: Duration = .seconds(1)

    let hold: StoreOutage.StartupHold
    private let recovery: LeaseRecovery
    private let counters: StoreCounters
    private let logger: Logger
    private let mark: LeaseID
    /// If false, there is no mark and no parting copy, so nothing is recovered.
    private let recoversLeases: Bool
    private let records: RecoveryRecords?
    private let state = Mutex(State())
    /// The leases of the latest recovery, for `run` to hand over to the clients.
    private let restartedLeases: AsyncStream<RunningLeases>
    private let newRestartedLeases: AsyncStream<RunningLeases>.Continuation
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
        records = RecoveryRecords(recovery: recovery, mark: mark)
        (restartedLeases, newRestartedLeases) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Whether the cluster may have ended leases that `resume` has yet to restore.
    var isOverdue: Bool { awayMilliseconds ?? 0 >= connection.contactTime.limitMilliseconds }

    private var awayMilliseconds: Int64? { connection.contactTime.awayMilliseconds }

    /// Describes the recovery that writes are waiting for, with its progress, if there is one.
    var activity: String? {
        guard let reason else { return nil }
        return state.withLock { $0.progress }.map { "\(reason) (\($0.done) of \($0.total) done)" } ?? reason
    }

    /// The error for a request that this node cannot serve because it is out of sync. It omits the progress, because
    /// callers log each distinct error.
    var unavailable: RegistryError {
        .unavailable(reason: reason ?? "this node has lost contact with the etcd cluster", retryAfterSeconds: 1)
    }

    private var reason: String? {
        let (reason, awaitsList) = state.withLock { ($0.reason, $0.listRevision != nil) }
        return reason ?? (awaitsList && connection.isConnected ? "loading the leases restored after an outage" : nil)
    }

    /// Throws while a heartbeat would find its lease missing, or a recovery could undo a delete.
    func checkWritable() throws(RegistryError) {
        if isOverdue || state.withLock({ $0.listRevision != nil }), connection.isConnected { throw unavailable }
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

    func noteFailedConnection(to member: Int, _ status: GRPCStatus) {
        state.withLock { state in
            if status.message.contains("connection refused") { state.stoppedMembers.insert(member) }
            if status.message.contains("handshake timed out"), !state.stoppedMembers.contains(member) {
                state.hasSeenPause = true
            }
        }
    }

    func noteList() {
        state.withLock { state in
            state.listRevision = nil
            state.hasListed = true
        }
    }

    /// Runs until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.poll() }
            // After a failure, the leases still have about half of their length.
            for await leases in restartedLeases { try? await handOver(leases) }
        }
    }

    /// Renews the mark regularly. Once contact is overdue, only `resume` makes it again.
    private func poll() async {
        while (try? await Task.sleep(for: .milliseconds(StoreOutage.pollMilliseconds))) != nil {
            guard !isOverdue else { continue }
            do throws(GRPCStatus) {
                let idle = try await idleMilliseconds()
                guard !isOverdue else { continue }
                // An error that means "no such lease" is a response too.
                connection.contactTime.noteResponse()
                state.withLock { state in
                    state.contactTerm = state.latestTerm
                    state.hasUnconfirmedRenewal = false
                }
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
        guard !isOverdue, state.withLock({ $0.hasLeases && $0.listRevision == nil }) else { return }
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

    /// Makes contact on a new connection.
    ///
    /// - Parameter mirror: Nil if the mirror is empty.
    /// - Returns: The revision at which the follower must list the keys, because the watch would delete restored ones
    ///   first. It is 0 for the latest, and nil if the watch can resume.
    func resume(mirror: Mirror?) async throws(GRPCStatus) -> Int64? {
        defer { state.withLock { ($0.reason, $0.progress) = (nil, nil) } }
        var running: RunningLeases?
        do throws(GRPCStatus) {
            if let mirror {
                if isOverdue { running = try await recover(mirror, with: recovery, startingWith: nil) }
            } else {
                running = try await recoverAfterStart()
            }
        } catch  where mirror == nil && error.message.contains("no leader") {
            // The next leader restarts all leases, and the node serves one member's state until then.
        } catch  where !error.isTransient {
            logger.warning("cannot restore the leases after an outage", metadata: ["reason": "\(error)"])
        }
        connection.contactTime.resume()
        if let running { newRestartedLeases.yield(running) }
        return state.withLock { state in
            state.contactTerm = state.latestTerm
            state.hasUnconfirmedRenewal = false
            state.hasSeenPause = false
            state.stoppedMembers = []
            return state.listRevision
        }
    }

    /// Returns the cluster's revision if this node has been cut off while another one has contact. Call it before
    /// `resume`.
    func revisionSeenByOthers() async throws(GRPCStatus) -> Int64? {
        guard isOverdue, try await idleMilliseconds() ?? .max < StoreOutage.minMilliseconds else { return nil }
        return try await records?.read().header.revision
    }

    // MARK: Recovery

    /// Recovers from the parting copy if all nodes were stopped, or else extends the leases that are left.
    private func recoverAfterStart() async throws(GRPCStatus) -> RunningLeases? {
        guard let idle = try await idleMilliseconds(), let header = try await records?.read().header else { return nil }
        if let copy = try await partingCopy.claim(afterIdle: idle) {
            let mirror = Mirror(clusterID: header.clusterID, revision: copy.revision) { _ in }
            return try await recover(mirror, with: copy.recovery, startingWith: .restore)
        }
        guard StoreOutage.recovery(idle: idle, away: nil) == .extend else { return nil }
        let mirror = Mirror(clusterID: header.clusterID, revision: header.revision) { _ in }
        return try await recover(mirror, with: partingCopy.load(revision: header.revision), startingWith: .extend)
    }

    /// Waits until another node serves, or restarts the leases and returns them.
    ///
    /// - Parameter startKind: What a node that has just started owes the clients.
    private func recover(
        _ mirror: Mirror, with recovery: LeaseRecovery, startingWith startKind: StoreOutage.Recovery?
    ) async throws(GRPCStatus) -> RunningLeases? {
        guard let records else { return nil }
        var gate = RecoveryGate(isStarting: startKind != nil)
        var firstIdle: Int64?
        // Nil until this node has the claim.
        var followsAttempt: Bool?
        while true {
            guard let (reading, seen) = try await read(records), seen.header.clusterID == mirror.clusterID,
                seen.header.revision >= mirror.revision
            else { return nil }
            guard seen.fenceRevision <= mirror.revision else {
                await catchUp(mirror)
                state.withLock { $0.listRevision = seen.fenceRevision }
                guard try await isUnattended(after: reading) else {
                    // The node that has renewed the mark meanwhile may have written a later fence first.
                    let latest: Int64 = try await records.read().fenceRevision
                    state.withLock { $0.listRevision = max(latest, seen.fenceRevision) }
                    return nil
                }
                // Another outage began before this node had listed the result of that recovery.
                let copy: LeaseRecovery = try await partingCopy.load(revision: seen.fenceRevision)
                let base = Mirror(clusterID: mirror.clusterID, revision: seen.fenceRevision) { _ in }
                return try await recover(base, with: copy, startingWith: startKind)
            }
            let known: State = state.withLock { $0 }
            let hasNewLeader: Bool = startKind == nil && seen.header.raftTerm != known.contactTerm
            // A paused leader goes on to revoke the leases that ran out meanwhile, even after its successor has
            // restarted them (before etcd 3.4.31 and 3.5.13). Clients renew a lease by about half of its length.
            let doomedSeconds: Int64 = hasNewLeader && known.hasSeenPause ? (awayMilliseconds ?? 0) * 2 / 1_000 : 0
            if firstIdle == nil, hasNewLeader, reading.idle < StoreOutage.minMilliseconds, !seen.isClaimed,
                try await hasLostNothing(mirror, of: recovery, seen, doomedSeconds: doomedSeconds)
            {
                return nil
            }
            let idle: Int64 = firstIdle ?? reading.idle
            firstIdle = idle
            // The mark may then be younger than the outage. In doubt, the clients get another lease.
            let doubtsMark: Bool = hasNewLeader || known.hasUnconfirmedRenewal
            let kind = startKind ?? StoreOutage.recovery(idle: reading.idle, away: awayMilliseconds)
            let restores: Bool = doubtsMark || kind == .restore
            switch gate.step(after: reading, canRestore: restores) {
            case .resume:
                if seen.claimRevision > 0 { try await records.discardClaim(in: seen) }
                return nil
            case .awaitRecovery: try await wait(StoreOutage.StartupHold.reason)
            case .awaitOthers: try await wait("checking whether the leases need a recovery after an outage")
            case .recover:
                guard let followsAttempt else {
                    // Read again with the claim, because another node may have finished meanwhile.
                    if try await records.claim(after: seen) { followsAttempt = seen.isClaimed }
                    continue
                }
                let outage = Outage(
                    idle: reading.idle, unrenewedMilliseconds: doubtsMark || followsAttempt ? 0 : idle,
                    doomedSeconds: doomedSeconds, restores: restores, followsAttempt: followsAttempt)
                return try await restart(after: outage, mirror, with: recovery, records, seen)
            }
        }
    }

    /// Returns whether a new leader, which restarts all leases, has left nothing to recover.
    private func hasLostNothing(
        _ mirror: Mirror, of recovery: LeaseRecovery, _ seen: RecoveryRecords.Snapshot, doomedSeconds: Int64
    ) async throws(GRPCStatus) -> Bool {
        if doomedSeconds > 0, recovery.heartbeatLeases().contains(where: { $0.encodedSeconds ?? 0 <= doomedSeconds }) {
            return false
        }
        guard seen.header.revision > mirror.revision else { return true }
        await catchUp(mirror)
        return try await recovery.survey().missing.isEmpty
    }

    /// Returns whether the mark stays old for longer than the node that wrote a fence needs to renew it.
    private func isUnattended(after reading: RecoveryGate.Reading) async throws(GRPCStatus) -> Bool {
        var idle: Int64? = reading.idle
        while idle ?? 0 >= StoreOutage.minMilliseconds {
            if now - reading.receivedAt >= StoreOutage.pollMilliseconds { return true }
            try await wait(StoreOutage.StartupHold.reason)
            idle = try await idleMilliseconds()
        }
        return false
    }

    private struct Outage {
        /// The age of the mark.
        let idle: Int64
        /// For how long no lease should have been renewed, or 0 if that is unknown.
        let unrenewedMilliseconds: Int64
        /// Leases up to this length may be revoked although they are running.
        let doomedSeconds: Int64
        let restores: Bool
        /// Whether an interrupted recovery may have written keys.
        let followsAttempt: Bool
    }

    private func restart(
        after outage: Outage, _ mirror: Mirror, with recovery: LeaseRecovery, _ records: RecoveryRecords,
        _ seen: RecoveryRecords.Snapshot
    ) async throws(GRPCStatus) -> RunningLeases {
        announce(StoreOutage.recoveryReason)
        let claiming = Task { await self.keepClaim(records) }
        defer { claiming.cancel() }
        await catchUp(mirror)
        let fence: EtcdCompare = WritePlan.compare(records.fenceKey, seen.fenceRevision)
        var attempt = RecoveryAttempt(recovery, fence: fence, restores: outage.restores) { done, total in
            self.state.withLock { $0.progress = (done, total) }
        }
        defer { counters.restoredLeases.count(attempt.replacedCount) }
        try await attempt.run(afterIdle: outage.unrenewedMilliseconds, doomedSeconds: outage.doomedSeconds)
        var needsFence: Bool = attempt.replacedCount > 0 || attempt.isSuperseded || outage.followsAttempt
        if !needsFence {
            // A node that finds neither a claim nor a fence must find the mark renewed.
            try await renewMark(timeout: recovery.deadline)
            let isReleased: Bool = try await records.releaseClaim()
            let fenceRevision: Int64 = try await records.read().fenceRevision
            needsFence = !isReleased || fenceRevision != seen.fenceRevision
        }
        if needsFence {
            let revision: Int64? = try await records.writeFence(after: seen)
            state.withLock { $0.listRevision = revision ?? 0 }
            // A retry finds the fence, and lists too.
            try await renewMark(timeout: recovery.deadline)
        }
        logger.notice(
            "restarted the leases after an outage of the store",
            metadata: ["duration_ms": "\(max(0, outage.idle))", "count": "\(attempt.replacedCount)"])
        return attempt.running
    }

    /// Refreshes the claim and logs the progress, until the task is cancelled.
    private func keepClaim(_ records: RecoveryRecords) async {
        while (try? await Task.sleep(for: Self.claimInterval)) != nil {
            logActivity()
            // The recovery's own calls fail too.
            try? await records.refreshClaim()
        }
    }

    /// Keeps restarted leases alive until this node accepts heartbeats, and then renews them once more.
    private func handOver(_ leases: RunningLeases) async throws(GRPCStatus) {
        var leases: RunningLeases = leases
        while !isOverdue, state.withLock({ $0.listRevision != nil }) {
            try await leases.keepAlive(with: recovery)
            guard (try? await Task.sleep(for: Self.holdPollInterval)) != nil else { return }
        }
        if !isOverdue { try await leases.renew(usedPercent: 10, with: recovery) }
    }

    private func announce(_ reason: String) {
        if state.withLock({ exchange(&$0.reason, with: reason) }) != reason { logActivity() }
    }

    private func logActivity() {
        if let activity { logger.notice("writes wait for a recovery", metadata: ["reason": "\(activity)"]) }
    }

    private func wait(_ reason: String) async throws(GRPCStatus) {
        announce(reason)
        guard (try? await Task.sleep(for: Self.holdPollInterval)) != nil else {
            throw GRPCStatus(.cancelled, "stopping")
        }
    }

    /// Applies the last writes before the outage, which other nodes may have acknowledged before this one saw them.
    private func catchUp(_ mirror: Mirror) async {
        guard awayMilliseconds != nil, let records else { return }
        await mirror.apply(await recovery.missedWrites(after: mirror.revision, before: records.fenceKey))
    }

    /// Returns nil if there is no mark.
    private func read(
        _ records: RecoveryRecords
    ) async throws(GRPCStatus) -> (RecoveryGate.Reading, RecoveryRecords.Snapshot)? {
        let sentAt: Int64 = now
        // The node that finishes a recovery writes the fence and then renews the mark, so read them the other way.
        guard let idle = try await idleMilliseconds() else { return nil }
        let (term, receivedAt): (UInt64, Int64) = (state.withLock { $0.latestTerm }, now)
        let seen: RecoveryRecords.Snapshot = try await records.read()
        let reading = RecoveryGate.Reading(
            idle: idle, terms: (term, seen.header.raftTerm), sentAt: sentAt, receivedAt: receivedAt,
            claimRevision: seen.isClaimed && !seen.isOwnClaim ? seen.claimRevision : nil)
        return (reading, seen)
    }

    // MARK: The mark

    /// Returns the age of the mark to within half a second, or nil if there is none. It is negative just after an
    /// election, because a new leader adds its election timeout to the lease.
    private func idleMilliseconds() async throws(GRPCStatus) -> Int64? {
        do throws(GRPCStatus) {
            let response: EtcdLeaseTimeToLiveResponse = try await recovery.timeToLive(of: mark)
            state.withLock { state in
                state.hasMark = response.ttl >= 0
                state.latestTerm = response.header.raftTerm
            }
            let seconds: Int64 = StoreOutage.markMilliseconds / 1_000
            return response.ttl >= 0 ? max(-seconds, seconds - response.ttl) * 1_000 - 500 : nil
        } catch  where !error.meansNoResponse {
            return nil
        }
    }

    private func renewMark(idle: Int64?) async throws(GRPCStatus) {
        let timeout: Duration = .milliseconds(StoreOutage.pollMilliseconds)
        if let idle {
            if idle >= StoreOutage.pollMilliseconds { try await renewMark(timeout: timeout) }
        } else if state.withLock({ $0.hasLeases }) {
            try await grantMark(timeout: timeout)
        }
    }

    private func renewMark(timeout: Duration) async throws(GRPCStatus) {
        state.withLock { $0.hasUnconfirmedRenewal = true }
        _ = try await recovery.keepAlives.renew(mark, until: now + timeout.milliseconds)
        state.withLock { $0.hasUnconfirmedRenewal = false }
    }

    private func grantMark(timeout: Duration) async throws(GRPCStatus) {
        var request = EtcdLeaseGrantRequest()
        request.id = mark.rawValue
        request.ttl = StoreOutage.markMilliseconds / 1_000
        let _: EtcdLeaseGrantResponse = try await connection.call(
            "/etcdserverpb.Lease/LeaseGrant", request, timeout: timeout)
    }
}
