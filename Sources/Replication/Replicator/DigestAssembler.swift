import RegistryStore

/// Reassembles long digests that were split into several packets. One part is enough to show that a node lacks
/// operations, but only the whole digest shows a divergence.
struct DigestAssembler: Sendable {
    /// The number of rows in every part but the last, which has fewer. Each row takes at most 34 bytes.
    static let rowsPerPart = 34
    /// The maximum number of digests being assembled. The oldest is dropped, and its peer sends another.
    private static let maxDigests = 8

    private struct Assembly: Sendable {
        let peer: String
        let clock: Int64
        let summary: ReplicaSummary
        /// The rows of each part, by its first origin, so that a duplicated packet counts once.
        var parts: [UInt64?: [ReplicaDigest.Origin]] = [:]
    }

    private var assemblies: [Assembly] = []

    /// Splits rows into parts. The last part is empty if necessary, so that the receiver can recognise it.
    static func split(_ rows: [ReplicaDigest.Origin]) -> [[ReplicaDigest.Origin]] {
        guard rows.count > rowsPerPart else { return [rows] }
        return stride(from: 0, through: rows.count, by: rowsPerPart).map {
            Array(rows[$0..<min($0 + rowsPerPart, rows.count)])
        }
    }

    /// Adds a part, and returns the digest once its last part and exactly `rowCount` rows have arrived.
    ///
    /// - Parameter rowCount: The number of origins that this node knows. A digest with another number cannot show a
    ///   divergence, so this also limits the rows that are buffered.
    mutating func add(_ part: DigestFrame, from peer: String, rowCount: Int) -> ReplicaDigest? {
        guard let rows = part.origins, rowCount > Self.rowsPerPart else { return nil }
        var assembly = Assembly(peer: peer, clock: part.clock, summary: part.summary)
        if let index = assemblies.firstIndex(where: { sameName($0.peer, peer) }) {
            let known = assemblies.remove(at: index)
            if known.clock == part.clock, known.summary == part.summary { assembly = known }
        }
        assembly.parts[rows.first?.origin] = rows
        let received = assembly.parts.values.reduce(0) { $0 + $1.count }
        if received == rowCount, assembly.parts.values.contains(where: { $0.count < Self.rowsPerPart }) {
            let all = assembly.parts.values.joined().sorted { $0.origin < $1.origin }
            return ReplicaDigest(summary: assembly.summary, origins: all)
        }
        if received <= rowCount { assemblies.append(assembly) }
        if assemblies.count > Self.maxDigests { assemblies.removeFirst() }
        return nil
    }
}
