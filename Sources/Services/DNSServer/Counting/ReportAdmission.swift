/// Decides which new lookups a `LookupFilter` reports. It limits the reader's work, and reserves part of the ring for
/// rare clients, so that a flood of names cannot hide them.
struct ReportAdmission {
    /// The reports that each client may cause per window before it counts as busy.
    static var perClient: UInt64 { 16 }
    /// The limits per window: on all reports, and on those of busy clients for names that resolved and for others.
    static var limits: (all: Int, resolved: Int, others: Int) { (8_192, 1_024, 256) }
    /// One in this many of the remaining lookups is reported as a sample.
    static var sampleWeight: UInt16 { 1_024 }

    /// A window lasts 1,024 ms.
    private var window: Int64 = -1
    private var counts: (all: Int, resolved: Int, others: Int) = (0, 0, 0)
    /// By hash: a tag of the client and the window, with the number of its reports in the lowest byte.
    private var clients = InlineArray<256, UInt64>(repeating: 0)
    private var random: UInt64

    init(seed: UInt64) { random = seed }

    /// Returns the number of lookups that a report would stand for, or 0 if there must be none.
    ///
    /// - Parameters:
    ///   - client: A hash of the client's address.
    ///   - usedQuarters: The number of whole quarters of the ring that are in use.
    ///   - now: The time in monotonic milliseconds.
    @inline(__always)
    mutating func weight(client: UInt64, hasResolved: Bool, usedQuarters: Int, now: Int64) -> UInt16 {
        if now >> 10 != window { (window, counts) = (now >> 10, (0, 0, 0)) }
        let index: Int = Int(truncatingIfNeeded: client & 0xff)
        let tag: UInt64 = (client >> 8 &+ UInt64(truncatingIfNeeded: window)) << 8
        let reports: UInt64 = clients[index] & ~0xff == tag ? clients[index] & 0xff : 0
        if reports < Self.perClient, counts.all < Self.limits.all, hasResolved || usedQuarters < 3 {
            clients[index] = tag | (reports &+ 1)
        } else if hasResolved, counts.resolved < Self.limits.resolved, usedQuarters < 2 {
            counts.resolved &+= 1
        } else if !hasResolved, counts.others < Self.limits.others, usedQuarters < 1 {
            counts.others &+= 1
        } else {
            // Knuth's linear congruential generator, whose high bits are the best.
            random = random &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return random <= UInt64.max / UInt64(Self.sampleWeight) && usedQuarters < 3 ? Self.sampleWeight : 0
        }
        counts.all &+= 1
        return 1
    }
}
