import RegistryStore
import Synchronization

/// The store's counters since startup.
final class RedisCounters: Sendable {
    let connects = Atomic<Int>(0)
    let losses = Atomic<Int>(0)
    let scans = Atomic<Int>(0)
    let events = Atomic<Int>(0)
    let writes = Atomic<Int>(0)
    let failedWrites = Atomic<Int>(0)
    let renewals = Atomic<Int>(0)
    let restoredWrites = Atomic<Int>(0)
    let abortedWrites = Atomic<Int>(0)
    let droppedWrites = Atomic<Int>(0)

    /// The counters with their metric names and help texts.
    var values: [(name: String, value: Int, help: String)] {
        func read(_ counter: borrowing Atomic<Int>) -> Int { counter.load(ordering: .relaxed) }
        return [
            ("connects", read(connects), "Connections established to Redis."),
            ("losses", read(losses), "Connections to Redis that failed or were lost."),
            ("scans", read(scans), "Full scans of the keys in Redis."),
            ("events", read(events), "Keyspace events received from Redis."),
            ("writes", read(writes), "Writes to Redis, excluding lease renewals."),
            ("failed_writes", read(failedWrites), "Writes to Redis that failed or were refused."),
            ("renewals", read(renewals), "Lease renewals written to Redis."),
            (
                "restored_writes", read(restoredWrites),
                "Concurrent changes that a lease renewal overwrote and this node wrote back."
            ),
            ("aborted_writes", read(abortedWrites), "Compare-and-set attempts that a concurrent write aborted."),
            ("dropped_writes", read(droppedWrites), "Compare-and-set writes refused because too many were waiting."),
        ]
    }
}

extension Atomic<Int> {
    borrowing func count() { add(1, ordering: .relaxed) }
}
