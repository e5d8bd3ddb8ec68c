/// How a revision supplied by a client relates to this node's history.
package enum RevisionStatus: Hashable, Sendable {
    /// This node issued the revision, and no change that it reported up to then was lost. The change feed determines
    /// whether its history is still available.
    case known
    /// This node has not reached the revision yet.
    case future
    /// Another node issued the revision, or a crash undid its change. The client must read the current state again.
    case unknown
}

/// The sequence of revisions that this node issues, and which of them clients may resume from.
///
/// Revisions follow etcd: each batch that changes something gets one. They increase, even across restarts, and stay
/// below 2^53 so that clients that parse JSON numbers as floating point lose no precision.
///
/// A standalone node issues consecutive revisions, as etcd does. It starts at the number of milliseconds since 2020, so
/// revisions increase across restarts even without persistence, provided that the node averages fewer than 1,000
/// changes a second.
///
/// The nodes of a gossip cluster share one number space (`ClusterRevisions`). Each node picks clock-based numbers that
/// contain its *revision marker*, an 8-bit node ID. A later change thus has a higher revision on any node, and each
/// revision identifies its node. A request with another node's revision is rejected with an error that names a higher
/// revision, so a client that resumes from the highest revision it has seen can continue here. If necessary, the
/// sequence *leaps* for this: it skips to a revision at which nothing changed.
///
/// The sequence also leaps after an unclean shutdown, because clients may have seen changes that were not persisted. It
/// therefore consists of *ranges*. No change is missing within a range; revisions between two ranges were lost
/// or belong to another node.
struct RevisionSequence: Sendable {
    /// The ranges, oldest first. Empty in a mirror, whose revisions come from the external store, and before
    /// revisions have been started.
    private(set) var revisionRanges: [RevisionRange] = []
    /// The wall clock that cluster revisions follow, or nil on a standalone node.
    private var unixMilliseconds: (@Sendable () -> Int64)?
    /// The number of ranges retained. A client that has missed more restarts than this must read the current state
    /// again.
    private static let maxRanges = 64
    /// How many of the newest ranges were started for clients, and the limit on that number.
    private var clientRangeCount = 0
    private static let maxClientRanges = 4
    /// The seconds that this node's cluster revisions use. It is not persisted, because it follows from the membership.
    var timeSlot = RevisionTimeSlot.whole

    /// Whether this node issues clock-based cluster revisions.
    var followsClock: Bool { unixMilliseconds != nil }

    /// Returns the revision for the next batch.
    func next(after revision: Int64) -> Int64 {
        guard let unixMilliseconds, let marker = revisionRanges.last?.marker, marker != 0 else {
            // An external store may have reported the maximum revision. Reuse it instead of overflowing.
            return revision == .max ? .max : revision + 1
        }
        return ClusterRevisions.next(
            after: revision, marker: marker, timeSlot: timeSlot, unixMilliseconds: unixMilliseconds())
    }

    /// Classifies a client's revision, given the store's `current` revision.
    func status(of number: Int64, current: Int64) -> RevisionStatus {
        guard let last = revisionRanges.last else {
            return number < 0 ? .unknown : number <= current ? .known : .future
        }
        guard number <= current else {
            let isLocal =
                last.marker == 0
                // Revisions from a cluster that this node was in, or from older releases that marked theirs, differ in
                // the high bits.
                ? number >> ClusterRevisions.markedBits == current >> ClusterRevisions.markedBits
                : number == current + 1 && ClusterRevisions.marker(of: number) == last.marker
            return isLocal ? .future : .unknown
        }
        guard let range = revisionRanges.last(where: { $0.first <= number }), number <= range.last ?? current,
            range.marker == 0 || ClusterRevisions.isIssued(number, by: range.marker, in: timeSlot)
        else { return .unknown }
        return .known
    }

    /// Returns whether a watch starting at `number` would miss nothing that this node can know of. The revision just
    /// after the end of a range is allowed, because such a client has seen everything before it.
    func canFollow(from number: Int64, current: Int64) -> Bool {
        if status(of: number, current: current) != .unknown { return true }
        return number > .min && number <= current && status(of: number - 1, current: current) == .known
    }

    /// Continues the sequence from `revision` with the given marker (0 for a standalone node), and returns the new
    /// current revision.
    mutating func continueSequence(
        from revision: Int64, marker: UInt8, unixMilliseconds: @escaping @Sendable () -> Int64
    ) -> Int64 {
        self.unixMilliseconds = marker == 0 ? nil : unixMilliseconds
        guard let last = revisionRanges.last else { return begin(after: revision, last: revision, marker: marker) }
        if marker == 0, last.marker == 0 { return revision }
        // Other nodes issued revisions while this one was down, possibly with the same marker. Starting from the clock
        // puts the new revisions above theirs.
        let known = ClusterRevisions.byClock(like: revision, unixMilliseconds: unixMilliseconds())
        return begin(after: max(revision, known &- 1), last: revision, marker: marker)
    }

    /// Skips to a revision above `number` without making a change, starts a new range there, and returns that
    /// revision.
    ///
    /// - Parameter last: The last revision that was issued and not lost.
    mutating func leap(above number: Int64, last: Int64) -> Int64 {
        begin(after: max(number, last), last: last, marker: revisionRanges.last?.marker ?? 0)
    }

    /// Like `leap`, at a client's request. Beyond a few such leaps the oldest of their gaps is closed, so that clients
    /// cannot evict the ranges that hold other clients' history. No write was lost in such a gap.
    mutating func leapForClient(above number: Int64, last: Int64) -> Int64 {
        var count = clientRangeCount
        if count == Self.maxClientRanges {
            let oldest = revisionRanges.count - count
            if oldest > 0 {
                let merged = revisionRanges.remove(at: oldest)
                revisionRanges[oldest - 1].last = merged.last
            }
            count -= 1
        }
        let first = leap(above: number, last: last)
        clientRangeCount = count + 1
        return first
    }

