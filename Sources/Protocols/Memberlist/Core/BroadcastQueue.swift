/// A priority queue of messages to gossip, ordered by fewest transmissions, then longest, then newest.
struct BroadcastQueue: Sendable {
    private struct Key: Hashable, Comparable {
        var transmits: Int
        var count: Int
        var id: UInt64

        static func < (left: Key, right: Key) -> Bool {
            if left.transmits != right.transmits { return left.transmits < right.transmits }
            if left.count != right.count { return left.count > right.count }
            return left.id > right.id
        }
    }

    private struct Item {
        var key: Key
        /// The node that the message is about, or nil for an application message.
        let name: NodeName?
        let message: [UInt8]
    }

    private let maxBytes: Int
    /// Sorted by key.
    private var items: [Item] = []
    private var keys: [NodeName: Key] = [:]
    private var nextID: UInt64 = 0
    private(set) var bytes = 0
    /// The number of messages dropped because of `maxBytes`.
    private(set) var dropped = 0

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    /// The number of queued messages.
    var count: Int { items.count }
    var isEmpty: Bool { items.isEmpty }

    func contains(_ name: NodeName) -> Bool { keys[name] != nil }

    /// Queues a message, replacing any queued message about the same node.
    mutating func insert(_ message: [UInt8], about name: NodeName?) {
        if let name, let key = keys[name] { remove(at: index(of: key)) }
        guard message.count <= maxBytes else {
            dropped += 1
            return
        }
        nextID += 1
        add(Item(key: Key(transmits: 0, count: message.count, id: nextID), name: name, message: message))
        while bytes > maxBytes, !items.isEmpty {
            remove(at: items.count - 1)
            dropped += 1
        }
    }

    /// Returns the messages for one packet and counts one transmission for each.
    ///
    /// - Parameters:
    ///   - room: The bytes available. On return, the bytes that remain.
    ///   - overhead: The framing bytes per message.
    ///   - limit: The number of transmissions after which a message leaves the queue.
    ///   - count: The maximum number of messages.
    mutating func take(room: inout Int, overhead: Int, limit: Int, count: Int) -> [[UInt8]] {
        // The shortest message is a type byte and an empty map.
        let minSize = overhead + 2
        var selected: [Int] = []
        for (index, item) in items.enumerated() {
            guard room >= minSize, selected.count < count else { break }
            guard item.message.count + overhead <= room else { continue }
            room -= item.message.count + overhead
            selected.append(index)
        }
        let sent = selected.map { items[$0] }
        for index in selected.reversed() { remove(at: index) }
        for var item in sent {
            item.key.transmits += 1
            if item.key.transmits < limit { add(item) }
        }
        return sent.map(\.message)
    }

    mutating func removeAll() {
        items = []
        keys = [:]
        bytes = 0
    }

    private mutating func add(_ item: Item) {
        items.insert(item, at: index(of: item.key))
        bytes += item.message.count
        if let name = item.name { keys[name] = item.key }
    }

    private mutating func remove(at index: Int) {
        guard items.indices.contains(index) else { return }
        let item = items.remove(at: index)
        bytes -= item.message.count
        if let name = item.name { keys[name] = nil }
    }

    /// Returns the index of the first item whose key is not less than `key`.
    private func index(of key: Key) -> Int {
        var low = 0
        var high = items.count
        while low < high {
            let middle = (low + high) / 2
            if items[middle].key < key { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
