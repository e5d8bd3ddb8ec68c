import RegistryStore

/// Remembers `createdIndex` across v2 updates, because the flat store does not preserve it.
///
/// A key without a record was last written by a set, which recreates it. A key that expires, or that another API
/// or node changes, leaves a stale record. Those are dropped whenever the table has doubled or has reached its limit.
/// If that frees no room, new records are not recorded, and those keys report their `modifiedIndex` as `createdIndex`.
/// With a data directory, records are persisted across restarts.
struct CreatedIndexTable: Sendable {
    /// The `createdIndex` of one key. It is stale once the key no longer has this `modifiedIndex`.
    struct Record: Sendable {
        let modifiedIndex: Int64
        let createdIndex: Int64

        init(modifiedIndex: Int64, createdIndex: Int64) {
            self.modifiedIndex = modifiedIndex
            self.createdIndex = createdIndex
        }

        /// Decodes a persisted record. Returns nil if the bytes are malformed.
        init?(_ bytes: [UInt8]) {
            var reader = ByteReader(bytes)
            guard let modified = try? reader.fixed64(), let created = try? reader.fixed64(), reader.isAtEnd else {
                return nil
            }
            self.init(modifiedIndex: Int64(bitPattern: modified), createdIndex: Int64(bitPattern: created))
        }

        var bytes: [UInt8] {
            var writer = ByteWriter()
            writer.fixed64(UInt64(bitPattern: modifiedIndex))
            writer.fixed64(UInt64(bitPattern: createdIndex))
            return writer.bytes
        }
    }

    /// A smaller table is pruned only if it is full.
    private static let minPruneCount = 64

    private(set) var records: [[UInt8]: Record] = [:]
    private var writesUntilPrune = 0
    private var countAfterPrune = 0
    /// The number of records that were rejected or dropped because of the limit.
    private(set) var forgotten = 0
    let capacity: Int

    init(capacity: Int) { self.capacity = capacity }

    /// Returns the `createdIndex` of the version of `key` that was written at `modifiedIndex`.
    func createdIndex(of key: [UInt8], modifiedIndex: Int64) -> Int64 {
        guard let record = records[key], record.modifiedIndex == modifiedIndex else { return modifiedIndex }
        return record.createdIndex
    }

    /// Whether stale records should be pruned to make room for a record on `key`.
    func needsPruning(for key: [UInt8]) -> Bool {
        let isDue: Bool =
            records.count >= capacity
            ? writesUntilPrune <= 0 : records.count >= max(Self.minPruneCount, 2 * countAfterPrune)
        return isDue && records[key] == nil
    }

    /// Replaces the records with those that are still valid, and returns the keys of the dropped ones.
    mutating func prune(to current: [[UInt8]: Record]) -> [[UInt8]] {
        let droppedKeys = records.keys.filter { current[$0] == nil }
        if records.count >= capacity {
            forgotten += droppedKeys.count
            // Avoid rescanning on every write when the table is full of valid records.
            writesUntilPrune = capacity / 4
        }
        (records, countAfterPrune) = (current, current.count)
        return droppedKeys
    }

    /// Records a record. Returns false if there is no room.
    mutating func insert(_ record: Record, of key: [UInt8]) -> Bool {
        guard records.count < capacity || records[key] != nil else {
            writesUntilPrune -= 1
            forgotten += 1
            return false
        }
        records[key] = record
        return true
    }

    /// Removes the record of a key that was recreated or deleted. Returns false if there was none.
    mutating func drop(_ key: [UInt8]) -> Bool { !records.isEmpty && records.removeValue(forKey: key) != nil }
}