    private mutating func begin(after number: Int64, last: Int64, marker: UInt8) -> Int64 {
        clientRangeCount = 0
        if let open = revisionRanges.indices.last { revisionRanges[open].last = last }
        revisionRanges.append(RevisionRange(first: number, last: nil, marker: marker))
        let first = next(after: number)
        revisionRanges[revisionRanges.count - 1].first = first
        if revisionRanges.count > Self.maxRanges { revisionRanges.removeFirst(revisionRanges.count - Self.maxRanges) }
        return first
    }

    /// Restores the ranges persisted before a restart. Their last marker stays in use until a new one is set.
    mutating func restore(_ revisionRanges: [RevisionRange], unixMilliseconds: @escaping @Sendable () -> Int64) {
        self.revisionRanges = revisionRanges
        clientRangeCount = 0
        self.unixMilliseconds = (revisionRanges.last?.marker ?? 0) == 0 ? nil : unixMilliseconds
    }
}

/// A run of one node's revisions within which no change is missing.
package struct RevisionRange: Hashable, Sendable {
    /// The first revision, at which nothing changed.
    package var first: Int64
    /// The last revision, or nil while this is the current range.
    package var last: Int64?
    /// The node tag contained in all of the range's revisions, or 0 for a standalone node, which uses every number.
    package var marker: UInt8

    package init(first: Int64, last: Int64?, marker: UInt8) {
        self.first = first
        self.last = last
        self.marker = marker
    }
}

/// The layout of the revision numbers that the nodes of a gossip cluster share.
///
/// - Bits 45 to 52 are all ones, so that every revision is above those of the older release that stored the marker
///   there.
/// - Bits 14 to 44 are the seconds since 2020, which lasts until 2088.
/// - Bits 6 to 13 are the node's marker.
/// - Bits 0 to 5 count that node's changes within the second.
///
/// A node that makes more changes in a second than fit borrows revisions from future seconds. A sustained 1,000 changes
/// a second exhaust the space in four years, and 100 in forty; after that, revisions increase by one.
enum ClusterRevisions {
    /// The number of bits below the constant prefix.
    static let markedBits: Int64 = 45
    private static let secondBits: Int64 = 14
    private static let countBits: Int64 = 6
    private static let base: Int64 = 255 << markedBits
    private static let maxSeconds: Int64 = 1 << (markedBits - secondBits) - 1
    /// Start of 2020 in Unix milliseconds.
    private static let epoch: Int64 = 1_577_836_800_000

    private static func seconds(at unixMilliseconds: Int64) -> Int64 {
        min(max(0, unixMilliseconds &- epoch) / 1000, maxSeconds)
    }

    /// Returns the first revision with the given marker in the given second.
    private static func start(of second: Int64, _ marker: UInt8) -> Int64 {
        base | second << secondBits | Int64(marker) << countBits
    }

    /// Returns the marker in a cluster revision, or 0 for any other number.
    static func marker(of number: Int64) -> UInt8 {
        number >= base ? UInt8(truncatingIfNeeded: number >> countBits) : 0
    }

    /// Returns whether a number is a cluster revision of the node with this marker and time slot.
    static func isIssued(_ number: Int64, by marker: UInt8, in timeSlot: RevisionTimeSlot) -> Bool {
        number >= base && self.marker(of: number) == marker && timeSlot.contains(second: (number - base) >> secondBits)
    }

    /// Returns the smallest revision with `marker` in `timeSlot` that is greater than `revision` and not earlier than
    /// the current second.
    static func next(after revision: Int64, marker: UInt8, timeSlot: RevisionTimeSlot, unixMilliseconds: Int64) -> Int64
    {
        let known = revision < base ? 0 : (revision - base) >> secondBits
        let second = max(min(timeSlot.first(from: max(seconds(at: unixMilliseconds), known)), maxSeconds), known)
        let first = start(of: second, marker)
        if revision < first { return first }
        // Leave the last number of each second unused. A client that has seen the previous one watches from this
        // number, so it must carry this node's marker.
        let count = revision & (1 << countBits - 1)
        if revision >> countBits == first >> countBits, count < 1 << countBits - 2 { return revision + 1 }
        guard second < maxSeconds else { return revision == .max ? .max : revision + 1 }
        return start(of: min(timeSlot.first(from: second + 1), maxSeconds), marker)
    }

    /// Returns the highest foreign revision that is plausible: halfway between the clock and the end of the number
    /// space. A higher one cannot come from this cluster, and leaping above it would exhaust the space.
    static func highestPlausible(unixMilliseconds: Int64) -> Int64 {
        let second = seconds(at: unixMilliseconds)
        return start(of: second + (maxSeconds - second) / 2, .max)
    }

    /// The greatest revision that a tenant other than the default one can advance the counter past: one hour ahead of
    /// the clock, which covers clock skew and write bursts on other nodes.
    static func maxTenantRevision(unixMilliseconds: Int64) -> Int64 {
        start(of: min(seconds(at: unixMilliseconds) + 3_600, maxSeconds), .max)
    }

    /// Returns a clock-based revision in the same format as `revision` (cluster or standalone) that is above those that
    /// other nodes have issued so far.
    static func byClock(like revision: Int64, unixMilliseconds: Int64) -> Int64 {
        if revision >= base { return start(of: min(seconds(at: unixMilliseconds) + 1, maxSeconds), 0) }
        // A badly wrong clock must not exhaust the number space.
        return min(max(unixMilliseconds &- epoch, 1), 1 << (markedBits - 1))
    }
}
