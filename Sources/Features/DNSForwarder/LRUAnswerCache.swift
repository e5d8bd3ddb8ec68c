import DNSServer

/// An LRU cache with O(1) operations, limited by both entry count and total size. Not thread-safe.
///
/// Values can also be read through `ForwardCache`, which bypasses this cache. It therefore calls `wasUsed` before
/// evicting an entry, and `didRemove` after removing one.
struct LRUAnswerCache<Value> {
    private struct Slot {
        var key: QuestionKey
        var value: Value
        var size: Int
        /// The slot indices of the neighbours in the LRU list, or `none` at either end.
        var newer: Int
        var older: Int
    }

    private static var none: Int { -1 }

    /// The maximum number of recently used entries that one eviction skips.
    private static var maxSkipped: Int { 16 }

    private var capacity: Int
    private let maxBytes: Int
    private let wasUsed: @Sendable (QuestionKey) -> Bool
    private let didRemove: @Sendable (QuestionKey) -> Void
    private var slots: [Slot] = []
    private var indices: [QuestionKey: Int] = [:]
    private var newest = Self.none
    private var oldest = Self.none

    /// The total size of all entries in bytes.
    private(set) var totalBytes = 0
    /// The number of entries evicted to stay within the limits.
    private(set) var evictions = 0
    var count: Int { indices.count }

    /// A `capacity` of 0 disables the cache.
    init(
        capacity: Int, maxBytes: Int, wasUsed: @escaping @Sendable (QuestionKey) -> Bool = { _ in false },
        didRemove: @escaping @Sendable (QuestionKey) -> Void = { _ in }
    ) {
        self.capacity = max(0, capacity)
        self.maxBytes = maxBytes
        self.wasUsed = wasUsed
        self.didRemove = didRemove
    }

    /// Evicts the least recently used entry.
    private mutating func evict() {
        var skipped = 0
        while skipped < Self.maxSkipped, oldest != newest, wasUsed(slots[oldest].key) {
            let index = oldest
            unlink(index)
            linkAsNewest(index)
            skipped += 1
        }
        remove(slots[oldest].key)
        evictions += 1
    }

    /// Changes the capacity, evicting entries if necessary.
    mutating func setCapacity(_ capacity: Int) {
        self.capacity = max(0, capacity)
        while count > self.capacity, oldest != Self.none { evict() }
    }

    /// Returns the value for `key` and marks it as the most recently used.
    mutating func value(for key: QuestionKey) -> Value? {
        guard let index = indices[key] else { return nil }
        if index != newest {
            unlink(index)
            linkAsNewest(index)
        }
        return slots[index].value
    }

    /// Inserts or replaces the value for `key`. A value larger than an eighth of the size limit is not cached, so that
    /// one response cannot flush the others. Returns whether the value was cached.
    @discardableResult
    mutating func insert(_ value: Value, size: Int, for key: QuestionKey) -> Bool {
        remove(key)
        guard capacity > 0, size <= maxBytes / 8 else { return false }
        while count >= capacity || totalBytes + size > maxBytes, oldest != Self.none { evict() }
        let index = slots.count
        slots.append(Slot(key: key, value: value, size: size, newer: Self.none, older: Self.none))
        indices[key] = index
        totalBytes += size
        linkAsNewest(index)
        return true
    }

    /// Returns the value for `key` without changing its LRU position.
    func peek(_ key: QuestionKey) -> Value? { indices[key].map { slots[$0].value } }

    /// Replaces an existing value without changing its size or LRU position.
    mutating func replace(_ key: QuestionKey, with value: Value) {
        if let index = indices[key] { slots[index].value = value }
    }

    /// Drops the entry, if there is one.
    mutating func remove(_ key: QuestionKey) {
        guard let index = indices.removeValue(forKey: key) else { return }
        didRemove(key)
        unlink(index)
        totalBytes -= slots[index].size
        // Move the last slot into the gap to keep the array dense.
        let last = slots.count - 1
        if index != last {
            let moved = slots[last]
            slots[index] = moved
            indices[moved.key] = index
            if moved.newer == Self.none { newest = index } else { slots[moved.newer].older = index }
            if moved.older == Self.none { oldest = index } else { slots[moved.older].newer = index }
        }
        slots.removeLast()
    }

    /// The keys from most to least recently used.
    var keysByUse: [QuestionKey] {
        var keys: [QuestionKey] = []
        var index = newest
        while index != Self.none {
            keys.append(slots[index].key)
            index = slots[index].older
        }
        return keys
    }

    private mutating func unlink(_ index: Int) {
        let (newer, older) = (slots[index].newer, slots[index].older)
        if newer == Self.none { newest = older } else { slots[newer].older = older }
        if older == Self.none { oldest = newer } else { slots[older].newer = newer }
    }

    private mutating func linkAsNewest(_ index: Int) {
        slots[index].newer = Self.none
        slots[index].older = newest
        if newest == Self.none { oldest = index } else { slots[newest].newer = index }
        newest = index
    }
}
