/// A `SelectionPlan` as it is stored after the body of an `AnswerBlock` with `Flag.selects`. It selects the records of
/// each response.
///
/// SAFETY: `store` writes a header and `count` entries into `size(count:)` bytes, and `count` is at least 1. Every
/// candidate index that is read is below `count`. A table is valid for as long as its block is.
@safe
struct SelectionTable {
    private let block: RawBlock
    /// The number of candidates.
    private let count: Int

    /// Byte offsets of the header fields, which are `UInt16` each.
    private enum Offset {
        static var limit: Int { 0 }
        static var isWeighted: Int { 2 }
        static var entries: Int { 4 }
    }

    /// Byte offsets within a candidate's entry. See `SelectionPlan.Candidate`.
    private enum Field {
        /// `UInt32` each.
        static var weightEnd: Int { 0 }
        static var intervalEnd: Int { 4 }
        /// `UInt16` each.
        static var equalWeightsEnd: Int { 8 }
        static var additionalsStart: Int { 10 }
        static var additionalsEnd: Int { 12 }
    }

    private static var entrySize: Int { 16 }

    @inline(__always) static func size(count: Int) -> Int { Offset.entries &+ entrySize &* count }

    @unsafe @inline(__always)
    init(_ block: RawBlock, count: Int) {
        assert(count >= 1)
        unsafe self.block = block
        self.count = count
    }

    /// Fills the table. The plan must have `count` candidates.
    func store(_ plan: SelectionPlan) {
        assert(plan.candidates.count == count)
        unsafe block.store(UInt16(plan.limit), at: Offset.limit)
        unsafe block.store(UInt16(plan.isWeighted ? 1 : 0), at: Offset.isWeighted)
        for (index, candidate) in plan.candidates.enumerated() {
            let entry = entry(index)
            unsafe block.store(candidate.weightEnd, at: entry + Field.weightEnd)
            unsafe block.store(candidate.intervalEnd, at: entry + Field.intervalEnd)
            unsafe block.store(UInt16(candidate.equalWeightsEnd), at: entry + Field.equalWeightsEnd)
            unsafe block.store(UInt16(candidate.additionals.lowerBound), at: entry + Field.additionalsStart)
            unsafe block.store(UInt16(candidate.additionals.upperBound), at: entry + Field.additionalsEnd)
        }
    }

    /// The number of candidates in each response, from 1 to `count`.
    @inline(__always) var limit: Int { unsafe Int(block.load(Offset.limit, as: UInt16.self)) }

    /// Returns the index of a candidate's first additional record in the block, and the index after its last.
    @inline(__always)
    func additionals(of candidate: Int) -> (start: Int, end: Int) {
        (short(Field.additionalsStart, of: candidate), short(Field.additionalsEnd, of: candidate))
    }

    /// Calls `choose` with the indices of `limit` different candidates, in the order of the response.
    @inline(__always)
    func select(random: UInt64, choose: (Int) -> Void) {
        let limit = limit
        let (high, low) = (random &>> 32, random & 0xffff_ffff)
        guard unsafe block.load(Offset.isWeighted, as: UInt16.self) != 0 else {
            return rotate(from: Self.scale(high, to: count), end: count, limit: limit, choose)
        }
        let first = search(Field.weightEnd, for: Self.scale(high, to: word(Field.weightEnd, of: count &- 1)), from: 0)
        guard limit > 1 else { return choose(first) }
        // Candidates that are lighter than the first stay at the end.
        let end = short(Field.equalWeightsEnd, of: first)
        guard limit < count else { return rotate(from: first, end: end, limit: limit, choose) }
        let (circle, unit) = (word(Field.intervalEnd, of: count &- 1), SelectionPlan.unit)
        let start = first > 0 ? word(Field.intervalEnd, of: first &- 1) : 0
        let point = start &+ Self.scale(low, to: word(Field.intervalEnd, of: first) &- start)
        func points(before position: Int) -> Int { min(limit, (position &- point &+ unit &- 1) / unit) }
        let (equal, unwrapped) = (points(before: word(Field.intervalEnd, of: end &- 1)), points(before: circle))
        sample(equal, from: point, candidate: first, choose)
        sample(limit &- unwrapped, from: point &+ unwrapped &* unit &- circle, candidate: 0, choose)
        sample(unwrapped &- equal, from: point &+ equal &* unit, candidate: end, choose)
    }

