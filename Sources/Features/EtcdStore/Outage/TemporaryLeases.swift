import Basics
import DequeModule
import GRPC
import RegistryStore
import Synchronization

/// Gives instances and TTL checks leases of their own again, after a large recovery has put several on each.
///
/// A heartbeat does not renew such a *temporary* lease, but moves its sender to a new one. Those that send none
/// therefore expire on time. Every node finds the temporary leases in its mirror, so any node can stop at any time.
final class TemporaryLeases: Sendable {
    struct Outcome: Sendable {
        let hasMoved: Bool
        /// The cluster's revision afterwards, or 0 if it has refused the move.
        let revision: Int64
    }

    private struct Request {
        let entry: Entry
        let promise: Promise<Result<Outcome, GRPCStatus>>
    }

    private struct State {
        /// Each temporary lease, with the monotonic time from which it must have been renewed.
        var leases: [LeaseID: Int64] = [:]
        var requests = Deque<Request>()
        var isOver: Bool = false
    }

    private let recovery: LeaseRecovery
    private let state = Mutex(State())
    private let signals: AsyncStream<Void>
    private let newSignals: AsyncStream<Void>.Continuation
    private var registry: Registry { recovery.registry }

    /// How many of the heartbeats that are handled together get leases of their own. The others share new temporary
    /// ones, so that they do not wait for a cluster that grants leases slowly.
    private static let grantsPerRound: Int = 16

    init(recovery: LeaseRecovery) {
        self.recovery = recovery
        (signals, newSignals) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    var count: Int { state.withLock { $0.leases.count } }

    func contains(_ lease: LeaseID) -> Bool { state.withLock { $0.leases[lease] != nil } }

    /// Finds the temporary ones among the leases that the mirror has gained.
    func note(_ newLeases: [LeaseID]) {
        let now: Int64 = recovery.clock.monotonicMilliseconds()
        for lease in newLeases {
            guard let seconds = lease.encodedSeconds, recovery.holders(of: lease)?.count ?? 0 > 1 else { continue }
            state.withLock { $0.leases[lease] = now + seconds * 1_000 + StoreOutage.reconnectMilliseconds }
        }
    }

    /// Moves an entry to a new lease, unless it has changed.
    func move(_ entry: Entry) async throws(GRPCStatus) -> Outcome {
        let request = Request(entry: entry, promise: Promise())
        try state.withLock { state throws(GRPCStatus) in
            guard !state.isOver else { throw GRPCStatus(.unavailable, "stopping") }
            guard state.requests.count < KeepAliveConnection.maxWaiters else {
                throw GRPCStatus(.resourceExhausted, "too many pending lease renewals (limit \(state.requests.count))")
            }
            state.requests.append(request)
        }
        newSignals.yield()
        return try await request.promise.wait().get()
    }

    /// Runs until the task is cancelled.
    ///
    /// - Parameter isInSync: Whether the mirror is current.
    func run(isInSync: @escaping @Sendable () -> Bool) async {
        await withDiscardingTaskGroup { group in
            group.addTask {
                while (try? await Task.sleep(for: .seconds(1))) != nil {
                    // After a failure, the next pass finds the same leases.
                    if isInSync() { try? await self.emptyRenewedLeases() }
                }
            }
            for await _ in signals {
                while case let round = take(LeaseRecovery.concurrency), !round.isEmpty { await handle(round) }
            }
        }
        state.withLock { $0.isOver = true }
        for request in take(.max) { request.promise.fulfil(.failure(GRPCStatus(.unavailable, "stopping"))) }
    }

    private func take(_ limit: Int) -> [Request] {
        state.withLock { state in (0..<min(limit, state.requests.count)).map { _ in state.requests.removeFirst() } }
    }

    private func handle(_ round: [Request]) async {
        // A transaction cannot put a key twice.
        let groups: [[Request]] = Array(Dictionary(grouping: round) { recovery.keys.remote($0.entry) }.values)
        let batches = groups.batches(of: LeaseReplacement.maxPerTransaction).enumerated().map { ($0, $1) }
        do throws(GRPCStatus) {
            _ = try await recovery.concurrently(batches) { [self] (number, batch) async throws(GRPCStatus) in
                let moves: [LeaseReplacement] = batch.enumerated().map { index, requests in
                    replacement(of: requests[0].entry, isShareable: number > 0 || index >= Self.grantsPerRound)
                }
                let result: LeaseRecovery.Replaced = try await recovery.replace(moves, sharing: true)
                for (requests, lease) in zip(batch, result.leases) {
                    let outcome = Outcome(hasMoved: lease != nil, revision: result.revision)
                    for request in requests { request.promise.fulfil(.success(outcome)) }
                }
            }
        } catch {
            // The later rounds would each wait for their own timeout.
            for request in round + take(.max) { request.promise.fulfil(.failure(error)) }
        }
    }

    private func replacement(of entry: Entry, isShareable: Bool) -> LeaseReplacement {
        let aliases: [Entry] = WritePlan.aliases(of: entry, in: registry).filter { $0.lease == entry.lease }
        return LeaseReplacement(
            lease: entry.lease ?? LeaseID(0), keys: .mirrored([entry] + aliases), isShareable: isShareable)
    }

    /// Moves everything off the leases that have outlasted their length. Releases up to 0.4.0 renew them, which keeps
    /// silent instances alive. So does this one if the cluster is out of space.
    private func emptyRenewedLeases() async throws(GRPCStatus) {
        // The order of a dictionary differs between nodes, so they rarely work on the same lease.
        for (lease, time) in state.withLock({ $0.leases }) {
            guard time <= recovery.clock.monotonicMilliseconds() || !registry.hasLease(lease) else { continue }
            let holders: [[Entry]] = recovery.holders(of: lease) ?? []
            if holders.count <= 1 {
                state.withLock { $0.leases[lease] = nil }
                continue
            }
            let moves: [LeaseReplacement] = holders.map { LeaseReplacement(lease: lease, keys: .mirrored($0)) }
            guard try await recovery.replace(Array(moves.prefix(LeaseReplacement.maxPerTransaction))).revision > 0
            else { return }
        }
    }
}
