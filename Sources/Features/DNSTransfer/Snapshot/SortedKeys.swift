import DNSServer

/// The sort keys (`PackedName.key`) of a set of names, in order. Each key is assembled when it is read.
struct SortedKeys: RandomAccessCollection {
    private let labels: [[UInt8]]
    private let parentKeys: [[UInt8]]
    private var members: [NameSet.Member]

    init(_ names: NameSet) {
        let (labels, parentKeys): ([[UInt8]], [[UInt8]]) = (names.labels, names.parents.map(PackedName.key(of:)))
        (self.labels, self.parentKeys) = (labels, parentKeys)
        members = names.members.sorted { left, right in
            let (leftLabel, rightLabel): ([UInt8], [UInt8]) = (labels[Int(left.label)], labels[Int(right.label)])
            if left.parent == right.parent { return leftLabel.lexicographicallyPrecedes(rightLabel) }
            let (leftKey, rightKey): ([UInt8], [UInt8]) = (parentKeys[Int(left.parent)], parentKeys[Int(right.parent)])
            for offset in 0..<Swift.min(leftKey.count, rightKey.count) where leftKey[offset] != rightKey[offset] {
                return leftKey[offset] < rightKey[offset]
            }
            // One parent is above the other. No label is a prefix of another, because each starts with its length.
            return leftKey.count < rightKey.count
                ? !rightKey[leftKey.count...].lexicographicallyPrecedes(leftLabel)
                : leftKey[rightKey.count...].lexicographicallyPrecedes(rightLabel)
        }
    }

    var startIndex: Int { 0 }
    var endIndex: Int { members.count }

    subscript(index: Int) -> [UInt8] { parentKeys[Int(members[index].parent)] + labels[Int(members[index].label)] }

    /// Removes and returns the matching keys.
    mutating func take(where matches: ([UInt8]) -> Bool) -> [[UInt8]] {
        let positions: [Int] = indices.filter { matches(self[$0]) }
        let (keys, taken): ([[UInt8]], Set<NameSet.Member>) = (
            positions.map { self[$0] }, Set(positions.map { members[$0] })
        )
        members.removeAll(where: taken.contains)
        return keys
    }
}
