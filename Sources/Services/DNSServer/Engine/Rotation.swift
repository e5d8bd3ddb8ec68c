/// A round-robin rotation of a range of records in a response. The records before the chosen one move to the end, so
/// clients see a different first record each time and truncation drops different ones.
///
/// Positions are record indices and byte offsets in the body. An empty rotation leaves everything in place.
struct Rotation {
    /// The index of the first rotatable record. `end` is one past the last, and `first` is the record that moves to the
    /// front.
    private let from: Int
    private let end: Int
    private let first: Int
    /// The byte offset of record `from`. `upper` and `start` are the offsets of `end` and `first`.
    let lower: Int
    let upper: Int
    let start: Int

    /// Creates an empty rotation.
    @inline(__always)
    init() { (from, end, first, lower, upper, start) = (0, 0, 0, 0, 0, 0) }

    /// Rotates the records in `from..<end` by an amount derived from `random`.
    @inline(__always)
    init(_ block: AnswerBlock, from: Int, end: Int, random: UInt64) {
        self.from = from
        self.end = end
        // Scale the upper 32 bits to the count, because a division would cost more than everything else here.
        first = from &+ Int(truncatingIfNeeded: ((random &>> 32) &* UInt64(truncatingIfNeeded: end &- from)) &>> 32)
        lower = block.start(from)
        upper = block.start(end)
        start = block.start(first)
    }

    @inline(__always) var isRotated: Bool { start > lower }

    /// Returns the original index of the record at `position` after rotation.
    @inline(__always)
    func record(at position: Int) -> Int {
        guard position >= from, position < end else { return position }
        let record = position &+ first &- from
        return record < end ? record : record &- (end &- from)
    }

    /// Returns the new offset of a body byte after rotation.
    @inline(__always)
    func moved(_ offset: Int) -> Int {
        guard offset >= lower, offset < upper else { return offset }
        return offset >= start ? offset &- start &+ lower : offset &+ upper &- start
    }

    /// Returns how many of the first `answers` rotated records fit in `room` bytes, and their size.
    func fitting(_ block: AnswerBlock, answers: Int, room: Int) -> (answers: Int, byteCount: Int) {
        var low = 0
        var high = answers
        while low < high {
            let middle = (low &+ high &+ 1) / 2
            if byteCount(block, answers: middle) <= room { low = middle } else { high = middle &- 1 }
        }
        return (low, byteCount(block, answers: low))
    }

    /// Returns the size in bytes of the first `answers` records after rotation.
    private func byteCount(_ block: AnswerBlock, answers: Int) -> Int {
        answers > 0 ? moved(block.end(record(at: answers &- 1)) &- 1) &+ 1 : 0
    }
}
