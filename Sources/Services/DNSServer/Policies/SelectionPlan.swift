/// The precomputed numbers from which each response selects its records. `SelectionTable` is its packed form.
///
/// The first record is drawn with a probability proportional to its weight. With a limit, the others are found by
/// systematic sampling: each candidate has an interval on a circle, of at most `unit` and otherwise proportional to its
/// weight, and the response has the candidates at `limit` points that are `unit` apart. No interval can contain two
/// points, and each candidate appears with a probability of its interval's length divided by `unit`.
package struct SelectionPlan: Sendable {
    struct Candidate: Sendable {
        /// The sum of the scaled weights up to and including this candidate.
        let weightEnd: UInt32
        /// The end of its interval on the circle.
        let intervalEnd: UInt32
        /// The index after the last candidate with the same weight.
        let equalWeightsEnd: Int
        /// The indices of its additional records.
        let additionals: Range<Int>
    }

    /// The interval length of a candidate that is in every response. A limit has at most 10 bits.
    static var unit: Int { 1 << 20 }
    /// The pointer offset that stands for the SRV target in the owner name of an additional record.
    static var targetPlaceholder: Int { 0 }
    /// The approximate sum of the scaled weights.
    private static let weightScale = Double(1 << 31)
    /// Replaces a weight of 0, so that such candidates are chosen only if there are no others.
    private static let minWeight = 1e-6

    /// The number of candidates in each response.
    package let limit: Int
    /// False if all candidates are equally likely.
    let isWeighted: Bool
    private(set) var candidates: [Candidate] = []

    /// - Parameter weights: The weight of each candidate, in descending order if `isWeighted` is true.
    package init(weights: [Double], isWeighted: Bool, limit: Int, additionals: [Range<Int>]) {
        self.limit = min(limit, weights.count)
        self.isWeighted = isWeighted && weights.first != weights.last
        let weights = weights.map { self.isWeighted ? max($0, Self.minWeight) : 1 }
        // The sum of the weights from each index on, and the end of each run of equal weights.
        var rest = weights
        var runEnds = [Int](repeating: weights.count, count: weights.count)
        for index in weights.indices.dropLast().reversed() {
            rest[index] += rest[index + 1]
            runEnds[index] = weights[index] == weights[index + 1] ? runEnds[index + 1] : index + 1
        }
        // Without a limit, the intervals are not used.
        var freeSlots = self.limit < weights.count ? Double(self.limit) : 0
        var (weightEnd, intervalEnd): (UInt32, UInt32) = (0, 0)
        candidates.reserveCapacity(weights.count)
        for (index, weight) in weights.enumerated() {
            // The share that a heavy candidate cannot use goes to the lighter ones after it.
            let share = min(1, max(0, freeSlots) * weight / rest[index])
            freeSlots -= share
            weightEnd += max(1, UInt32(weight / rest[0] * Self.weightScale))
            // Rounding up keeps the circle at least `limit` units long, so the last point never passes the first.
            intervalEnd += max(1, UInt32((share * Double(Self.unit)).rounded(.up)))
            candidates.append(
                Candidate(
                    weightEnd: weightEnd, intervalEnd: intervalEnd, equalWeightsEnd: runEnds[index],
                    additionals: additionals[index]))
        }
    }
}
