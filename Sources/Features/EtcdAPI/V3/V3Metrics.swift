import Metrics
import Synchronization

/// A snapshot of the v3 services' counters since startup, for `/metrics`.
package struct EtcdV3Counters: Sendable, Equatable, MetricSet {
    package static let metricPrefix: String = "regdns_etcd_v3_"

    @Metric(.gauge("watch_streams", "Open etcd v3 watch streams.")) package var watchStreams = 0
    @Metric(.gauge("watches", "Open etcd v3 watches.")) package var watchers = 0
    @Metric(.counter("watch_events", "Events sent to etcd v3 watches.")) package var watchEvents = 0
    @Metric(.counter("watch_responses", "Responses with events sent to etcd v3 watches."))
    package var watchResponses = 0
    @Metric(.counter("watches_over_limit", "etcd v3 watches rejected because of the watch limit."))
    package var watchersOverLimit = 0
    /// How often a watch had to catch up, because its stream was not writable or it did not start at the current
    /// revision.
    @Metric(.counter("watches_behind", "Times an etcd v3 watch fell behind and caught up from the change history."))
    package var watchersBehind = 0
    @Metric(.counter("watches_compacted", "etcd v3 watches canceled because the requested revision was compacted."))
    package var watchersCompacted = 0
    @Metric(.counter("streams_unread", "etcd v3 streams closed because the client stopped reading."))
    package var streamsUnread = 0
    @Metric(.counter("locks_refused", "etcd v3 transactions rejected because a gossip cluster cannot provide locks."))
    package var locksRefused = 0

    package init() {}

    mutating func add(_ other: EtcdV3Counters) {
        watchStreams += other.watchStreams
        watchers += other.watchers
        watchEvents += other.watchEvents
        watchResponses += other.watchResponses
        watchersOverLimit += other.watchersOverLimit
        watchersBehind += other.watchersBehind
        watchersCompacted += other.watchersCompacted
        streamsUnread += other.streamsUnread
        locksRefused += other.locksRefused
    }
}

/// The live v3 counters.
final class V3Metrics: Sendable {
    private let counters = Mutex(EtcdV3Counters())

    func count(_ change: (inout EtcdV3Counters) -> Void) { counters.withLock { change(&$0) } }

    var snapshot: EtcdV3Counters { counters.withLock { $0 } }
}
