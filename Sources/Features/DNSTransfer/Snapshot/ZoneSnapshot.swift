package import DNSWire

/// The records of one zone at one moment. It is immutable, and copying it takes constant time.
///
/// Successive snapshots of a zone share the storage of the names that have not changed.
package struct ZoneSnapshot: Sendable {
    /// The records that turn one snapshot into another, without the SOA. A new TTL replaces its whole RRset.
    package struct Difference: Sendable {
        package var removed: [ResourceRecord] = []
        package var added: [ResourceRecord] = []

        package var count: Int { removed.count + added.count }
    }

    package let apex: OwnerName
    /// The zone's own SOA, without any `SOAOverride`. Its serial is that of the zone file, or 0 if there is no file.
    package let soa: Zone.SOA
    /// Whether the SOA comes from a zone file.
    package let hasFile: Bool
    /// Whether the zone file is signed. Its SOA must then be transferred unchanged, and an `SOAOverride` is ignored.
    package let isPresigned: Bool
    let table: RecordTable

    /// The number of records, without the SOA.
    package var recordCount: Int { table.recordCount }

    /// A hash of all records except the SOA. Equal records have the same digest in every process and on every node. It
    /// is not cryptographic.
    package var digest: UInt64 { table.digest }

    /// All records except the SOA, decoded lazily. The apex comes first, every name precedes the names below it, and
    /// the records of an RRset are adjacent.
    package var records: Records { Records(chunks: table.chunks[...]) }

    /// Whether both snapshots have the same SOA and the same records.
    package func hasSameContent(as other: ZoneSnapshot) -> Bool {
        soa == other.soa && isPresigned == other.isPresigned && recordCount == other.recordCount
            && digest == other.digest
    }

    /// Returns the changes since an earlier snapshot of the zone, or nil if they have more than `limit` records.
    ///
    /// Shared storage is skipped, so the time is proportional to the change, plus one pointer comparison per 8 KiB.
    package func difference(from earlier: ZoneSnapshot, limit: Int = .max) -> Difference? {
        var difference = Difference()
        let isComplete = table.forEachChange(since: earlier.table) { before, after in
            let (old, new) = (before?.records ?? [], after?.records ?? [])
            let common = Set(old).intersection(new)
            difference.removed += old.filter { !common.contains($0) }
            difference.added += new.filter { !common.contains($0) }
            return difference.count <= limit
        }
        return isComplete ? difference : nil
    }

    /// An iterator over the records of a snapshot.
    package struct Records: Sequence, IteratorProtocol, Sendable {
        fileprivate var chunks: ArraySlice<RecordTable.Chunk>
        /// The index of the next name in the first chunk.
        private var position = 0
        /// The remaining records of the current name.
        private var pending: ArraySlice<ResourceRecord> = []

        fileprivate init(chunks: ArraySlice<RecordTable.Chunk>) { self.chunks = chunks }

        package mutating func next() -> ResourceRecord? {
            while pending.isEmpty, let chunk = chunks.first {
                pending = chunk[position].records[...]
                position += 1
                if position == chunk.count { (chunks, position) = (chunks.dropFirst(), 0) }
            }
            return pending.popFirst()
        }
    }
}
