/// An SOA serial, with the wrapping arithmetic of RFC 1982. The order is not transitive, so it is not `Comparable`.
struct Serial: Hashable, Sendable, CustomStringConvertible {
    let value: UInt32

    init(_ value: UInt32) { self.value = value }

    /// 2026-12-01 in Unix time. The serial clock equals Unix time until then.
    private static let epoch: Int64 = 1_796_083_200
    /// The rate of the serial clock. A zone that needs fewer serials than this never runs ahead of the clock, so its
    /// serial increases across a restart even without saved state.
    static let ticksPerSecond: Int64 = 16

    /// Returns the serial clock's reading. Until mid-2031, it is also after the serial of a server without zone
    /// transfers, which is the Unix time rounded down to the hour.
    static func clock(unixMilliseconds: Int64) -> Serial {
        let elapsed = unixMilliseconds - epoch * 1000
        let ticks = elapsed < 0 ? unixMilliseconds / 1000 : epoch + elapsed * ticksPerSecond / 1000
        return Serial(UInt32(truncatingIfNeeded: ticks))
    }

    /// How far this serial is after the clock's reading at its epoch, or 0 if it is not.
    var leadOverEpoch: Int { max(0, distance(from: Serial(UInt32(Self.epoch)))) }

    /// Returns how far this serial is after `other`, which is negative if it is before.
    func distance(from other: Serial) -> Int { Int(Int32(bitPattern: value &- other.value)) }

    func isAfter(_ other: Serial) -> Bool { distance(from: other) > 0 }

    func advanced(by count: Int) -> Serial { Serial(value &+ UInt32(truncatingIfNeeded: count)) }

    /// Returns `other` if it is after this serial, and otherwise this serial.
    func orLater(_ other: Serial?) -> Serial { other.flatMap { $0.isAfter(self) ? $0 : nil } ?? self }

    var description: String { "\(value)" }
}
