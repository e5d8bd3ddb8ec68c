/// An entry that is waiting for an instance ID held by another entry.
final class WaitingClaim: Sendable {
    let entry: Entry
    /// The sort key. Entries with lower keys get the ID first.
    let order: [UInt8]

    init(entry: Entry, order: [UInt8]) {
        self.entry = entry
        self.order = order
    }
}

/// The entries waiting for one instance ID, in the order in which they would get it.
final class WaitingClaims {
    private var tree = OrderedTree<WaitingClaimOrder>()

    var isEmpty: Bool { tree.isEmpty }
    var first: Entry? { tree.first(atOrAfter: [])?.entry }
    func insert(_ claim: WaitingClaim) { tree.insert(claim) }
    func remove(_ order: [UInt8]) { tree.remove(order) }
}

enum WaitingClaimOrder: TreeOrder {
    static func sortBytes(of element: WaitingClaim) -> SortBytes { SortBytes(element.order) }
}

extension NamespaceIndex {
    /// Returns the sort key that ranks an entry among the claimants of an ID. More recently written entries sort first.
    func claimOrder(key: [UInt8], version: Version, modRevision: Int64) -> [UInt8] {
        let numbers =
            ranksByRevision
            ? [UInt64(bitPattern: modRevision)] : [version.hlc, version.origin, version.sequence]
        // Inverting the big-endian bytes makes greater numbers sort first.
        return numbers.flatMap { number in
            stride(from: 56, through: 0, by: -8).map { ~UInt8(truncatingIfNeeded: number >> UInt64($0)) }
        } + key
    }

    /// Returns whether an entry may take an ID, because the ID is free or its holder ranks lower.
    ///
    /// - Parameters:
    ///   - isClaim: Whether the entry's value claims the ID. Claims outrank IDs derived from keys.
    ///   - order: The entry's `claimOrder`.
    func mayTake(_ id: String, isClaim: Bool, _ order: [UInt8], key: [UInt8]) -> Bool {
        guard let holder = find(id: id), holder.key != key else { return true }
        let claims = holder.claims(id)
        guard claims == isClaim else { return isClaim }
        let other = claimOrder(key: holder.key, version: holder.version, modRevision: holder.modRevision)
        return ByteOrder.compare(order, other) < 0
    }

    /// Returns the sort key of a waiting entry. Claims sort first.
    static func waitingOrder(isClaim: Bool, _ order: [UInt8]) -> [UInt8] { [isClaim ? 0 : 1] + order }
}
