import EtcdMessages
import GRPC
import RegistryStore

/// One attempt to restart the leases of a `LeaseRecovery`. It starts from what the cluster has, so it also continues an
/// interrupted attempt of any node.
///
/// etcd revokes at most 1,000 expired leases a second, and makes the renewal of one wait for its turn. Leases that may
/// have run out are therefore replaced instead of renewed.
struct RecoveryAttempt {
    private let recovery: LeaseRecovery
    /// Holds until a node has finished the recovery.
    private let fence: EtcdCompare
    /// Whether to write back the keys that the cluster has deleted.
    private let restores: Bool
    /// Called with the number of restarted leases, and their total.
    private let report: @Sendable (Int, Int) -> Void

    private(set) var running = RunningLeases()
    private(set) var replacedCount: Int = 0
    /// Whether another node has finished the recovery.
    private(set) var isSuperseded: Bool = false
    private var progress: (done: Int, total: Int) = (0, 0)
    /// Whether the cluster has rejected a replacement in this round, as it does if the new lease has ended already.
    private var hasRejections: Bool = false

    /// Each further round restores the leases that ended during the previous one.
    static let maxRounds: Int = 3
    /// etcd subtracts this from the 128 operations of each nested transaction, which leaves room for all aliases.
    private static let leasesPerTransaction: Int = 32
    /// A low estimate, which gives the time that a lease must have left to be renewed before it ends.
    private static let renewalsPerSecond: Int = 5_000

    init(
        _ recovery: LeaseRecovery, fence: EtcdCompare, restores: Bool, report: @escaping @Sendable (Int, Int) -> Void
    ) {
        self.recovery = recovery
        self.fence = fence
        self.restores = restores
        self.report = report
    }

    /// - Parameters:
    ///   - idle: For how long nothing should have renewed a lease, or 0 if that is unknown. If a lease has outlasted
    ///     its own length, a node that does not renew the contact mark has been serving, and nothing is done.
    ///   - doomedSeconds: Leases up to this length are replaced even if they are running.
    mutating func run(afterIdle idle: Int64, doomedSeconds: Int64) async throws(GRPCStatus) {
        for round in 1...Self.maxRounds {
            let lostCount: Int = running.lostCount
            hasRejections = false
            let (stored, missing) = try await recovery.survey()
            if round == 1, try await hasOutlasted(stored, idle: idle) { return }
            let pending: [LeaseReplacement] = stored.filter { !running.contains($0.lease) }
            let restorable: [LeaseReplacement] = restores ? missing : []
            progress = (stored.count - pending.count, stored.count + restorable.count)
            advance(by: 0)
            let (alive, ending) = try await divide(pending, doomedSeconds: doomedSeconds)
            try await renew(alive)
            // Keys that the cluster still has come first, so that its other clients never miss them.
            let refused: [LeaseReplacement] = try await replace(ending + restorable)
            guard !isSuperseded else { return }
            // A cluster that is out of space grants no lease, but renews those that it has.
            try await running.renew(refused.filter { !$0.stored.isEmpty }.map(\.lease), with: recovery)
            guard running.lostCount > lostCount || hasRejections else { return }
        }
    }

    private func hasOutlasted(_ stored: [LeaseReplacement], idle: Int64) async throws(GRPCStatus) -> Bool {
        let limit: Int64 = (idle - StoreOutage.slackMilliseconds) / 1_000
        // A lease that the copy lacks was granted by another recovery.
        let short: [LeaseID] = stored.map(\.lease).filter {
            $0.encodedSeconds ?? limit < limit && recovery.registry.hasLease($0)
        }
        return try await recovery.sample(short).contains { $0.ttl > 0 }
    }

