import Basics
import GRPC
import RegistryStore

/// The leases that a recovery has restarted. It keeps them alive, because clients cannot do so until it ends.
struct RunningLeases: Sendable {
    /// The monotonic time of each one's last renewal.
    private var times: [LeaseID: Int64] = [:]
    private var checkedAt: Int64 = 0
    /// How many leases a renewal has found ended.
    private(set) var lostCount: Int = 0

    private static let checkMilliseconds: Int64 = 500

    func contains(_ lease: LeaseID) -> Bool { times[lease] != nil }

    mutating func add(_ lease: LeaseID, grantedAt time: Int64) { times[lease] = time }

    mutating func renew(_ leases: [LeaseID], with recovery: LeaseRecovery) async throws(GRPCStatus) {
        for wave in leases.batches(of: LeaseRecovery.concurrency) {
            let sentAt: Int64 = recovery.clock.monotonicMilliseconds()
            for (lease, seconds) in try await recovery.renew(wave) {
                times[lease] = seconds > 0 ? sentAt : nil
                if seconds <= 0 { lostCount += 1 }
            }
        }
    }

    /// Renews the leases that have used half of their length.
    mutating func keepAlive(with recovery: LeaseRecovery) async throws(GRPCStatus) {
        // Each pass visits every lease.
        guard recovery.clock.monotonicMilliseconds() - checkedAt >= Self.checkMilliseconds else { return }
        try await renew(usedPercent: 50, with: recovery)
        checkedAt = recovery.clock.monotonicMilliseconds()
    }

    /// Renews the leases that have used this much of their length, oldest first.
    mutating func renew(usedPercent: Int64, with recovery: LeaseRecovery) async throws(GRPCStatus) {
        let now: Int64 = recovery.clock.monotonicMilliseconds()
        let due = times.filter { lease, time in now - time >= (lease.encodedSeconds ?? 0) * 10 * usedPercent }
        try await renew(due.sorted { $0.value < $1.value }.map(\.key), with: recovery)
    }
}
