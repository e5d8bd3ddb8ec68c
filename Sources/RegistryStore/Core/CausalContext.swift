/// The set of operations that this node has applied: for each origin (one process of a node), the highest sequence
/// number and the gaps below it.
///
/// An operation in the context is ignored if it arrives again, even after its tombstone has been discarded. The numbers
/// of origins and gaps are limited. An operation that would exceed a limit is not recorded; applying it again is
/// harmless as long as its key's version is known.
package struct CausalContext: Hashable, Sendable {
    /// The applied operations of one origin.
    package struct Origin: Hashable, Sendable {
        /// The highest applied sequence number.
        package fileprivate(set) var head: UInt64
        /// The missing ranges of sequence numbers below `head`, in ascending order.
        package fileprivate(set) var gaps: [ClosedRange<UInt64>]

        fileprivate init(head: UInt64, gaps: [ClosedRange<UInt64>]) {
            self.head = head
            self.gaps = gaps
        }

        /// Validates a peer's state for an origin. Fails unless the gaps are ascending, non-adjacent and within
        /// `1..<head`.
        package init?(head: UInt64, checking gaps: [ClosedRange<UInt64>]) {
            guard head > 0 else { return nil }
            var last: UInt64?
            for gap in gaps {
                guard gap.lowerBound > 0, gap.upperBound < head else { return nil }
                // Adjacent gaps should have been merged. `last + 1` cannot overflow, because `last` is below the head.
                if let last, gap.lowerBound <= last + 1 { return nil }
                last = gap.upperBound
            }
            self.init(head: head, gaps: gaps)
        }

        /// The highest sequence number up to which no operation is missing.
        package var completeHead: UInt64 { gaps.first.map { $0.lowerBound - 1 } ?? head }

        /// The number of missing operations below the head, capped at 2³² - 1.
        package var missing: Int {
            gaps.reduce(0) { sum, gap in
                min(sum + Int(min(gap.upperBound - gap.lowerBound, UInt64(UInt32.max))) + 1, Int(UInt32.max))
            }
        }
    }

    package private(set) var origins: [UInt64: Origin] = [:]
    private let maxOriginCount: Int
    private let maxGaps: Int

    package init(limits: RegistryLimits) {
        maxOriginCount = limits.maxOrigins
        maxGaps = limits.maxGapsPerOrigin
    }

    /// Returns whether the operation has been applied. O(log gaps).
    package func contains(origin: UInt64, sequence: UInt64) -> Bool {
        guard let known = origins[origin], sequence <= known.head else { return false }
        let index = Self.firstGap(notBelow: sequence, in: known.gaps)
        return index == known.gaps.count || known.gaps[index].lowerBound > sequence
    }

    /// Records an operation. Returns false if a limit prevents it. O(gaps) in the worst case.
    @discardableResult
    mutating func insert(origin: UInt64, sequence: UInt64) -> Bool {
        guard sequence > 0 else { return false }
        guard origins[origin] != nil else {
            guard origins.count < maxOriginCount else { return false }
            origins[origin] = Origin(head: sequence, gaps: sequence > 1 ? [1...(sequence - 1)] : [])
            return true
        }
        return origins[origin]?.insert(sequence, maxGaps: maxGaps) ?? false
    }

    /// Restores an origin's persisted state, dropping invalid gaps.
    mutating func restore(origin: UInt64, head: UInt64, gaps: [ClosedRange<UInt64>]) {
        guard head > 0, origins.count < maxOriginCount || origins[origin] != nil else { return }
        var retained: [ClosedRange<UInt64>] = []
        for gap in gaps where gap.lowerBound > (retained.last?.upperBound ?? 0) && gap.upperBound < head {
            retained.append(gap)
        }
        origins[origin] = Origin(head: head, gaps: retained)
    }

    /// Records all of an origin's operations through `head`. Used for this process's own origin.
    mutating func setAll(origin: UInt64, through head: UInt64) {
        guard head > 0, origins[origin] != nil || origins.count < maxOriginCount else { return }
        origins[origin] = Origin(head: head, gaps: [])
    }

    /// Forgets an origin, after which all its operations are unknown.
    mutating func forget(origin: UInt64) { origins[origin] = nil }

    /// Merges another node's state for an origin into this context. If there would be too many gaps, the lowest are
    /// retained; operations above them are forgotten and will be received again.
    mutating func join(_ origin: UInt64, _ other: Origin) {
        guard other.head > 0 else { return }
        guard let known = origins[origin] else {
            if origins.count < maxOriginCount { origins[origin] = other.bounded(maxGaps: maxGaps) }
            return
        }
        origins[origin] = known.union(other).bounded(maxGaps: maxGaps)
    }

    mutating func join(_ other: CausalContext) {
        for (origin, known) in other.sorted { join(origin, known) }
    }

    /// The origins and their states, in ascending order of origin.
    package var sorted: [(origin: UInt64, known: Origin)] {
        origins.sorted { $0.key < $1.key }.map { (origin: $0.key, known: $0.value) }
    }

    /// Returns the first sequence number at or after `sequence` that has not been applied, or nil if there is none.
    func firstMissing(origin: UInt64, from sequence: UInt64) -> UInt64? {
        let sequence = max(sequence, 1)
        guard let known = origins[origin], sequence <= known.head else { return sequence }
        let index = Self.firstGap(notBelow: sequence, in: known.gaps)
        if index < known.gaps.count { return max(sequence, known.gaps[index].lowerBound) }
        return known.head == .max ? nil : known.head + 1
    }

    /// Returns the highest sequence number of `origin` up to which no operation is missing.
    package func completeHead(origin: UInt64) -> UInt64 { origins[origin]?.completeHead ?? 0 }

    /// Returns the index of the first gap that ends at or after `sequence`.
    fileprivate static func firstGap(notBelow sequence: UInt64, in gaps: [ClosedRange<UInt64>]) -> Int {
        var low = 0
        var high = gaps.count
        while low < high {
            let middle = (low + high) / 2
            if gaps[middle].upperBound < sequence { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

extension CausalContext.Origin {
    /// Records one sequence number. Returns false if that would create too many gaps.
    fileprivate mutating func insert(_ sequence: UInt64, maxGaps: Int) -> Bool {
        if sequence > head {
            if sequence - head > 1 {
                guard gaps.count < maxGaps else { return false }
                gaps.append((head + 1)...(sequence - 1))
            }
            head = sequence
            return true
        }
        let index = CausalContext.firstGap(notBelow: sequence, in: gaps)
        guard index < gaps.count, gaps[index].lowerBound <= sequence else { return true }
        let gap = gaps[index]
        switch (gap.lowerBound < sequence, gap.upperBound > sequence) {
        case (false, false): gaps.remove(at: index)
        case (true, false): gaps[index] = gap.lowerBound...(sequence - 1)
        case (false, true): gaps[index] = (sequence + 1)...gap.upperBound
        case (true, true):
            guard gaps.count < maxGaps else { return false }
            gaps[index] = gap.lowerBound...(sequence - 1)
            gaps.insert((sequence + 1)...gap.upperBound, at: index + 1)
        }
        return true
    }

    /// Returns the union of two states: a sequence number is missing only if both lack it.
    fileprivate func union(_ other: Self) -> Self {
        let greater = max(head, other.head)
        let localGaps = missing(below: greater)
        let otherGaps = other.missing(below: greater)
        var gaps: [ClosedRange<UInt64>] = []
        var (i, j) = (0, 0)
        while i < localGaps.count, j < otherGaps.count {
            let lower = max(localGaps[i].lowerBound, otherGaps[j].lowerBound)
            let upper = min(localGaps[i].upperBound, otherGaps[j].upperBound)
            if lower <= upper { gaps.append(lower...upper) }
            if localGaps[i].upperBound < otherGaps[j].upperBound { i += 1 } else { j += 1 }
        }
        return Self(head: greater, gaps: gaps)
    }

    /// Returns the gaps, plus the range from the head up to `other` if that is a higher head.
    private func missing(below other: UInt64) -> [ClosedRange<UInt64>] {
        head < other ? gaps + [(head + 1)...other] : gaps
    }

    fileprivate func bounded(maxGaps: Int) -> Self {
        guard gaps.count > maxGaps else { return self }
        return Self(head: gaps[maxGaps].lowerBound - 1, gaps: Array(gaps[..<maxGaps]))
    }
}
