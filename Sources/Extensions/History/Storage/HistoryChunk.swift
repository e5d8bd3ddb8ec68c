import RegistryStore

/// The records that share a row of the file. A row for each would cost as much as the registry's own write.
struct HistoryChunk: Sendable {
    struct Group: Hashable, Sendable {
        let tenant: Namespace
        let lane: HistoryRecord.Lane
        let isOwn: Bool
        /// The second of the IDs. The records of a long command would otherwise keep interrupting newer chunks.
        let period: Int64
    }

    /// A chunk is closed once it has this size.
    static let fullBytes: Int = 16_000
    /// The greatest difference between two IDs in a chunk, which limits the search for one.
    static let maxSpan: Int64 = HistoryID(unixMilliseconds: 1_000).number

    let group: Group
    private(set) var first: HistoryID = .max
    private(set) var last: HistoryID = .min
    private(set) var names: Set<Int64> = []
    private(set) var records: ByteWriter = ByteWriter()

    /// The approximate size in the file, with the indexes.
    var storedBytes: Int { records.bytes.count + 3 * group.tenant.text.utf8.count + 100 + 32 * names.count }

    /// Encodes changes, and passes on each chunk as soon as it is complete. Returns the number of records.
    static func pack<Failure>(
        _ changes: [PendingChange], into write: (HistoryChunk) throws(Failure) -> Void
    ) throws(Failure) -> Int {
        var open: [Group: HistoryChunk] = [:]
        var count: Int = 0
        for pending in changes {
            guard let record = pending.record else { continue }
            let namespace: Namespace = pending.change.namespace
            // One lane holds all that an undo of a command reverts, so that a partial eviction is noticed.
            let lane: HistoryRecord.Lane =
                record.lane == .writes && pending.author?.isCommand == true ? .deletes : record.lane
            let group = Group(
                tenant: record.state.kind == .instance ? namespace : namespace.with(.registrations), lane: lane,
                isOwn: pending.countsAsOwn(record), period: record.id.number / maxSpan)
            if let full = open[group, default: HistoryChunk(group: group)].add(record) { try write(full) }
            count += 1
        }
        for chunk in open.values { try write(chunk) }
        return count
    }

    /// Adds a record. If it does not fit, this becomes a new chunk, and the former one is returned.
    private mutating func add(_ record: HistoryRecord) -> HistoryChunk? {
        let isFull: Bool = records.bytes.count >= Self.fullBytes
        let full: HistoryChunk? = isFull ? exchange(&self, with: HistoryChunk(group: group)) : nil
        let name: Int64 = RecordBytes.nameHash(record.state.indexedName)
        first = min(first, record.id)
        last = max(last, record.id)
        names.insert(name)
        RecordBytes.append(record, name: name, to: &records)
        return full
    }
}
