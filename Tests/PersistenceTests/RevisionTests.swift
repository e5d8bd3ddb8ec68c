import Foundation
import RegdnsTestKit
import SQLite
import Testing

@testable import Persistence
@testable import RegistryStore

@Suite("Revisions across restarts")
struct RevisionTests {
    private static func put(_ name: String, _ value: UInt8, lease: LeaseRequest = .permanent) -> Intent {
        .put(namespace: .default, key: key(name), value: .bytes([value]), lease: lease)
    }

    /// Returns the events that a watch on all keys receives after `revision`.
    private static func changeLog(_ registry: Registry, after revision: Int64) throws -> [String] {
        func text(_ entry: Entry?) -> String {
            guard let entry else { return "-" }
            return "\(registry.value(of: entry))@\(EntryRevisions(entry)) \(entry.lease?.rawValue ?? 0)"
        }
        return try registry.changes(after: revision).flatMap { batch in
            batch.changes.filter { !$0.isIDReassignment }.map { change in
                "\(batch.revision) \(change.kind) \(change.isRenewal) \(String(decoding: change.key, as: UTF8.self)) "
                    + "\(text(change.previous)) \(text(change.current))"
            }
        }
    }

    @Test("Restored history holds an instance once, and a value from an etcd client as it was written")
    func compactHistory() async throws {
        let directory = try TemporaryDirectory()
        let raw = Array(#"{ "service": "web", "id": "raw", "host": "10.0.0.1" }"#.utf8)
        let (start, before): (Int64, [String])
        do {
            let first = try PersistedRegistry(directory)
            start = first.registry.revision
            for id in ["a", "b", "raw"] {
                let instance = InstanceAttributes(
                    service: "web", id: id, tags: ["blue"], endpointType: "tcp", endpoint: "10.0.0.1:80")
                let registration = Registration(host: .ipv4(1), port: 80, instance: instance)
                let value: PutValue = id == "raw" ? .bytes(raw) : .registration(registration)
                let key = first.registry.layout.primaryKey(service: "web", id: id)
                try await first.writer.apply([.put(namespace: .default, key: key, value: value, lease: .permanent)])
                try await first.writer.apply([.delete(namespace: .default, key: key)])
            }
            before = try Self.changeLog(first.registry, after: start)
            first.persister.close()
        }

        let again = try PersistedRegistry(directory)
        #expect(try Self.changeLog(again.registry, after: start) == before)
        let removed = try again.registry.changes(after: start).flatMap(\.changes).compactMap(\.previous)
        try #require(removed.map(\.storedValue) == [nil, nil, raw])
        #expect(removed[0].common === removed[1].common)
        again.persister.close()
    }

    @Test(
        "The history and revision survive clean restarts after random operations",
        arguments: 0..<12 * SeededRandom.effort)
    func history(round: Int) async throws {
        var random = SeededRandom(test: "history over restarts \(round)")
        let (directory, clock) = (try TemporaryDirectory(), VirtualClock())
        var start: Int64 = 0
        var (before, last): ([String], Int64) = ([], 0)
        for life in 0..<3 {
            let persisted = try PersistedRegistry(directory, clock: clock)
            if life > 0 {
                #expect(persisted.registry.revision == last, "seed \(random.seed)")
                #expect(try Self.changeLog(persisted.registry, after: start) == before, "seed \(random.seed)")
                #expect(persisted.registry.inconsistency == nil)
            } else {
                start = persisted.registry.revision
            }
            for _ in 0..<random.below(60) {
                let name = "k\(random.below(5))"
                switch random.below(8) {
                case 0: try await persisted.writer.apply([.delete(namespace: .default, key: key(name))])
                case 1:
                    try await persisted.writer.apply([
                        Self.put(name, 1, lease: .own(milliseconds: 1_000)), Self.put("k9", UInt8(random.below(3))),
                    ])
                case 2:
                    clock.advance(milliseconds: 600)
                    _ = persisted.registry.expireDue()
                case 3:
                    _ = try? persisted.registry.apply([
                        .put(
                            namespace: .default, key: key("web/\(name)"),
                            value: .registration(registration("web", name, port: random.below(3))), lease: .permanent)
                    ])
                case 4: try await persisted.persister.settle()
                default: _ = try? persisted.registry.apply([Self.put(name, UInt8(random.below(3)))])
                }
            }
            (before, last) = (try Self.changeLog(persisted.registry, after: start), persisted.registry.revision)
            persisted.persister.close()
        }
    }

    @Test("After a crash, watches resume from persisted revisions but not from lost ones")
    func crash() async throws {
        let (directory, clock) = (try TemporaryDirectory(), VirtualClock())
        let persisted = try PersistedRegistry(directory, clock: clock)
        try await persisted.writer.apply([Self.put("a", 1)])
        let last = try await persisted.writer.apply([Self.put("a", 2)]).revision
        let crashed = try directory.copy()
        // Watchers see this write, but the crash loses it.
        let lost = try persisted.registry.apply([Self.put("a", 3)]).revision
        let again = try PersistedRegistry(crashed, clock: clock).registry
        let entry = try #require(again.entry(namespace: .default, key: key("a")))
        #expect(EntryRevisions(entry) == EntryRevisions(created: last - 1, modified: last, puts: 2))
        #expect(again.canFollow(fromRevision: last - 1) && again.canFollow(fromRevision: last + 1))
        #expect(try Self.changeLog(again, after: last - 1).count == 1)
        #expect(again.status(ofRevision: last) == .known && again.status(ofRevision: lost) == .unknown)
        #expect(!again.canFollow(fromRevision: lost + 1))
        #expect(again.revision > lost && again.canFollow(fromRevision: again.revision + 1))
    }

    @Test("Restoring a backup does not cause revisions to be reused", arguments: [false, true])
    func backup(hasItsTimes: Bool) async throws {
        let (directory, clock) = (try TemporaryDirectory(), VirtualClock())
        func live(_ value: UInt8) async throws -> Int64 {
            let persisted = try PersistedRegistry(directory, clock: clock)
            defer { persisted.persister.close() }
            return try await persisted.writer.apply([Self.put("a", value)]).revision
        }
        let first = try await live(1)
        let attributes = try FileManager.default.attributesOfItem(atPath: directory.file)
        let backup = try Data(contentsOf: URL(fileURLWithPath: directory.file))
        #expect(try await live(2) == first + 1)
        let later = try await live(3)
        #expect(later == first + 2)
        // Overwrite the file in place, as `cp` does, so that the inode stays the same.
        let file = try FileHandle(forWritingTo: URL(fileURLWithPath: directory.file))
        try file.truncate(atOffset: 0)
        try file.write(contentsOf: backup)
        try file.close()
        if hasItsTimes {
            let date = try #require(attributes[.modificationDate])
            try FileManager.default.setAttributes([.modificationDate: date], ofItemAtPath: directory.file)
        }
        let registry = try PersistedRegistry(directory, clock: clock).registry
        #expect(registry.canFollow(fromRevision: first + 1) && !registry.canFollow(fromRevision: later + 1))
        #expect(registry.revision > later)
    }

    @Test("A damaged file acts as a compaction, so all watchers must resync")
    func damage() async throws {
        let (directory, clock) = (try TemporaryDirectory(), VirtualClock())
        let last: Int64
        do {
            let persisted = try PersistedRegistry(directory, clock: clock)
            last = try await persisted.writer.apply([Self.put("a", 1)]).revision
            persisted.persister.close()
        }
        try SQLiteDatabase(path: directory.file, creating: false).execute("UPDATE history SET after = after + 1")
        let again = try PersistedRegistry(directory, clock: clock)
        #expect(again.start.damage != nil && again.start.entries == 1)
        #expect(!again.registry.canFollow(fromRevision: last + 1) && again.registry.revision > last)
        #expect(throws: RegistryError.self) { try again.registry.changes(after: last) }
    }

    @Test("Replacing the database with another registry's does not import its history")
    func foreignFile() async throws {
        let (directory, other, clock) = (try TemporaryDirectory(), try TemporaryDirectory(), VirtualClock())
        do {
            let persisted = try PersistedRegistry(other, clock: clock)
            for value in 1...5 as ClosedRange<UInt8> { try await persisted.writer.apply([Self.put("b", value)]) }
            persisted.persister.close()
        }
        let (start, last): (Int64, Int64)
        let expected: [String]
        do {
            let store = try PersistedRegistry(directory, clock: clock)
            start = store.registry.revision
            try await store.writer.apply([Self.put("a", 1)])
            for name in try directory.names("registry.db") {
                try FileManager.default.removeItem(atPath: directory.path + "/" + name)
            }
            try FileManager.default.copyItem(atPath: other.file, toPath: directory.file)
            store.persister.checkFile()
            try await store.persister.settle()
            try await store.writer.apply([Self.put("a", 2)])
            expected = try Self.changeLog(store.registry, after: start)
            last = store.registry.revision
            store.persister.close()
        }
        let again = try PersistedRegistry(directory, clock: clock).registry
        #expect(try Self.changeLog(again, after: start) == expected && again.revision == last)
    }

    @Test("A cluster node keeps its revision marker after a restart", arguments: [false, true])
    func marked(isCrash: Bool) async throws {
        let (directory, clock) = (try TemporaryDirectory(), VirtualClock())
        let crashed: TemporaryDirectory
        do {
            let persisted = try PersistedRegistry(directory, clock: clock)
            persisted.registry.beginRevisions(at: 1, marker: 9)
            try await persisted.writer.apply([Self.put("a", 0)])
            crashed = try directory.copy()
            persisted.persister.close()
        }
        let again = try PersistedRegistry(isCrash ? crashed : directory, clock: clock).registry
        for value in 1...100 as ClosedRange<UInt8> {
            #expect(ClusterRevisions.marker(of: try again.apply([Self.put("a", value)]).revision) == 9)
        }
    }

    @Test("Unchanged-value puts keep their revisions after the history is pruned")
    func equalPuts() async throws {
        let (directory, clock) = (try TemporaryDirectory(), VirtualClock())
        var limits = RegistryLimits()
        limits.feedEvents = 100
        var expected: [EntryRevisions] = []
        func revisions(_ registry: Registry) -> [EntryRevisions] {
            ["a", "b"].compactMap { registry.entry(namespace: .default, key: key($0)).map { EntryRevisions($0) } }
        }
        do {
            let persisted = try PersistedRegistry(directory, clock: clock, limits: limits)
            for _ in 0..<3 { for name in ["a", "b"] { _ = try persisted.registry.apply([Self.put(name, 1)]) } }
            for round in 0..<120 {
                for _ in 0..<50 { _ = try persisted.registry.apply([Self.put("b", 1)]) }
                if round % 10 == 0 { try await persisted.persister.settle() }
            }
            expected = revisions(persisted.registry)
            persisted.persister.close()
        }
        #expect(expected.map(\.puts) == [3, 6_003])
        let rows = try SQLiteDatabase(path: directory.file, creating: false).integer("SELECT sum(count) FROM history")
        #expect(try #require(rows) < 5_500)
        let found = revisions(try PersistedRegistry(directory, clock: clock, limits: limits).registry)
        #expect(found == expected)
    }

    @Test("API notes survive a restart, and deleted ones stay deleted")
    func notes() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        for number in 0..<3 as Range<UInt8> { persisted.persister.persist(note: [number], of: [number, 0]) }
        try await persisted.persister.settle()
        persisted.persister.persist(note: nil, of: [1, 0])
        persisted.persister.persist(note: [9], of: [2, 0])
        try await persisted.persister.settle()
        #expect(try PersistedRegistry(try directory.copy()).persister.persistedNotes == [[0, 0]: [0], [2, 0]: [9]])
    }

