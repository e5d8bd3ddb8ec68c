import DequeModule
import RegistryStore

/// A queue of keys whose changes must be announced, ordered by fewest sends, then oldest. A key is queued once however
/// often it changes, and its latest operation at send time is announced.
struct AnnouncementQueue: Sendable {
    struct Key: Hashable, Sendable {
        let namespace: Namespace
        let key: [UInt8]

        /// The approximate memory used by a queued key, in bytes.
        var cost: Int { key.count + namespace.text.utf8.count + 96 }
    }

    private struct Item: Sendable {
        var version: Version
        /// Identifies the item's current slot in `levels`.
        var serial: UInt64
        var sends = 0
        /// When this version was queued, in monotonic milliseconds.
        let at: Int64
    }

    private struct Slot: Sendable {
        let key: Key
        let serial: UInt64
    }

    private let maxBytes: Int
    private var items: [Key: Item] = [:]
    /// One FIFO per send count. A slot whose serial differs from its item's is stale and is skipped.
    private var levels: [Deque<Slot>] = []
    /// The number of slots in all levels, including stale ones.
    private var slotCount = 0
    /// The serial of the most recently added slot.
    private(set) var lastSerial: UInt64 = 0
    private(set) var bytes = 0

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    var count: Int { items.count }

    /// Queues a key, or resets its send count if `version` is newer.
    ///
    /// - Returns: False if the queue is full.
    mutating func add(_ key: Key, _ version: Version, now: Int64) -> Bool {
        if let item = items[key] {
            guard item.version < version else { return true }
        } else {
            guard bytes + key.cost <= maxBytes else { return false }
            bytes += key.cost
        }
        enqueue(key, Item(version: version, serial: 0, at: now))
        return true
    }

    /// Counts another node's announcement of the same version as one send.
    mutating func recordDuplicate(_ key: Key, _ version: Version, limit: Int) {
        guard var item = items[key], item.version == version else { return }
        item.sends += 1
        if item.sends >= limit { remove(key) } else { enqueue(key, item) }
    }

    private mutating func enqueue(_ key: Key, _ item: Item) {
        lastSerial += 1
        var item = item
        item.serial = lastSerial
        items[key] = item
        while levels.count <= item.sends { levels.append([]) }
        levels[item.sends].append(Slot(key: key, serial: lastSerial))
        slotCount += 1
        if slotCount > 2 * items.count + 1024 { removeStaleSlots() }
    }

    private mutating func removeStaleSlots() {
        for level in levels.indices { levels[level].removeAll { items[$0.key]?.serial != $0.serial } }
        slotCount = levels.reduce(0) { $0 + $1.count }
    }

    private mutating func removeFirst(of level: Int) {
        levels[level].removeFirst()
        slotCount -= 1
    }

    private mutating func remove(_ key: Key) {
        if items.removeValue(forKey: key) != nil { bytes -= key.cost }
    }

    /// Drops keys that were queued before `time` and never sent. Peers have found them through digests by now.
    ///
    /// - Returns: The number of keys dropped.
    mutating func dropUnsent(before time: Int64) -> Int {
        guard !levels.isEmpty else { return 0 }
        var dropped = 0
        while let slot = levels[0].first {
            if let item = items[slot.key], item.serial == slot.serial {
                guard item.at < time else { break }
                remove(slot.key)
                dropped += 1
            }
            removeFirst(of: 0)
        }
        return dropped
    }

    /// Offers keys for one message until `accept` reports that it is full. Each accepted key counts as `sends` sends.
    ///
    /// - Parameters:
    ///   - serial: Keys queued after this serial are skipped, so that a key is sent at most once per round.
    ///   - accept: Decides whether a key goes into the message.
    mutating func take(sends: Int, limit: Int, through serial: UInt64, _ accept: (Key) -> Acceptance) {
        var sent: [(Key, Item)] = []
        search: for level in levels.indices {
            while let slot = levels[level].first {
                guard let item = items[slot.key], item.serial == slot.serial else {
                    removeFirst(of: level)
                    continue
                }
                guard slot.serial <= serial else { break }
                if level >= limit {
                    remove(slot.key)
                    removeFirst(of: level)
                    continue
                }
                switch accept(slot.key) {
                case .full: break search
                case .included: sent.append((slot.key, item))
                case .discarded: remove(slot.key)
                }
                removeFirst(of: level)
            }
        }
        for (key, item) in sent {
            var item = item
            item.sends += sends
            if item.sends >= limit { remove(key) } else { self.enqueue(key, item) }
        }
    }

    enum Acceptance {
        case included
        /// The message is full.
        case full
        /// The key cannot be announced and is removed from the queue.
        case discarded
    }

    mutating func removeAll() {
        items = [:]
        levels = []
        slotCount = 0
        bytes = 0
    }
}
