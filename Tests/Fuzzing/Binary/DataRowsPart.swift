import Foundation
import RegistryStore
import SQLite
import Synchronization

@testable import Persistence

/// Rows of the data file, each after a byte that selects its table. They must load into a consistent registry, and what
/// was decoded must survive encoding.
struct DataRowsPart: FuzzPart {
    /// Set in the table byte for a row with a wrong checksum.
    private static let damaged: UInt8 = 0x80

    /// An empty data file in memory.
    private static let database = Mutex(
        Result {
            let (released, database) = (try open("stopped"), try SQLiteDatabase(path: ":memory:", creating: true))
            let tables = try SQLiteStatement(released, "SELECT sql FROM sqlite_master WHERE type = 'table'")
            while try tables.step() { try database.execute(tables.text(0)) }
            try database.execute("PRAGMA user_version = 2")
            try RegistryFile.upgrade(database)
            return database
        })

    private static func open(_ state: String) throws -> SQLiteDatabase {
        try SQLiteDatabase.readingInPlace(SeedFiles.tests.appending(path: "Released/05b2778/\(state)/registry.db").path)
    }

    /// Slices of the data files that a released version wrote.
    func seeds() throws -> [[UInt8]] {
        var seeds: [[UInt8]] = []
        for state in ["stopped", "member"] {
            let database = try Self.open(state)
            let tables = DataTable.all.enumerated().map { index, table in
                // Newer tables do not exist in these files.
                ((try? table.rows(in: database)) ?? []).filter { $0.count < 1_000 }.map { [UInt8(index)] + $0 }
            }
            let (entries, facts) = (tables[0], Array(tables[1].joined()))
            seeds += stride(from: 0, to: entries.count, by: 3).map { Array(entries[$0...].prefix(3).joined()) }
            seeds += tables.dropFirst(2).map { facts + $0.prefix(3).joined() }
        }
        let rows = Self.smallFile()
        return seeds + [Array(rows.joined()), rows.flatMap { [$0[0] | Self.damaged] + $0.dropFirst() }]
    }

    /// A row of each table, with a history that refers to the entry.
    private static func smallFile() -> [[UInt8]] {
        func number(_ value: UInt8) -> [UInt8] { [0, 0, 0, 0, 0, 0, 0, value] }
        func field(_ bytes: some Sequence<UInt8>) -> [UInt8] { [1] + FuzzInput.chunk(Array(bytes)) }
        let (zero, one, two, team) = (number(0), number(1), number(2), field("team".utf8))
        let changes = [true, false].map { contentChanged in
            DurableChange(
                namespace: Namespace("team"), key: Array("team".utf8), kind: .write, contentChanged: contentChanged,
                isRenewal: false,
                before: .init(revisions: EntryRevisions(created: 1, modified: 1, puts: 1), lease: nil, value: [1]),
                after: EntryRevisions(created: 1, modified: 2, puts: 2))
        }
        let rows: [[[UInt8]]] = [
            [[0], team, team, zero, zero, one, one, one, one, one, zero, team, [0], one, one, one],
            [[1], field("revisions".utf8), field("1--1".utf8)],
            [[2], two, one, field(HistoryBytes.encode([DurableBatch(revision: 2, changes: changes)]))],
            [[3], one, one, one, team], [[4], two, number(9), field("2-3".utf8), one], [[5], team, team],
            [[6], team, team, one], [[7], one, team], [[8], one, one, two, one],
        ]
        return rows.map { Array($0.joined()) }
    }

    func run(_ bytes: [UInt8]) throws {
        let registry = try Registry.scratch()
        let loaded = try Self.database.withLock { result in
            let database = try result.get()
            try database.execute("BEGIN")
            defer { try? database.execute("ROLLBACK") }
            var input = FuzzInput(bytes)
            while !input.isEmpty {
                let selector = input.byte()
                let table = DataTable.all[Int(selector & ~Self.damaged) % DataTable.all.count]
                try table.insertRow(from: &input, isIntact: selector & Self.damaged == 0, into: database)
            }
            return try database.readRegistry(for: registry.reader)
        }
        try checkRoundTrips(loaded, SharedReader(registry.reader))
        _ = registry.restore(
            loaded.content, history: loaded.problems.isEmpty ? loaded.history : nil,
            isRenamed: loaded.metadata.node.map { $0 != registry.node } ?? false, above: loaded.metadata.reserved)
        try registry.checkInvariants()
    }

    private func checkRoundTrips(_ loaded: FileContents, _ reader: SharedReader) throws {
        // With a reader and the previous entry, decoding takes a shortcut for similar rows.
        var previous: DurableEntry?
        for entry in loaded.content.entries {
            guard case .entry(let again) = Row(entry).decode(for: reader, beside: previous), again == entry else {
                throw Finding("the entry changed: \(Row(entry))")
            }
            previous = again
        }
        for tombstone in loaded.content.tombstones {
            try checkEqual(Row(tombstone).decode(for: nil, beside: nil), .tombstone(tombstone), "tombstone")
        }
        for batch in (loaded.history?.pages ?? []).flatMap({ $0() }) where batch.revision >= 0 {
            try checkEqual(HistoryBytes.decode(HistoryBytes.encode([batch])), [batch], "history")
        }
        let ranges = loaded.metadata.revisionRanges
        try checkEqual(RevisionRangeText.ranges(RevisionRangeText.text(of: ranges)), ranges, "revision ranges")
    }
}
