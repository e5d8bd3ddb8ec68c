import Synchronization

/// A snapshot of the v3 services' counters since startup, for `/metrics`.
package struct EtcdV3Counters: Sendable, Equatable {
    /// The number of open watch streams. `watchers` counts the watches in them.
    package var watchStreams = 0
    package var watchers = 0
    /// Events and responses that were sent to watches.
    package var watchEvents = 0
    package var watchResponses = 0
    /// Watches rejected because of a limit.
    package var watchersOverLimit = 0
    /// How often a watch had to catch up, because its stream was not writable or it did not start at the current
    /// revision.
    package var watchersBehind = 0
    /// Watches cancelled because their position in the history was compacted.
    package var watchersCompacted = 0
    /// Streams ended because the client did not read the responses to its requests.
    package var streamsUnread = 0
    /// Transactions rejected because each gossip node would evaluate the comparisons independently.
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
