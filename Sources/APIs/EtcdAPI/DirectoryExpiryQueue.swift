/// A binary min-heap of directories, ordered by expiry time. On a tie the shorter path comes first, because expiring a
/// parent also removes its descendants.
struct DirectoryExpiryQueue: Sendable {
    private struct Item: Sendable {
        let end: Int64
        let path: [UInt8]

        func precedes(_ other: Item) -> Bool { (end, path.count) < (other.end, other.path.count) }
    }

    private var items: [Item] = []

    var count: Int { items.count }

    /// The directory that expires first, or nil if the queue is empty.
    var first: (path: [UInt8], end: Int64)? { items.first.map { ($0.path, $0.end) } }

    mutating func add(_ path: [UInt8], end: Int64) {
        items.append(Item(end: end, path: path))
        var offset = items.count - 1
        while offset > 0, items[offset].precedes(items[(offset - 1) / 2]) {
            items.swapAt(offset, (offset - 1) / 2)
            offset = (offset - 1) / 2
        }
    }

    mutating func removeFirst() {
        guard let last = items.popLast(), !items.isEmpty else { return }
        items[0] = last
        var offset = 0
        while true {
            let children = (2 * offset + 1)..<min(2 * offset + 3, max(items.count, 2 * offset + 1))
            guard let earliest = children.min(by: { items[$0].precedes(items[$1]) }),
                items[earliest].precedes(items[offset])
            else { return }
            items.swapAt(offset, earliest)
            offset = earliest
        }
    }
}
