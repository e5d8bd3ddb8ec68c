import Metrics

/// The store's counters since startup.
final class RedisCounters: Sendable, MetricSet {
    static let metricPrefix: String = "regdns_store_"

    let connects = AtomicCounter("connects", "Connections established to Redis.")
    let losses = AtomicCounter("losses", "Connections to Redis that failed or were lost.")
    let scans = AtomicCounter("scans", "Full scans of the keys in Redis.")
    let historyChanges = AtomicCounter("history_changes", "Times Redis was found emptied or in an earlier state.")
    let events = AtomicCounter("events", "Keyspace events received from Redis.")
    let unpolledKeys = AtomicCounter(
        "unpolled_keys", "Replies of other nodes that were left to the next scan, because too many were awaited.")
    let writes = AtomicCounter("writes", "Writes to Redis, excluding lease renewals.")
    let failedWrites = AtomicCounter("failed_writes", "Writes to Redis that failed or were refused.")
    let renewals = AtomicCounter("renewals", "Lease renewals written to Redis.")
    let restoredWrites = AtomicCounter(
        "restored_writes", "Concurrent changes that a lease renewal overwrote and this node wrote back.")
    let restoredLeases = AtomicCounter(
        "restored_leases", "Leases that ran out while no node could reach the store, and that this node restored.")
    let lingeringMarks = AtomicCounter(
        "lingering_marks", "Records of a change that were left to expire in Redis, because too many awaited removal.")
    let abortedWrites = AtomicCounter("aborted_writes", "Compare-and-set attempts that a concurrent write aborted.")
    let droppedWrites = AtomicCounter("dropped_writes", "Compare-and-set writes refused because too many were waiting.")
}
