import Metrics

/// The store's counters since startup.
package final class StoreCounters: Sendable, MetricSet {
    package static let metricPrefix: String = "regdns_store_"

    let connects = AtomicCounter("connects", "Connections established to the etcd cluster.")
    let losses = AtomicCounter("losses", "Connections to the etcd cluster that failed or were lost.")
    let lists = AtomicCounter("lists", "Full reads of the keys in the etcd cluster.")
    let compactions = AtomicCounter("compactions", "Resyncs because etcd had compacted the missed revisions.")
    let historyChanges = AtomicCounter("history_changes", "Times the etcd cluster was found restored or replaced.")
    let audits = AtomicCounter("audits", "Periodic comparisons of the local copy with the etcd cluster.")
    let repairs = AtomicCounter("repairs", "Differences repaired by a periodic comparison.")
    let events = AtomicCounter("events", "Watch events received from the etcd cluster.")
    let refusedKeys = AtomicCounter("refused_keys", "Keys skipped because they exceed this node's limits.")
    let overLimit = AtomicCounter("contents_over_limit", "Full reads abandoned because etcd holds too much data.")
    let writes = AtomicCounter("writes", "Writes to the etcd cluster, excluding lease renewals.")
    let failedWrites = AtomicCounter("failed_writes", "Writes to the etcd cluster that failed or were refused.")
    let lateWrites = AtomicCounter("late_writes", "Writes acknowledged before the local copy showed them.")
    let renewals = AtomicCounter("renewals", "Lease renewals sent to the etcd cluster.")
    let restoredLeases = AtomicCounter(
        "restored_leases", "Leases that ran out while no node could reach the store, and that this node restored.")
    let leaseLengthRequests = AtomicCounter(
        "lease_questions", "Requests to the etcd cluster for the duration or the deadline of a lease.")
    let droppedRevocations = AtomicCounter(
        "dropped_revocations", "Lease revocations dropped because their queue was full.")
    let proxiedCalls = AtomicCounter("proxied_calls", "Unary v3 calls proxied to the etcd cluster.")
    let proxiedStreams = AtomicCounter("proxied_streams", "v3 streams proxied to the etcd cluster.")
    let proxyFailures = AtomicCounter("proxy_failures", "Proxied v3 calls that could not reach the etcd cluster.")
    let proxyConnects = AtomicCounter("proxy_connects", "Connections established to proxy v3 calls.")
    let unsentRequests = AtomicCounter(
        "proxy_streams_over_limit", "Proxied streams closed for having too many unsent requests.")
}
