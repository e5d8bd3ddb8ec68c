import Basics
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
    /// The most replacements that get a lease each. A grant is a write of its own, so more of them share leases.
    private static let maxGrants: Int = 1_000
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
            let renewable: [LeaseReplacement] = refused.filter { if case .stored = $0.keys { true } else { false } }
            try await running.renew(renewable.leases, with: recovery)
            guard running.lostCount > lostCount || hasRejections else { return }
        }
    }

    private func hasOutlasted(_ stored: [LeaseReplacement], idle: Int64) async throws(GRPCStatus) -> Bool {
        let limit: Int64 = (idle - StoreOutage.slackMilliseconds) / 1_000
        // A lease that the copy lacks was granted by another recovery.
        let short: [LeaseID] = stored.leases.filter {
            $0.encodedSeconds ?? limit < limit && recovery.registry.hasLease($0)
        }
        return try await recovery.sample(short).contains { $0.ttl > 0 }
    }

    /// Separates the leases that can be renewed from those that may end first. Reading each would cost as much as
    /// replacing it, so a sample decides for all leases of one length.
    private func divide(
        _ leases: [LeaseReplacement], doomedSeconds: Int64
    ) async throws(GRPCStatus) -> (alive: [LeaseReplacement], ending: [LeaseReplacement]) {
        let groups: [Int64: [LeaseReplacement]] = Dictionary(grouping: leases) { $0.lease.encodedSeconds ?? 0 }
        let samples: [LeaseID] = groups.values.flatMap { $0.leases.prefix(LeaseRecovery.sampleCount) }
        let margin = Int64(leases.count / Self.renewalsPerSecond)
        var endingLengths: Set<Int64> = Set(groups.keys.filter { $0 <= doomedSeconds })
        for wave in samples.batches(of: LeaseRecovery.concurrency) {
            for left in try await recovery.timesToLive(of: wave) where left.ttl <= margin {
                endingLengths.insert(LeaseID(left.id).encodedSeconds ?? 0)
            }
        }
        let sorted = groups.sorted { $0.key < $1.key }
        return (
            sorted.filter { !endingLengths.contains($0.key) }.flatMap(\.value),
            sorted.filter { endingLengths.contains($0.key) }.flatMap(\.value)
        )
    }

    private mutating func renew(_ leases: [LeaseReplacement]) async throws(GRPCStatus) {
        for wave in leases.batches(of: LeaseRecovery.concurrency) {
            try await running.renew(wave.leases, with: recovery)
            advance(by: wave.count)
            try await running.keepAlive(with: recovery)
        }
    }

    /// Returns the replacements that did not happen.
    private mutating func replace(_ leases: [LeaseReplacement]) async throws(GRPCStatus) -> [LeaseReplacement] {
        var refused: [LeaseReplacement] = []
        let sharing: Bool = leases.count > Self.maxGrants
        for wave in leases.batches(of: LeaseRecovery.concurrency * (sharing ? 4 : 1)) where !isSuperseded {
            let grantedAt: Int64 = recovery.clock.monotonicMilliseconds()
            let results: [([LeaseReplacement], LeaseRecovery.Replaced)] = try await recovery.concurrently(
                wave.batches(of: LeaseReplacement.maxPerTransaction)
            ) { [recovery, fence] (batch) async throws(GRPCStatus) in
                (batch, try await recovery.replace(batch, sharing: sharing, if: fence))
            }
            for (batch, result) in results {
                for (old, new) in zip(batch, result.leases) {
                    if let new { running.add(new, grantedAt: grantedAt) } else { refused.append(old) }
                }
                replacedCount += result.leases.count { $0 != nil }
                isSuperseded = isSuperseded || result.isSuperseded
                hasRejections = hasRejections || result.hasRejections
            }
            advance(by: wave.count)
            try await running.keepAlive(with: recovery)
        }
        return refused
    }

    private mutating func advance(by count: Int) {
        progress.done += count
        report(progress.done, progress.total)
    }
}

extension [LeaseReplacement] {
    /// Their current leases, each once and in random order.
    fileprivate var leases: [LeaseID] { [LeaseID](Set(map(\.lease))) }
}
