import Synchronization

/// The store's counters since startup.
package final class StoreCounters: Sendable {
    let connects = Atomic<Int>(0)
    let losses = Atomic<Int>(0)
    let lists = Atomic<Int>(0)
    let compactions = Atomic<Int>(0)
    let historyChanges = Atomic<Int>(0)
    let audits = Atomic<Int>(0)
    let repairs = Atomic<Int>(0)
    let events = Atomic<Int>(0)
    let refusedKeys = Atomic<Int>(0)
    let overLimit = Atomic<Int>(0)
    let writes = Atomic<Int>(0)
    let failedWrites = Atomic<Int>(0)
    let lateWrites = Atomic<Int>(0)
    let renewals = Atomic<Int>(0)
    let leaseLengthRequests = Atomic<Int>(0)
    let droppedRevocations = Atomic<Int>(0)
    let proxiedCalls = Atomic<Int>(0)
    let proxiedStreams = Atomic<Int>(0)
    let proxyFailures = Atomic<Int>(0)
    let proxyConnects = Atomic<Int>(0)
    let unsentRequests = Atomic<Int>(0)

    /// The counters with their metric names and help texts.
    package var values: [(name: String, value: Int, help: String)] {
        func read(_ counter: borrowing Atomic<Int>) -> Int { counter.load(ordering: .relaxed) }
        return [
            ("connects", read(connects), "Connections established to the etcd cluster."),
            ("losses", read(losses), "Connections to the etcd cluster that failed or were lost."),
            ("lists", read(lists), "Full reads of the keys in the etcd cluster."),
            ("compactions", read(compactions), "Resyncs because etcd had compacted the missed revisions."),
            ("history_changes", read(historyChanges), "Times the etcd cluster was found restored or replaced."),
            ("audits", read(audits), "Periodic comparisons of the local copy with the etcd cluster."),
            ("repairs", read(repairs), "Differences repaired by a periodic comparison."),
            ("events", read(events), "Watch events received from the etcd cluster."),
            ("refused_keys", read(refusedKeys), "Keys skipped because they exceed this node's limits."),
            ("contents_over_limit", read(overLimit), "Full reads abandoned because etcd holds too much data."),
            ("writes", read(writes), "Writes to the etcd cluster, excluding lease renewals."),
            ("failed_writes", read(failedWrites), "Writes to the etcd cluster that failed or were refused."),
            ("late_writes", read(lateWrites), "Writes acknowledged before the local copy showed them."),
            ("renewals", read(renewals), "Lease renewals sent to the etcd cluster."),
            ("lease_questions", read(leaseLengthRequests), "Requests to the etcd cluster for the duration of a lease."),
            (
                "dropped_revocations", read(droppedRevocations),
                "Lease revocations dropped because their queue was full."
            ),
            ("proxied_calls", read(proxiedCalls), "Unary v3 calls proxied to the etcd cluster."),
            ("proxied_streams", read(proxiedStreams), "v3 streams proxied to the etcd cluster."),
            ("proxy_failures", read(proxyFailures), "Proxied v3 calls that could not reach the etcd cluster."),
            ("proxy_connects", read(proxyConnects), "Connections established to proxy v3 calls."),
            (
                "proxy_streams_over_limit", read(unsentRequests),
                "Proxied streams closed for having too many unsent requests."
            ),
        ]
    }
}

extension Atomic<Int> {
    borrowing func count(_ number: Int = 1) { add(number, ordering: .relaxed) }
}
