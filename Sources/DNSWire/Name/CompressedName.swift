/// Reads names that may contain compression pointers (RFC 1035 §4.1.4).
///
/// A pointer must point before the run of labels that it ends, and its target must also end before that run. This rule
/// and the 255-octet limit guarantee that every walk terminates.
enum CompressedName {
    /// Returns the offset after the name at `at`, which must end at or before `limit`. O(length of the name).
    ///
    /// Returns nil if the name or a pointer's target is malformed, or if the name is compressed and `pointersAllowed`
    /// is false.
    static func end(in message: RawSpan, at: Int, limit: Int, pointersAllowed: Bool = true) -> Int? {
        walk(message, at: at, limit: limit, pointersAllowed: pointersAllowed) { _, _ in }
    }

    /// Appends the decompressed name to `name` and returns the offset after it. If the name is malformed, returns nil
    /// and leaves the labels read so far in `name`.
    static func read(in message: RawSpan, at: Int, limit: Int, into name: inout [UInt8]) -> Int? {
        let end = walk(message, at: at, limit: limit, pointersAllowed: true) { start, octets in
            for offset in start..<(start &+ octets) { name.append(message.octet(at: offset)) }
        }
        if end != nil { name.append(0) }
        return end
    }

    /// Calls `label` with the offset and length of every label, its length octet included.
    @inline(__always)
    private static func walk(
        _ message: RawSpan, at: Int, limit: Int, pointersAllowed: Bool, label: (Int, Int) -> Void
    ) -> Int? {
        var here = at
        var runStart = at
        var end: Int?
        var total = 1
        var bound = min(limit, message.byteCount)
        while here < bound {
            let octet = Int(message.octet(at: here))
            if octet == 0 { return end ?? here &+ 1 }
            // The top two bits mark a pointer, and the other 14 bits are its target offset.
            if octet >= 0xc0 {
                guard pointersAllowed, here &+ 1 < bound else { return nil }
                let target = (octet & 0x3f) << 8 | Int(message.octet(at: here &+ 1))
                guard target < runStart, target >= QueryParser.nameOffset else { return nil }
                if end == nil { end = here &+ 2 }
                bound = runStart
                runStart = target
                here = target
                continue
            }
            guard octet <= NameBytes.maxLabelLength, here &+ octet < bound else { return nil }
            total &+= octet &+ 1
            guard total <= NameBytes.maxLength else { return nil }
            label(here, octet &+ 1)
            here &+= octet &+ 1
        }
        return nil
    }
}
