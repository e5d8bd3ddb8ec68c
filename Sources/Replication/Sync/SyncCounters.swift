/// Counters of the sync streams since the start.
package struct SyncCounters: Hashable, Sendable {
    /// The session counters for one role, pulling or serving.
    package struct Side: Hashable, Sendable {
        package var started = 0
        package var completed = 0
        /// Sessions that delivered all pages but were invalidated, for example because the sender discarded a tombstone
        /// meanwhile.
        package var void = 0
        /// Sessions that delivered all pages but had operations rejected.
        package var refused = 0
        /// Sessions that ended before their last page, for any reason except `busy`.
        package var aborted = 0
        /// Sessions not started because the peer or this node was at its limit.
        package var busy = 0
        package var resets = 0
        package var repairs = 0
        package var pages = 0
        package var operations = 0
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
    /// Record bytes received and sent.
    package var bytesIn = 0
    package var bytesOut = 0

    // Failed streams, by reason.
    /// Inbound streams rejected at the limit.
    package var streamsBeyondLimit = 0
    /// Hellos with an invalid key, an unsupported version or no encryption.
    package var badHellos = 0
    /// Records that were modified, truncated, replayed, reordered or from another stream.
    package var notAuthentic = 0
    /// Invalid or unexpected records, frames, contexts and pages.
    package var malformed = 0
    package var messagesTooLong = 0
    package var stalled = 0
    package var overTime = 0
    /// Streams that the peer closed early or that could not be opened.
    package var closed = 0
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
