/// What a revision means that a client names.
package enum RevisionMeaning: Hashable, Sendable {
    /// This node gave it, and nothing that it told until then was lost. Whether its history is kept the feed says.
    case known
    /// This node will give it.
    case future
    /// Another node gave it, or this one gave it to something that a crash has undone: who knows it has to read anew.
    case unknown
}

/// Which revisions this node gives, and which of them its clients may go on from.
///
/// Revisions are etcd's numbers. They grow, over restarts too, and stay below 2^53, so that clients which read JSON
/// numbers as floating point lose nothing. There is one for each batch that changes something.
///
/// A node alone gives one after the other, as etcd does. It begins with the milliseconds since 2020, so that a node
/// that keeps nothing gives greater ones after a restart, as long as it does not average 1,000 changes a second.
///
/// The nodes of a gossip cluster have one row in common (`CommonRevisions`): each takes the numbers that bear its mark,
/// by the clock. So a later change has a greater number wherever it is made, and each number says whose it is. A client
/// that comes from another node with a number of that one is refused, and the refusal names a greater number: clients
/// that go on from the greatest one they know then go on here. For that the row *leaps* where it has to: it takes a
/// number at which nothing happens.
///
/// The row leaps as well after an end without a goodbye, for clients may have been told of changes that were not kept.
/// It is made of *stretches*. Within one nothing is missing; what lies between the end of one and the beginning of the
/// next was lost, or was another node's.
struct RevisionRow: Sendable {
    /// Oldest first; none in a mirror, whose revisions are an external store's, and in a store that nobody has begun.
    private(set) var stretches: [RevisionStretch] = []
    /// The wall clock of a cluster's row; nil for a node alone.
    private var unixMilliseconds: (@Sendable () -> Int64)?
    /// Stretches that are remembered: a client that was away for more restarts reads anew.
    private static let stretchesMax = 64
    /// How many of the newest stretches were started for clients, and the limit on that number.
    private var clientStretches = 0
    private static let clientStretchesMax = 4

    /// Whether the numbers are those of a cluster.
    var followsClock: Bool { unixMilliseconds != nil }

    /// The revision of the next batch.
    func next(after revision: Int64) -> Int64 {
        guard let unixMilliseconds, let mark = stretches.last?.mark, mark != 0 else {
            // An external store may have said the greatest number there is; it is given again then.
            return revision == .max ? .max : revision + 1
        }
        return CommonRevisions.next(after: revision, mark: mark, unixMilliseconds: unixMilliseconds())
    }

    /// What a number means when `current` is the store's revision.
    func meaning(of number: Int64, current: Int64) -> RevisionMeaning {
        guard let last = stretches.last else { return number < 0 ? .unknown : number <= current ? .known : .future }
        guard number <= current else {
            let isOurs =
                last.mark == 0
                // Numbers of a cluster that this node was in, or of the releases that marked theirs, are far away.
                ? number >> CommonRevisions.markedBits == current >> CommonRevisions.markedBits
                : number == current + 1 && CommonRevisions.mark(of: number) == last.mark
            return isOurs ? .future : .unknown
        }
        guard let stretch = stretches.last(where: { $0.first <= number }), number <= stretch.last ?? current,
            stretch.mark == 0 || CommonRevisions.mark(of: number) == stretch.mark
        else { return .unknown }
        return .known
    }

    /// Whether who wants to be told what happened from `number` on misses nothing that this node can know of. Who has
    /// been told everything before it may name the number behind a stretch.
    func canFollow(from number: Int64, current: Int64) -> Bool {
        if meaning(of: number, current: current) != .unknown { return true }
        return number > .min && number <= current && meaning(of: number - 1, current: current) == .known
    }

    /// Goes on from `revision` with the numbers of a mark, or with all of them for 0; gives where.
    mutating func goOn(
        from revision: Int64, mark: UInt8, unixMilliseconds: @escaping @Sendable () -> Int64
    ) -> Int64 {
        self.unixMilliseconds = mark == 0 ? nil : unixMilliseconds
        guard let last = stretches.last else { return begin(after: revision, last: revision, mark: mark) }
        if mark == 0, last.mark == 0 { return revision }
        // Other nodes have given numbers while this one was away, perhaps with this very mark. By the clock the new
        // ones are above theirs.
        let known = CommonRevisions.byClock(like: revision, unixMilliseconds: unixMilliseconds())
        return begin(after: max(revision, known &- 1), last: revision, mark: mark)
    }

    /// Takes a number above others without anything happening, and begins a stretch there; gives it.
    ///
    /// - Parameter last: the last revision that was given and not lost.
    mutating func leap(above number: Int64, last: Int64) -> Int64 {
        begin(after: max(number, last), last: last, mark: stretches.last?.mark ?? 0)
    }

    /// Like `leap`, at a client's request. Beyond a few such leaps the oldest of their gaps is closed, so that clients
    /// cannot evict the stretches that hold other clients' history. No write was lost in such a gap.
    mutating func leapForClient(above number: Int64, last: Int64) -> Int64 {
        var count = clientStretches
        if count == Self.clientStretchesMax {
            let oldest = stretches.count - count
            if oldest > 0 {
                let merged = stretches.remove(at: oldest)
                stretches[oldest - 1].last = merged.last
            }
            count -= 1
        }
        let first = leap(above: number, last: last)
        clientStretches = count + 1
        return first
    }