    /// Separates the leases that can be renewed from those that may end first. Reading each would cost as much as
    /// replacing it, so a sample decides for all leases of one length.
    private func divide(
        _ leases: [LeaseReplacement], doomedSeconds: Int64
    ) async throws(GRPCStatus) -> (alive: [LeaseID], ending: [LeaseReplacement]) {
        let groups: [Int64: [LeaseReplacement]] = Dictionary(grouping: leases) { $0.lease.encodedSeconds ?? 0 }
        let samples: [LeaseID] = groups.values.flatMap { $0.prefix(LeaseRecovery.sampleCount).map(\.lease) }
        let margin = Int64(leases.count / Self.renewalsPerSecond)
        var endingLengths: Set<Int64> = Set(groups.keys.filter { $0 <= doomedSeconds })
        for wave in samples.batches(of: LeaseRecovery.concurrency) {
            for left in try await recovery.timesToLive(of: wave) where left.ttl <= margin {
                endingLengths.insert(LeaseID(left.id).encodedSeconds ?? 0)
            }
        }
        let sorted = groups.sorted { $0.key < $1.key }
        return (
            sorted.filter { !endingLengths.contains($0.key) }.flatMap { $0.value.map(\.lease) },
            sorted.filter { endingLengths.contains($0.key) }.flatMap(\.value)
        )
    }

    private mutating func renew(_ leases: [LeaseID]) async throws(GRPCStatus) {
        for wave in leases.batches(of: LeaseRecovery.concurrency) {
            try await running.renew(wave, with: recovery)
            advance(by: wave.count)
            try await running.keepAlive(with: recovery)
        }
    }

    /// Returns the replacements that did not happen.
    private mutating func replace(_ leases: [LeaseReplacement]) async throws(GRPCStatus) -> [LeaseReplacement] {
        var refused: [LeaseReplacement] = []
        for wave in leases.batches(of: LeaseRecovery.concurrency) where !isSuperseded {
            let grantedAt: Int64 = recovery.clock.monotonicMilliseconds()
            let results: [Written] = try await recovery.concurrently(wave.batches(of: Self.leasesPerTransaction)) {
                [recovery, fence] (batch) async throws(GRPCStatus) in
                // A new lease that gets no keys expires.
                let grants: [Grant] = try await recovery.concurrently(batch) { (old) async throws(GRPCStatus) in
                    Grant(old: old, new: try await recovery.grant(replacing: old.lease))
                }
                return try await Self.write(grants, if: fence, with: recovery)
            }
            let grants: [Grant] = results.flatMap(\.grants)
            for grant in grants { running.add(grant.new, grantedAt: grantedAt) }
            let replaced = Set(grants.map(\.old.lease))
            refused += wave.filter { !replaced.contains($0.lease) }
            replacedCount += grants.count
            isSuperseded = results.contains(where: \.isSuperseded)
            hasRejections = hasRejections || results.contains(where: \.hasRejections)
            advance(by: wave.count)
            try await running.keepAlive(with: recovery)
        }
        return refused
    }

    private struct Grant {
        let old: LeaseReplacement
        let new: LeaseID
    }

    private struct Written {
        /// The new leases that got their keys.
        var grants: [Grant] = []
        var isSuperseded: Bool = false
        var hasRejections: Bool = false
    }

    private static func write(
        _ grants: [Grant], if fence: EtcdCompare, with recovery: LeaseRecovery
    ) async throws(GRPCStatus) -> Written {
        guard !grants.isEmpty else { return Written() }
        var request = EtcdTxnRequest()
        request.compare = [fence]
        request.success = grants.map { $0.old.operation(as: $0.new, of: recovery) }
        if let response = try await recovery.transact(request) {
            let written: [Grant] = zip(grants, response.responses).compactMap { $1.responseTxn.succeeded ? $0 : nil }
            return Written(grants: written, isSuperseded: !response.succeeded)
        }
        guard grants.count > 1 else { return Written(hasRejections: true) }
        // The values may be too large for one request.
        var all = Written()
        for half in grants.batches(of: (grants.count + 1) / 2) {
            let part: Written = try await write(half, if: fence, with: recovery)
            all.grants += part.grants
            all.isSuperseded = all.isSuperseded || part.isSuperseded
            all.hasRejections = all.hasRejections || part.hasRejections
        }
        return all
    }

    private mutating func advance(by count: Int) {
        progress.done += count
        report(progress.done, progress.total)
    }
}