    @Test("A format 1 file is upgraded, and revisions continue above its reservation")
    func firstFormat() async throws {
        let directory = try TemporaryDirectory()
        let version = Version(hlc: 1 << 40, kind: .write, origin: 7, sequence: 1)
        let row = Row(
            DurableEntry(
                namespace: .default, key: key("a"), value: .bytes([1]), version: version, registeredAt: 5, lease: nil,
                ownLease: nil))
        var sum = Checksum()
        sum.add("reserved")
        sum.add("900000000000")
        let hex = key("a").map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }.joined()
        try SQLiteDatabase(path: directory.file, creating: true).execute(
            """
            CREATE TABLE entries(namespace TEXT NOT NULL, key BLOB NOT NULL, kind INTEGER NOT NULL,
              flags INTEGER NOT NULL, value BLOB, hlc INTEGER NOT NULL, origin INTEGER NOT NULL,
              sequence INTEGER NOT NULL, time INTEGER NOT NULL, lease INTEGER NOT NULL, length INTEGER NOT NULL,
              home TEXT, checksum INTEGER NOT NULL, PRIMARY KEY(namespace, key)) WITHOUT ROWID;
            CREATE TABLE leases(id INTEGER PRIMARY KEY, length INTEGER NOT NULL, suspended INTEGER NOT NULL, home TEXT,
              checksum INTEGER NOT NULL);
            CREATE TABLE origins(origin INTEGER PRIMARY KEY, head INTEGER NOT NULL, gaps TEXT NOT NULL,
              floor INTEGER NOT NULL, checksum INTEGER NOT NULL);
            CREATE TABLE facts(name TEXT PRIMARY KEY, value TEXT NOT NULL, checksum INTEGER NOT NULL) WITHOUT ROWID;
            INSERT INTO entries
              VALUES('default', x'\(hex)', 0, 0, x'01', \(1 << 40), 7, 1, 5, 0, 0, NULL, \(row.checksum));
            INSERT INTO facts VALUES('reserved', '900000000000', \(sum.value));
            PRAGMA application_id = \(RegistryFile.applicationID);
            PRAGMA user_version = 1;
            """)
        let revisions: EntryRevisions
        let last: Int64
        do {
            let persisted = try PersistedRegistry(directory)
            #expect(persisted.start.damage == nil && persisted.start.entries == 1)
            #expect(!persisted.registry.canFollow(fromRevision: 900_000_000_000))
            revisions = EntryRevisions(try #require(persisted.registry.entry(namespace: .default, key: key("a"))))
            #expect(revisions.created > 900_000_000_000 && revisions.puts == 1)
            last = persisted.registry.revision
            #expect(persisted.registry.canFollow(fromRevision: last))
            persisted.persister.close()
        }
        let again = try PersistedRegistry(directory).registry
        #expect(again.revision == last)
        #expect(again.entry(namespace: .default, key: key("a")).map { EntryRevisions($0) } == revisions)
    }
}
