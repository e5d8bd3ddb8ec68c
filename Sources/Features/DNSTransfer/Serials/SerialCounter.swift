import RegistryStore

/// Issues the serials of one zone on one node. It is a pure state machine; the module's page explains the rules.
///
/// A serial is issued only when a client reads it after a change, so a burst of changes takes one serial.
struct SerialCounter: Sendable {
    /// How the node shares the zone with other nodes.
    struct Policy: Hashable, Sendable {
        /// The low byte of this node's serials, which no other node uses. Nil on a standalone node.
        var marker: UInt8?
        /// Set if other nodes serve the zone but cannot report their serials. An unchanged zone then gets a new serial
        /// this many milliseconds after its last change, and again at doubling intervals.
        var reissueDelay: Int64?
    }

    /// What a node reports to its peers.
    struct Report: Hashable, Sendable {
        /// The highest serial that the node knows of. The next serial of every node must be after it.
        var highest: Serial
        /// The highest serial that may stand for outdated records. The current serial of every node must be after it.
        var outdated: Serial
    }

    /// The number of serials that a node may issue before it has saved or reported them.
    static let reservedSerials = 4096
    /// An idle zone gets a new serial after this many milliseconds, so that it stays comparable with the clock.
    static let maxAge: Int64 = 30 * 86_400_000
    /// A clock that seems further ahead than this is wrong, or the serial has run nearly a full circle ahead of it.
    private static let maxClockLead = 1 << 30
    private static let maxPlausibleLead = 1 << 28
    /// How far `outdated` may trail `highest`, so that the two remain comparable.
    private static let maxOutdatedLag = 1 << 29

    var policy: Policy
    /// The last serial that this counter issued.
    private(set) var issued: Serial?
    /// Whether `issued` may still be served.
    private(set) var isCurrent = false
    private var highest: Serial
    private var outdated: Serial?
    /// How far this zone's clock is ahead of the serial clock. See `startClock(at:)`.
    private var clockOffset = 0
    /// The monotonic times of the last change and of the last new serial, in milliseconds.
    private var changedAt: Int64
    private var issuedAt: Int64

    /// - Parameter saved: The ceiling that the previous process saved, if there is one.
    init(policy: Policy, saved: Serial?, now: Moment) {
        self.policy = policy
        highest = saved ?? .clock(unixMilliseconds: now.unix)
        // The previous process may have served writes that it lost.
        outdated = saved
        changedAt = now.monotonic
        issuedAt = now.monotonic
    }

    /// Returns the serial of the zone's present records.
    mutating func serial(now: Moment) -> Serial {
        if let issued, !needsSerial(now: now) { return issued }
        var next = floor(now: now).advanced(by: 1)
        if let marker = policy.marker { next = next.advanced(by: Int(marker &- UInt8(truncatingIfNeeded: next.value))) }
        // Some secondaries take 0 to mean that they have no zone.
        if next.value == 0 { next = next.advanced(by: stride) }
        (issued, highest, isCurrent, issuedAt) = (next, next, true, now.monotonic)
        return next
    }

    /// Whether the next read issues a new serial.
    func needsSerial(now: Moment) -> Bool {
        guard isCurrent else { return true }
        let age = now.monotonic - issuedAt
        if let delay = policy.reissueDelay, age >= max(delay, issuedAt - changedAt) { return true }
        return age >= Self.maxAge
    }

    /// Records that the zone's records have changed.
    mutating func noteChange(now: Moment) {
        if let issued { markOutdated(through: issued) }
        changedAt = now.monotonic
    }

    /// Makes the current serial follow one that was issued elsewhere, such as a secondary's or a zone file's.
    mutating func overtake(_ foreign: Serial) {
        highest = highest.orLater(foreign)
        if issued?.isAfter(foreign) == false { isCurrent = false }
    }

    /// Makes the zone's clock count from the serial of its file. A date such as 2026122600 is ahead of the serial
    /// clock, so every process without saved state would otherwise issue the same serials for different records.
    mutating func startClock(at fileSerial: Serial) { clockOffset = max(clockOffset, fileSerial.leadOverEpoch) }

    /// Returns the reading of the zone's clock.
    func clock(now: Moment) -> Serial { Serial.clock(unixMilliseconds: now.unix).advanced(by: clockOffset) }

    /// Whether a serial is close enough ahead to have been issued for this zone, unlike the 1 in `dig ixfr=1`.
    func isPlausible(_ serial: Serial) -> Bool { serial.distance(from: highest) <= Self.maxPlausibleLead }

    // MARK: Peers

    var report: Report {
        Report(highest: highest, outdated: highest.advanced(by: -Self.maxOutdatedLag).orLater(outdated))
    }

    /// Applies a peer's report. Only changes advance `outdated`, so idle nodes do not keep overtaking each other.
    mutating func receive(_ report: Report) {
        highest = highest.orLater(report.highest)
        overtake(report.outdated)
    }

    /// Records that a peer has stopped or is unreachable. It may have issued serials after its last report.
    mutating func notePeerLost(now: Moment, lastReport: Report) {
        receive(lastReport)
        let clock = clockFloor(after: lastReport.highest, now: now)
        markOutdated(through: clock.advanced(by: Self.reservedSerials * stride))
    }

    /// Whether a serial is already accounted for, because this node or a peer has reported it or a later one.
    func knows(_ serial: Serial) -> Bool { !serial.isAfter(highest) }

    // MARK: Persistence

    /// Returns a new ceiling to save, or nil while more than half of the reserve below `saved` is left.
    func ceiling(replacing saved: Serial?, now: Moment) -> Serial? {
        let (floor, reserve) = (floor(now: now), Self.reservedSerials * stride)
        if let saved, saved.distance(from: floor) > reserve / 2 { return nil }
        return floor.advanced(by: reserve)
    }

    // MARK: Arithmetic

    /// The distance between two consecutive serials of this node.
    private var stride: Int { policy.marker == nil ? 1 : 256 }

    /// The value that the next serial must be after.
    private func floor(now: Moment) -> Serial { clockFloor(after: highest, now: now) }

    private func clockFloor(after serial: Serial, now: Moment) -> Serial {
        let clock = clock(now: now)
        return (1...Self.maxClockLead).contains(clock.distance(from: serial)) ? clock : serial
    }

    private mutating func markOutdated(through serial: Serial) {
        overtake(serial)
        outdated = serial.orLater(outdated.flatMap { highest.distance(from: $0) >= 0 ? $0 : nil })
    }
}
