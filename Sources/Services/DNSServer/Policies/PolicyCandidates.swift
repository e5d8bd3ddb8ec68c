import DNSWire
import RegistryStore

/// The records of a response that a policy applies to.
package struct PolicyCandidates {
    /// The most additional records of one SRV target. A target with more gets none.
    private static let maxTargetRecords = 64

    /// The records that lead to the candidates, which every response has.
    package let aliases: [PlainRecord]
    package let candidates: [PlainRecord]
    /// The additional records, by their lowercased owner names.
    let additionals: [[UInt8]: [PlainRecord]]

    /// Returns the additional records for an SRV target: its aliases, if any, and then its addresses.
    package func records(ofTarget target: [UInt8]) -> [PlainRecord] {
        var records: [PlainRecord] = []
        var names = [TreeName.folded(target)]
        var next = 0
        while next < names.count {
            let found = additionals[names[next]] ?? []
            guard records.count + found.count <= Self.maxTargetRecords else { return [] }
            records += found
            names += found.compactMap { $0.target.map(TreeName.folded) }.filter { !names.contains($0) }
            next += 1
        }
        return records
    }
}

/// The encoded records of a response that selects some of them for each query.
///
/// It holds every candidate, and each can be copied on its own: an answer points only to the question and to the
/// aliases before it, and an additional record only to the question and to the target of its SRV record.
struct CandidateBody {
    private(set) var writer: BodyWriter
    /// The weight of each candidate.
    let weights: [Double]
    /// The indices of each candidate's additional records. Candidates with the same target share them.
    private(set) var additionals: [Range<Int>] = []

    init(
        queryName: [UInt8], aliases: [PlainRecord], candidates: [PlainRecord],
        additionals recordsOfTarget: ([UInt8]) -> [PlainRecord]
    ) {
        writer = BodyWriter(queryName: queryName, expecting: aliases.count + candidates.count)
        weights = candidates.map { Double($0.weight) }
        var positions: [[UInt8]: Int] = [:]
        for alias in aliases {
            writer.append(alias, at: positions[alias.owner])
            if let target = writer.lastTarget { positions[target.name] = target.offset }
        }
        for candidate in candidates { writer.append(candidate, at: positions[candidate.owner]) }
        var ranges: [[UInt8]: Range<Int>] = [:]
        for candidate in candidates {
            guard let target = candidate.target.map(TreeName.folded) else {
                additionals.append(0..<0)
                continue
            }
            if ranges[target] == nil {
                let start = writer.records.count
                for record in recordsOfTarget(target) {
                    let isAtTarget = TreeName.folded(record.owner) == target
                    writer.append(record, at: isAtTarget ? SelectionPlan.targetPlaceholder : nil)
                }
                ranges[target] = start..<writer.records.count
            }
            additionals.append(ranges[target] ?? 0..<0)
        }
    }
}