    private mutating func begin(after number: Int64, last: Int64, mark: UInt8) -> Int64 {
        clientStretches = 0
        if let open = stretches.indices.last { stretches[open].last = last }
        stretches.append(RevisionStretch(first: number, last: nil, mark: mark))
        let first = next(after: number)
        stretches[stretches.count - 1].first = first
        if stretches.count > Self.stretchesMax { stretches.removeFirst(stretches.count - Self.stretchesMax) }
        return first
    }

    /// Takes over the row of an earlier process, to go on with its mark until there is another.
    mutating func restore(_ stretches: [RevisionStretch], unixMilliseconds: @escaping @Sendable () -> Int64) {
        self.stretches = stretches
        clientStretches = 0
        self.unixMilliseconds = (stretches.last?.mark ?? 0) == 0 ? nil : unixMilliseconds
    }
}

/// A part of a node's row of revisions within which nothing is missing.
package struct RevisionStretch: Hashable, Sendable {
    /// Its first revision, at which nothing happened.
    package var first: Int64
    /// Its last one; nil as long as it goes on.
    package var last: Int64?
    /// That of all its numbers, in the row of a cluster; 0 for a node alone, which has all numbers.
    package var mark: UInt8

    package init(first: Int64, last: Int64?, mark: UInt8) {
        self.first = first
        self.last = last
        self.mark = mark
    }
}

/// The numbers that the nodes of a gossip cluster share.
///
/// | bits | what |
/// |---|---|
/// | 45 to 52 | ones: every number is above those of the release that had a node's mark here |
/// | 14 to 44 | seconds since 2020: enough until 2088 |
/// | 6 to 13 | the node's mark |
/// | 0 to 5 | changes of that node in that second |
///
/// A node with more changes in a second than have room takes the numbers of the seconds to come. With 1,000 a second,
/// year after year, it would be at the end of the room after four years, with 100 after forty; from there on it goes on
/// one by one.
enum CommonRevisions {
    /// Bits below the part that is the same in all of them.
    static let markedBits: Int64 = 45
    private static let secondBits: Int64 = 14
    private static let countBits: Int64 = 6
    private static let base: Int64 = 255 << markedBits
    private static let secondsMax: Int64 = 1 << (markedBits - secondBits) - 1
    /// Start of 2020 in Unix milliseconds.
    private static let epoch: Int64 = 1_577_836_800_000

    private static func seconds(at unixMilliseconds: Int64) -> Int64 {
        min(max(0, unixMilliseconds &- epoch) / 1000, secondsMax)
    }

    /// The first number of a mark in a second.
    private static func start(of second: Int64, _ mark: UInt8) -> Int64 {
        base | second << secondBits | Int64(mark) << countBits
    }

    /// The mark in a number; 0 for a number of another form.
    static func mark(of number: Int64) -> UInt8 {
        number >= base ? UInt8(truncatingIfNeeded: number >> countBits) : 0
    }

    /// The least number of a mark that is greater than `revision` and not of a time before now.
    static func next(after revision: Int64, mark: UInt8, unixMilliseconds: Int64) -> Int64 {
        let known = revision < base ? 0 : (revision - base) >> secondBits
        let second = max(seconds(at: unixMilliseconds), known)
        let first = start(of: second, mark)
        if revision < first { return first }
        // The last number of a second stays free: clients that were told the one before it ask for what comes next by
        // it, and it must bear this node's mark.
        let count = revision & (1 << countBits - 1)
        if revision >> countBits == first >> countBits, count < 1 << countBits - 2 { return revision + 1 }
        guard second < secondsMax else { return revision == .max ? .max : revision + 1 }
        return start(of: second + 1, mark)
    }

    /// The greatest number of others that is believed: one that is further ahead of the clock than half of the room
    /// that is left is none of the cluster's, and to leap above it would use the room up.
    static func greatestBelieved(unixMilliseconds: Int64) -> Int64 {
        let second = seconds(at: unixMilliseconds)
        return start(of: second + (secondsMax - second) / 2, .max)
    }

    /// The greatest revision that a tenant other than the default one can advance the counter past: one hour ahead of
    /// the clock, which covers clock skew and write bursts on other nodes.
    static func greatestForTenants(unixMilliseconds: Int64) -> Int64 {
        start(of: min(seconds(at: unixMilliseconds) + 3_600, secondsMax), .max)
    }

    /// A number of the same form as `revision`, a cluster's or that of a node alone, that follows from the clock: above
    /// those that others have given by now.
    static func byClock(like revision: Int64, unixMilliseconds: Int64) -> Int64 {
        if revision >= base { return start(of: min(seconds(at: unixMilliseconds) + 1, secondsMax), 0) }
        // A clock that is far off must not use up the numbers.
        return min(max(unixMilliseconds &- epoch, 1), 1 << (markedBits - 1))
    }
}
