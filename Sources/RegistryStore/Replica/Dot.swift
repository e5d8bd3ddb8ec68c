/// Identifies one operation by the process that made it (`origin`) and its sequence number in that process, starting at
/// 1.
package struct Dot: Hashable, Comparable, Sendable {
    package var origin: UInt64
    package var sequence: UInt64

    package init(origin: UInt64, sequence: UInt64) {
        self.origin = origin
        self.sequence = sequence
    }

    package static func < (a: Dot, b: Dot) -> Bool { (a.origin, a.sequence) < (b.origin, b.sequence) }

    /// The next dot in sort order, or nil if this is the maximum.
    var following: Dot? {
        if sequence < .max { return Dot(origin: origin, sequence: sequence + 1) }
        return origin < .max ? Dot(origin: origin + 1, sequence: 0) : nil
    }

    /// The dot as a big-endian search key for the trees that are ordered by dot.
    var sortBytes: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(16)
        for shift in stride(from: UInt64(56), through: 0, by: -8) { bytes.append(UInt8(origin >> shift & 255)) }
        for shift in stride(from: UInt64(56), through: 0, by: -8) { bytes.append(UInt8(sequence >> shift & 255)) }
        return bytes
    }
}

extension Version {
    package var dot: Dot { Dot(origin: origin, sequence: sequence) }
}
