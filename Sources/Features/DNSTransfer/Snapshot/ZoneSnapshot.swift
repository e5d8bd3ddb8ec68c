import DNSServer
import DNSWire

/// The records of one zone at one moment. It is immutable, and copying it takes constant time.
///
/// Successive snapshots of a zone share the storage of the names that have not changed.
struct ZoneSnapshot: Sendable {
    /// The records that turn one snapshot into another, without the SOA. A new TTL replaces its whole RRset.
    struct Difference: Sendable {
        var removed: [ResourceRecord] = []
        var added: [ResourceRecord] = []

        var count: Int { removed.count + added.count }
    }

    let apex: OwnerName
    /// The zone's own SOA, without any `SOAOverride`. Its serial is that of the zone file, or 0 if there is no file.
    let soa: Zone.SOA
    /// Whether the SOA comes from a zone file.
    let hasFile: Bool
    /// Whether the zone file is signed. Its SOA must then be transferred unchanged, and an `SOAOverride` is ignored.
    let isPresigned: Bool
    let table: RecordTable

    /// The number of records, without the SOA.
    var recordCount: Int { table.recordCount }

    /// A hash of all records except the SOA. Equal records have the same digest in every process and on every node. It
    /// is not cryptographic.
    var digest: UInt64 { table.digest }

    /// All records except the SOA, decoded lazily. The apex comes first, every name precedes the names below it, and
    /// the records of an RRset are adjacent.
    var records: Records { Records(table) }

    /// Whether both snapshots have the same SOA and the same records.
    func hasSameContent(as other: ZoneSnapshot) -> Bool {
        soa == other.soa && isPresigned == other.isPresigned && recordCount == other.recordCount
            && digest == other.digest
    }

    /// Returns the changes since an earlier snapshot of the zone, or nil if they have more than `limit` records.
    ///
    /// Shared storage is skipped, so the time is proportional to the change, plus one pointer comparison per chunk.
    func difference(from earlier: ZoneSnapshot, limit: Int = .max) -> Difference? {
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
    struct Records: Sequence, IteratorProtocol, Sendable {
        private var cursor: RecordTable.Cursor
        /// The remaining records of the current name.
        private var pending: ArraySlice<ResourceRecord> = []

        fileprivate init(_ table: RecordTable) { cursor = RecordTable.Cursor(table) }

        mutating func next() -> ResourceRecord? {
            while pending.isEmpty, let name = cursor.peek() {
                pending = name.records[...]
                cursor.advance()
            }
            return pending.popFirst()
        }
    }
}

extension Zone.SOA {
    /// Returns the SOA as queries see it under an override.
    func applying(_ override: SOAOverride) -> Zone.SOA {
        var soa = self
        soa.serial = override.serial
        soa.refresh = override.refresh ?? refresh
        soa.retry = override.retry ?? retry
        soa.expire = override.expire ?? expire
        return soa
    }
}

extension DNSView {
    /// Whether a snapshot has more records than its zone file, for example because of registrations. It is false if
    /// the file has been replaced since the snapshot was taken. Takes time linear in the size of the file.
    func hasRecordsBesidesFile(_ snapshot: ZoneSnapshot) -> Bool {
        let zones = base.zones
        guard let zone = zones.zone(containing: snapshot.apex.wire, table),
            zone.authority.apex == snapshot.apex.wire, zone.authority.serial == snapshot.soa.serial
        else { return false }
        var count = 0
        zone.names.forEach { node in
            let name = ZoneNode(zone: zone, node: node)
            for type in name.types { count += name[type]?.count ?? 0 }
        }
        return snapshot.recordCount > count
    }
}
