import RegistryStore

/// Encodes the changes of a range of revisions for a row of the `history` table.
enum HistoryBytes {
    /// The format version, which is the first byte of the encoding.
    private static let formatVersion: UInt8 = 1

    private enum Flag {
        /// The mask for the `OperationKind`, in the lowest two bits.
        static let kind: UInt8 = 3
        static let contentChanged: UInt8 = 4
        static let renewal: UInt8 = 8
        /// `before`, `after` and `value` mark which of the old state, new revisions and old value are encoded.
        static let before: UInt8 = 16
        static let after: UInt8 = 32
        static let value: UInt8 = 64
        /// The namespace differs from that of the previous change.
        static let namespace: UInt8 = 128
    }

    /// Encodes batches, which must be in increasing revision order.
    static func encode(_ batches: [DurableBatch]) -> [UInt8] {
        var writer = ByteWriter()
        writer.byte(formatVersion)
        writer.varint(batches.count)
        var revision: Int64 = 0
        var namespace = Namespace.default
        for batch in batches {
            writer.varint(Int(batch.revision - revision))
            revision = batch.revision
            writer.varint(batch.changes.count)
            for change in batch.changes { write(change, at: revision, &namespace, to: &writer) }
        }
        return writer.bytes
    }

    private static func write(
        _ change: DurableChange, at revision: Int64, _ namespace: inout Namespace, to writer: inout ByteWriter
    ) {
        var flags = change.kind.rawValue & Flag.kind
        if change.contentChanged { flags |= Flag.contentChanged }
        if change.isRenewal { flags |= Flag.renewal }
        if change.before != nil { flags |= Flag.before }
        if change.after != nil { flags |= Flag.after }
        if change.before?.value != nil { flags |= Flag.value }
        if change.namespace != namespace { flags |= Flag.namespace }
        writer.byte(flags)
        if change.namespace != namespace { writer.text(change.namespace.text) }
        namespace = change.namespace
        writer.string(change.key)
        if let after = change.after { write(after, at: revision, to: &writer) }
        guard let before = change.before else { return }
        write(before.revisions, at: revision, to: &writer)
        writer.varint(UInt64(bitPattern: before.lease?.rawValue ?? 0))
        if let value = before.value { writer.string(value) }
    }

    /// Writes the revisions as distances from `revision`, which makes their varints short.
    private static func write(_ revisions: EntryRevisions, at revision: Int64, to writer: inout ByteWriter) {
        writer.signed(Int(revision &- revisions.created))
        writer.signed(Int(revision &- revisions.modified))
        writer.signed(Int(revisions.puts))
    }

    /// Decodes batches, or returns nil if the bytes are malformed.
    static func decode(_ bytes: [UInt8]) -> [DurableBatch]? {
        var reader = ByteReader(bytes)
        guard (try? reader.byte()) == formatVersion, let batches = try? reader.batches(), reader.isAtEnd else {
            return nil
        }
        return batches
    }

    fileprivate static func change(
        _ reader: inout ByteReader, at revision: Int64, _ namespace: inout Namespace
    ) throws(ByteError) -> DurableChange {
        let flags = try reader.byte()
        guard let kind = OperationKind(rawValue: flags & Flag.kind) else { throw reader.malformed(.change) }
        if flags & Flag.namespace != 0 { namespace = Namespace(text: try reader.text()) }
        let key = try reader.string()
        let after = flags & Flag.after != 0 ? try revisions(&reader, at: revision) : nil
        var before: DurableChange.Before?
        if flags & Flag.before != 0 {
            let revisions = try revisions(&reader, at: revision)
            let lease = Int64(bitPattern: try reader.varint())
            before = DurableChange.Before(
                revisions: revisions, lease: lease == 0 ? nil : LeaseID(lease),
                value: flags & Flag.value != 0 ? try reader.string() : nil)
        }
        return DurableChange(
            namespace: namespace, key: key, kind: kind, contentChanged: flags & Flag.contentChanged != 0,
            isRenewal: flags & Flag.renewal != 0, before: before, after: after)
    }

    private static func revisions(
        _ reader: inout ByteReader, at revision: Int64
    ) throws(ByteError) -> EntryRevisions {
        let (created, modified) = (Int64(try reader.signed()), Int64(try reader.signed()))
        return EntryRevisions(
            created: revision &- created, modified: revision &- modified, puts: Int64(try reader.signed()))
    }
}

extension ByteField {
    fileprivate static let change = ByteField("change")
}

extension ByteReader {
    fileprivate mutating func batches() throws(ByteError) -> [DurableBatch] {
        var revision: Int64 = 0
        var namespace = Namespace.default
        var batches: [DurableBatch] = []
        for _ in 0..<(try count()) {
            revision = revision &+ (try int(.change))
            var changes: [DurableChange] = []
            for _ in 0..<(try count()) { changes.append(try HistoryBytes.change(&self, at: revision, &namespace)) }
            batches.append(DurableBatch(revision: revision, changes: changes))
        }
        return batches
    }
}

/// Encodes revision ranges as comma-separated `first-last-marker` triples. `last` is empty for a range that is still
/// open, and `marker` identifies the cluster node that issued the revisions.
enum RevisionRangeText {
    static func text(of ranges: [RevisionRange]) -> String {
        ranges.map { "\($0.first)-\($0.last.map(String.init) ?? "")-\($0.marker)" }.joined(separator: ",")
    }

    /// Parses the ranges, or returns nil if the text is malformed.
    static func ranges(_ text: String) -> [RevisionRange]? {
        var ranges: [RevisionRange] = []
        for part in text.split(separator: ",") {
            let numbers = part.split(separator: "-", omittingEmptySubsequences: false)
            guard numbers.count == 3, let first = Int64(numbers[0]), let marker = UInt8(numbers[2]) else { return nil }
            let last = Int64(numbers[1])
            guard last != nil || numbers[1].isEmpty else { return nil }
            ranges.append(RevisionRange(first: first, last: last, marker: marker))
        }
        return ranges
    }
}
