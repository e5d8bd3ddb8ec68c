import RegistryStore

@testable import History

/// A chunk of the history, from its file or from a peer. Whatever decodes must also render and encode.
struct HistoryPart: FuzzPart {
    func seeds() throws -> [[UInt8]] {
        let value = PutValue.bytes(Array(#"{"host":"10.0.0.1"}"#.utf8))
        let drain = DrainRecord(.host(.ipv4(0x0a00_0001)), reason: "disk", since: 1)
        let changes = try Registry.scratch().apply([
            .put(
                namespace: Namespace("default", .health), key: drain.target.key, value: .bytes(drain.value),
                lease: .permanent),
            .put(namespace: .default, key: Array("/skydns/local/skydns/web/a".utf8), value: value, lease: .permanent),
        ]).changes
        let lease = LeaseTerms(milliseconds: 30_000, isSuspended: false, sharedID: LeaseID(7))
        return changes.compactMap(\.current).compactMap { entry in
            HistoryRecord(
                id: .min, dot: entry.version.dot, cause: .request, before: RecordedState(entry, lease: nil),
                after: RecordedState(entry, lease: lease)
            ).map(Self.encoded)
        }
    }

    func run(_ input: [UInt8]) throws {
        for record in RecordBytes.split(input).compactMap(\.record) {
            _ = HistoryEntry([record], count: 1, isUndoable: record.isUndoable, in: .default, node: "n1")
            let bytes = Self.encoded(record)
            try checkEqual(RecordBytes.split(bytes).compactMap(\.record).map(Self.encoded), [bytes], "encoding")
        }
    }

    private static func encoded(_ record: HistoryRecord) -> [UInt8] {
        var chunk = ByteWriter()
        RecordBytes.append(record, name: 0, to: &chunk)
        return chunk.bytes
    }
}
