import DequeModule

/// The names that services had until their last instance was removed. They count as unavailable for a while, because
/// the instance may only be restarting. The caller passes the time, in monotonic milliseconds.
struct DepartedServices {
    struct Departure {
        let names: [[UInt8]]
        let counts: UnavailableNames.Counts
        let time: Int64
    }

    private struct Queue {
        /// Oldest first.
        var departures: Deque<Departure> = []
        var nameCount: Int = 0

        mutating func popFirst() -> Departure? {
            guard let first = departures.popFirst() else { return nil }
            nameCount -= first.names.count
            if departures.isEmpty { departures = [] }
            return first
        }
    }

    /// How long the names count, in milliseconds.
    static let retention: Int64 = 300_000
    /// A departure cannot be evicted for this long, which bounds the work of removing many services at once.
    private static let shortestRetention: Int64 = 1_000

    /// The most names of one tenant.
    private let limit: Int
    /// By tenant number.
    private var queues: [Int: Queue] = [:]
    /// The departures that were dropped early, or not recorded, because of the limit.
    private(set) var evictions: Int = 0

    init(limit: Int) { self.limit = limit }

    var nameCount: Int { queues.values.reduce(0) { $0 + $1.nameCount } }

    /// Records a departure unless the tenant is at its limit. Returns it, and those that were evicted for it.
    mutating func add(of tenant: Int, now: Int64, _ make: () -> Departure) -> (Departure, evicted: [Departure])? {
        let oldest: Int64 = queues[tenant]?.departures.first?.time ?? .min
        guard queues[tenant]?.nameCount ?? 0 < limit || oldest <= now - Self.shortestRetention else {
            evictions += 1
            return nil
        }
        var evicted: [Departure] = []
        while queues[tenant]?.nameCount ?? 0 >= limit, let first = queues[tenant]?.popFirst() { evicted.append(first) }
        evictions += evicted.count
        let departure: Departure = make()
        queues[tenant, default: Queue()].departures.append(departure)
        queues[tenant]?.nameCount += departure.names.count
        return (departure, evicted)
    }

    /// Removes and returns up to `count` departures whose time is over.
    mutating func expire(now: Int64, count: Int) -> [Departure] {
        var expired: [Departure] = []
        for tenant in Array(queues.keys) {
            while expired.count < count, queues[tenant]?.departures.first?.time ?? .max <= now - Self.retention,
                let first = queues[tenant]?.popFirst()
            {
                expired.append(first)
            }
        }
        return expired
    }
}
