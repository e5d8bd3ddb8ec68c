import Metrics

/// Counters of the sync streams since the start.
package struct SyncCounters: Hashable, Sendable, MetricSet {
    package static let metricPrefix: String = "regdns_replication_sync_"
    private static let bytes: MetricDescriptor = .counter("bytes", "Bytes transferred by syncs with peers.", by: "way")
    private static let failures: MetricDescriptor = .counter(
        "failures", "Syncs with a peer that failed, by reason.", by: "reason")

    /// The session counters for one role, pulling or serving.
    package struct Side: Hashable, Sendable, MetricSet {
        package static let metricPrefix: String = "regdns_replication_sync_"

        @Metric(.counter("started", "Syncs started, by side: pulled from a peer or served to a peer."))
        package var started = 0
        @Metric(.counter("completed", "Syncs with a peer that completed, by side.")) package var completed = 0
        /// Sessions that delivered all pages but were invalidated, for example because the sender discarded a tombstone
        /// meanwhile.
        package var void = 0
        /// Sessions that delivered all pages but had operations rejected.
        package var refused = 0
        /// Sessions that ended before their last page, for any reason except `busy`.
        @Metric(.counter("aborted", "Syncs with a peer that were aborted, by side.")) package var aborted = 0
        @Metric(.counter("busy", "Syncs postponed because a node was busy, by side.")) package var busy = 0
        @Metric(.counter("reset", "Syncs that transferred the full state instead of the differences, by side."))
        package var resets = 0
        package var repairs = 0
        package var pages = 0
        @Metric(.counter("operations", "Writes and deletes transferred by syncs, by side.")) package var operations = 0
        package var milliseconds: Int64 = 0

        package var seconds: Double { Double(milliseconds) / 1_000 }

        package init() {}
    }

    /// The sessions that this node requested.
    package var pulled = Side()
    /// The sessions that peers requested. `completed` and `void` describe what was sent, and `refused` is always zero.
    package var served = Side()
    /// Pulls rejected by this node's own limit. They are also counted in `pulled.busy`.
    package var locallyBusy = 0
    @Metric(bytes["in"]) package var bytesIn = 0
    @Metric(bytes["out"]) package var bytesOut = 0

    // Failed streams, by reason.
    /// Inbound streams rejected at the limit.
    @Metric(failures["limit"]) package var streamsBeyondLimit = 0
    /// Hellos with an invalid key, an unsupported version or no encryption.
    @Metric(failures["hello"]) package var badHellos = 0
    /// Records that were modified, truncated, replayed, reordered or from another stream.
    @Metric(failures["not_authentic"]) package var notAuthentic = 0
    /// Invalid or unexpected records, frames, contexts and pages.
    @Metric(failures["malformed"]) package var malformed = 0
    @Metric(failures["too_long"]) package var messagesTooLong = 0
    @Metric(failures["stalled"]) package var stalled = 0
    @Metric(failures["over_time"]) package var overTime = 0
    /// Streams that the peer closed early or that could not be opened.
    @Metric(failures["closed"]) package var closed = 0
    /// Frames skipped because of an unknown kind or version.
    package var unknownFrames = 0

    package init() {}

    /// Counts the error that ended a stream.
    mutating func count(_ failure: SyncStreamError) {
        switch failure {
        case .versions, .plainRefused, .badKey: badHellos += 1
        case .notAuthentic: notAuthentic += 1
        case .badRecord, .frame, .unexpected, .otherSession, .page, .badContext: malformed += 1
        case .messageTooLong: messagesTooLong += 1
        case .stalled: stalled += 1
        case .overTime: overTime += 1
        case .unreachable, .closed: closed += 1
        case .stopped, .cancelled, .locallyBusy, .busy, .bye, .unsealable: break
        }
    }
}