    /// Chooses the candidates at `points` points of the circle that are a unit apart. None is before `candidate`.
    @inline(__always)
    private func sample(_ points: Int, from start: Int, candidate lower: Int, _ choose: (Int) -> Void) {
        var (point, candidate, remaining) = (start, lower, points)
        while remaining > 0 {
            if word(Field.intervalEnd, of: candidate) <= point {
                candidate = search(Field.intervalEnd, for: point, from: candidate)
            }
            choose(candidate)
            (point, candidate, remaining) = (point &+ SelectionPlan.unit, candidate &+ 1, remaining &- 1)
        }
    }

    /// Chooses the first `limit` candidates after rotating those before `end` so that `first` comes first.
    @inline(__always)
    private func rotate(from first: Int, end: Int, limit: Int, _ choose: (Int) -> Void) {
        var (position, candidate) = (0, first)
        while position < min(limit, end) {
            choose(candidate)
            candidate = candidate &+ 1 == end ? 0 : candidate &+ 1
            position &+= 1
        }
        while position < limit {
            choose(position)
            position &+= 1
        }
    }

    /// Returns the first candidate from `lower` on whose `field` exceeds `value`, or else the last candidate.
    @inline(__always)
    private func search(_ field: Int, for value: Int, from lower: Int) -> Int {
        var (low, high) = (lower, count &- 1)
        while low < high {
            let middle = (low &+ high) &>> 1
            if word(field, of: middle) > value { high = middle } else { low = middle &+ 1 }
        }
        return low
    }

    /// Maps 32 random bits to `0..<range` without a division.
    @inline(__always)
    private static func scale(_ bits: UInt64, to range: Int) -> Int {
        Int(truncatingIfNeeded: (bits &* UInt64(truncatingIfNeeded: range)) &>> 32)
    }

    @inline(__always) private func entry(_ candidate: Int) -> Int {
        assert(candidate >= 0 && candidate < count, "candidate \(candidate) of \(count)")
        return Offset.entries &+ Self.entrySize &* candidate
    }
    @inline(__always) private func word(_ field: Int, of candidate: Int) -> Int {
        unsafe Int(block.load(entry(candidate) &+ field, as: UInt32.self))
    }
    @inline(__always) private func short(_ field: Int, of candidate: Int) -> Int {
        unsafe Int(block.load(entry(candidate) &+ field, as: UInt16.self))
    }
}

extension SelectionPlan {
    /// Makes up to `maxCount` selections in advance. They are spread evenly, so that choosing one of them at random
    /// approximates the plan closely. `isExact` is true if it makes no difference at all.
    package func draw(atMost maxCount: Int) -> (selections: [[Int]], isExact: Bool) {
        let isExact = !isWeighted && candidates.count <= maxCount
        let count = UInt64(isExact ? candidates.count : maxCount)
        // SAFETY: the block has the size of the table, which is used only within this function.
        let block = unsafe RawBlock.allocate(SelectionTable.size(count: candidates.count))
        defer { unsafe block.free() }
        let table = unsafe SelectionTable(block, count: candidates.count)
        table.store(self)
        let offset = UInt64(isExact ? 1 << 31 : UInt32.random(in: .min ... .max))
        let selections = (0..<count).map { stratum in
            var selection: [Int] = []
            let high = (stratum << 32 + offset) / count
            table.select(random: high << 32 | UInt64(UInt32.random(in: .min ... .max))) { selection.append($0) }
            return selection
        }
        return (selections, isExact)
    }
}
