import GRPC
import Metrics
import RegistryStore

/// Passes heartbeats on to the cluster.
struct LeaseRenewer: Sendable {
    let registry: Registry
    let applied: AppliedRevision
    let keepAlives: KeepAlivePool
    let temporaryLeases: TemporaryLeases
    let counters: StoreCounters
    let clock: RegistryClock
    let deadline: Duration

    private static let maxMoves: Int = 3

    /// Restarts an entry's lease, if it has one.
    func renew(_ entry: Entry) async throws(RegistryError) {
        var entry: Entry = entry
        for _ in 0..<Self.maxMoves {
            guard let outcome = try await moveOffTemporaryLease(entry) else { break }
            if outcome.hasMoved { return }
            guard let current = registry.current(entry) else { throw .notFound(key: entry.key) }
            entry = current
        }
        guard let lease = entry.lease else { return }
        guard try await renew(lease) != nil else { throw .notFound(key: entry.key) }
    }

    /// Renews a lease and returns its new TTL in seconds, or nil if it no longer exists.
    func renew(_ lease: LeaseID) async throws(RegistryError) -> Int64? {
        counters.renewals.count()
        let askedAt: Int64 = clock.monotonicMilliseconds()
        let seconds: Int64
        do throws(GRPCStatus) {
            seconds = try await keepAlives.renew(lease, until: askedAt + deadline.milliseconds)
        } catch {
            throw RegistryError(error)
        }
        guard seconds > 0 else { return nil }
        registry.setMirroredLease(lease, seconds: seconds, of: seconds, age: clock.monotonicMilliseconds() - askedAt)
        return seconds
    }

    /// Waits until the mirror shows the outcome. Returns nil if the entry has no temporary lease, or the cluster
    /// refuses the move, as it does when it is out of space.
    func moveOffTemporaryLease(_ entry: Entry) async throws(RegistryError) -> TemporaryLeases.Outcome? {
        guard let lease = entry.lease, temporaryLeases.contains(lease) else { return nil }
        let outcome: TemporaryLeases.Outcome
        do throws(GRPCStatus) {
            outcome = try await temporaryLeases.move(entry)
        } catch {
            throw RegistryError(error)
        }
        guard outcome.revision > 0 else { return nil }
        let until: Int64 = clock.monotonicMilliseconds() + ClusterWriter.catchUpMilliseconds
        _ = await applied.wait(for: outcome.revision, until: until)
        return outcome
    }
}
