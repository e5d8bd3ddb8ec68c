import Synchronization

/// Divides the queries in flight, and the clients that wait for them, among the routes. Not thread-safe.
///
/// A route may use every slot that the others do not need. When none is free, a route with fewer queries takes a slot
/// from the route with the most, so that each is guaranteed an equal share (max-min fairness).
struct UpstreamSlots {
    /// One route's part of the slots. Only `UpstreamSlots` uses it, so its counts need no ordering of their own.
    final class Share: Sendable {
        fileprivate let flights = Atomic(0)
        fileprivate let waiters = Atomic(0)
        fileprivate let isListed = Atomic(false)

        var count: Int { flights.load(ordering: .relaxed) }
    }

    enum Grant {
        case free
        /// One query of this route must be dropped to make room.
        case taken(from: UpstreamRoute)
    }

    /// The routes whose servers are all down divide one share, which is this many times smaller than the others.
    private static let downWeight = 8

    let limit: Int
    private let maxWaiters: Int
    /// Exceeds `limit` by the queries that the forwarding thread is about to drop.
    private var count = 0
    private var waiterCount = 0
    /// The routes with queries in flight, and some that have had one since the last `prune`.
    private var routes: [UpstreamRoute] = []

    init(limit: Int, maxWaiters: Int) {
        self.limit = limit
        self.maxWaiters = maxWaiters
    }

    /// Prefetches leave half of the slots to the route's clients.
    func hasRoomForPrefetch(on route: UpstreamRoute) -> Bool { count < limit && route.share.count < limit / 2 }

    /// Takes a slot for a query, or returns nil if the route has used up its share. O(busy routes) if none is free.
    mutating func acquire(for route: UpstreamRoute) -> Grant? {
        guard let grant = count < limit ? .free : preempt(for: route) else { return nil }
        count += 1
        route.share.flights.add(1, ordering: .relaxed)
        if !route.share.isListed.load(ordering: .relaxed) {
            route.share.isListed.store(true, ordering: .relaxed)
            routes.append(route)
        }
        return grant
    }

    private mutating func preempt(for route: UpstreamRoute) -> Grant? {
        guard count < 2 * limit else { return nil }
        prune()
        let downCount: Int = max(1, routes.count { $0.isDown })
        func weight(_ route: UpstreamRoute) -> Int { route.isDown ? Self.downWeight * downCount : 1 }
        var largest = (load: (route.share.count + 1) * weight(route), grant: Grant?.none)
        for other in routes where other !== route {
            let load = other.share.count * weight(other)
            if load > largest.load { largest = (load, .taken(from: other)) }
        }
        return largest.grant
    }

    mutating func release(_ route: UpstreamRoute) {
        count -= 1
        route.share.flights.subtract(1, ordering: .relaxed)
    }

    /// Adds a client to a query in flight, unless its route already has as many waiters as there is room left.
    mutating func addWaiter(to route: UpstreamRoute) -> Bool {
        guard route.share.waiters.load(ordering: .relaxed) < maxWaiters - waiterCount else { return false }
        waiterCount += 1
        route.share.waiters.add(1, ordering: .relaxed)
        return true
    }

    mutating func removeWaiters(_ number: Int, from route: UpstreamRoute) {
        guard number > 0 else { return }
        waiterCount -= number
        route.share.waiters.subtract(number, ordering: .relaxed)
    }

    /// Forgets the routes without queries in flight.
    mutating func prune() {
        routes.removeAll { route in
            guard route.share.count == 0 else { return false }
            route.share.isListed.store(false, ordering: .relaxed)
            return true
        }
    }
}
