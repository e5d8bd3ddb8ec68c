import RegistryStore

/// All records of one entry, for an undo.
package struct StoredEntry: Sendable {
    enum Condition: UInt8, Sendable { case complete, mayBeIncomplete, tooLarge }

    var condition: Condition = .complete
    var encoded: [RecordBytes] = []

    var isFound: Bool { !encoded.isEmpty || condition == .tooLarge }
    /// Whether some of its changes may have been evicted, or never written.
    package var mayBeIncomplete: Bool { condition != .complete }

    /// The records in the order in which they were made.
    package func records() -> [HistoryRecord] {
        encoded.compactMap(\.record).sorted { $0.dot.sequence < $1.dot.sequence }
    }

    /// The response to a peer.
    var bytes: [UInt8] {
        var writer = ByteWriter()
        writer.byte(condition.rawValue)
        for record in encoded { record.copy(to: &writer) }
        return writer.bytes
    }
}

extension StoredEntry {
    init?(bytes: [UInt8]) {
        guard let condition = bytes.first.flatMap(Condition.init) else { return nil }
        self.init(condition: condition, encoded: RecordBytes.split(Array(bytes.dropFirst())))
    }
}
