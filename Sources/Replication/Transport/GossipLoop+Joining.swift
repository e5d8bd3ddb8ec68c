import Memberlist
import NIOCore

/// A `join` that is waiting for the results of its dials.
final class PendingJoin {
    /// The addresses whose dials have not finished.
    private var pending: Set<GossipAddress>
    private var merged: Set<GossipAddress> = []
    private let promise: EventLoopPromise<Set<GossipAddress>>

    init(_ addresses: Set<GossipAddress>, _ promise: EventLoopPromise<Set<GossipAddress>>) {
        pending = addresses
        self.promise = promise
    }

    /// Records the result of one dial and returns whether the join is complete.
    func recordResult(_ address: GossipAddress, _ isMerged: Bool) -> Bool {
        guard pending.remove(address) != nil else { return false }
        if isMerged { merged.insert(address) }
        guard pending.isEmpty else { return false }
        end()
        return true
    }

    /// Completes the join with the addresses merged so far. It runs only once, because a completed join is removed from
    /// the list.
    func end() { promise.succeed(merged) }
}

extension GossipLoop {
    /// The extra time allowed beyond the stream timeout.
    private static let joinGrace: Milliseconds = 2_000

    /// - Parameter event: A `join` or `exchange` event with the same addresses.
    func join(_ addresses: [GossipAddress], by event: CoreEvent, _ promise: EventLoopPromise<Set<GossipAddress>>) {
        let others = Set(addresses).subtracting([address])
        guard !isStopped, !others.isEmpty else { return promise.succeed([]) }
        let pendingJoin = PendingJoin(others, promise)
        joins.append(pendingJoin)
        let time = settings.timing.streamTimeout + Self.joinGrace
        eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(time)) { [weak self, weak pendingJoin] in
            // A dial that the core dropped at its limit never reports a result.
            guard let self, let pendingJoin, self.joins.contains(where: { $0 === pendingJoin }) else { return }
            self.joins.removeAll { $0 === pendingJoin }
            pendingJoin.end()
        }
        feed(event)
    }

    func joinCompleted(_ address: GossipAddress, _ isMerged: Bool) {
        joins.removeAll { $0.recordResult(address, isMerged) }
    }
}
