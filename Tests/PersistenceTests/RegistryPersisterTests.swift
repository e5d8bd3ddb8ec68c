import Files
import Foundation
import RegdnsTestKit
import SQLite
import Synchronization
import Testing

@testable import Persistence
@testable import RegistryStore

@Suite("Group commits and disk failures")
struct RegistryPersisterTests {
    private func put(_ name: String, _ value: [UInt8] = [1]) -> Intent {
        .put(namespace: .default, key: key(name), value: .bytes(value), lease: .permanent)
    }

    @Test("Concurrent writes are batched into groups")
    func groups() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory, sync: .always)
        let (writer, before) = (persisted.writer, persisted.persister.counts)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for task in 0..<16 {
                group.addTask {
                    for count in 0..<20 { try await writer.apply([put("w\(task)-\(count)")]) }
                }
            }
            try await group.waitForAll()
        }
        let counts = persisted.persister.counts
        #expect(counts.rows - before.rows >= 320)
        #expect(counts.groups - before.groups < 320 && counts.syncs >= counts.groups - before.groups)
        #expect(try PersistedRegistry(try directory.copy()).content == persisted.content)
    }

    @Test(
        "A full disk rejects writes but not heartbeats or expiry, and recovers when space is freed")
    func full() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        let writer = persisted.writer
        let leased = Intent.put(
            namespace: .default, key: key("web/1"), value: .registration(registration("web", "1")),
            lease: .own(milliseconds: 10_000))
        try await writer.apply([leased])
        func limit(_ pages: Int64) throws {
            try persisted.persister.disk.withLock { disk in
                try disk.file?.database.execute("PRAGMA max_page_count = \(pages)")
            }
        }
        try limit(1)
        await #expect(throws: RegistryError.self) {
            try await writer.apply([put("big", [UInt8](repeating: 1, count: 50_000))])
        }
        #expect(persisted.persister.failure?.contains("full") == true)
        // The write is applied and will be persisted later. Repeating it returns the same error.
        #expect(!persisted.persister.isSettled)
        await #expect(throws: RegistryError.self) {
            try await writer.apply([put("big", [UInt8](repeating: 1, count: 50_000))])
        }
        // Other writes are rejected before they are applied.
        let revision = persisted.registry.revision
        await #expect(throws: RegistryError.self) { try await writer.apply([put("other")]) }
        await #expect(throws: RegistryError.self) { try await writer.grantLease(id: nil, milliseconds: 5_000) }
        #expect(throws: RegistryError.self) { try persisted.registry.transact([.intent(put("other"))]) }
        #expect(persisted.registry.revision == revision)
        #expect(persisted.registry.entry(namespace: .default, key: key("other")) == nil)
        persisted.clock.advance(milliseconds: 9_000)
        try await writer.renew(namespace: .default, id: "1")
        persisted.clock.advance(milliseconds: 9_000)
        // An unchanged-value put renews the lease even though it returns an error.
        await #expect(throws: RegistryError.self) { try await writer.apply([leased]) }
        persisted.clock.advance(milliseconds: 9_000)
        #expect(persisted.registry.expireDue() == nil)
        // Expiry continues too.
        persisted.clock.advance(milliseconds: 9_000)
        #expect(persisted.registry.expireDue() != nil)

        try limit(1_000_000)
        try await persisted.persister.settle()
        #expect(persisted.persister.failure == nil && persisted.persister.isSettled)
        try await writer.apply([put("other")])
        let again = try PersistedRegistry(try directory.copy(), clock: persisted.clock)
        #expect(again.content == persisted.content)
    }

    @Test("A deleted or replaced database is recreated from the registry", arguments: [false, true])
    func gone(isReplaced: Bool) async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        try await persisted.writer.apply([put("a")])
        persisted.persister.persist(note: [7], of: [1])
        try await persisted.persister.settle()
        for name in try directory.names("registry.db") {
            try FileManager.default.removeItem(atPath: directory.path + "/" + name)
        }
        if isReplaced { try Data("other".utf8).write(to: URL(fileURLWithPath: directory.file)) }
        persisted.persister.checkFile()
        #expect(persisted.persister.failure != nil)
        #expect(throws: RegistryError.self) { try persisted.registry.apply([put("b")]) }
        try await persisted.persister.settle()
        #expect(persisted.persister.failure == nil)
        try await persisted.writer.apply([put("c")])
        let again = try PersistedRegistry(try directory.copy())
        #expect(again.content == persisted.content)
        #expect(again.persister.persistedNotes == [[1]: [7]])
        #expect(try directory.names("damaged").isEmpty != isReplaced)
    }

    @Test("Writes are rejected while the directory is missing")
    func directoryGone() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        try await persisted.writer.apply([put("a")])
        try FileManager.default.moveItem(atPath: directory.path, toPath: directory.path + "-moved")
        defer { try? FileManager.default.removeItem(atPath: directory.path + "-moved") }
        persisted.persister.checkFile()
        // A group written just before the failure reports its success afterwards.
        _ = persisted.persister.finish(persisted.persister.state.withLock { $0.begun }, nil)
        #expect(persisted.persister.failure != nil)
        #expect(throws: RegistryError.self) { try persisted.registry.apply([put("b")]) }
        await #expect(throws: RegistryError.self) { try await persisted.persister.settle() }
        #expect(persisted.persister.failure != nil)
        try FileManager.default.moveItem(atPath: directory.path + "-moved", toPath: directory.path)
        try await persisted.persister.settle()
        try await persisted.writer.apply([put("b")])
        #expect(try PersistedRegistry(try directory.copy()).content == persisted.content)
    }

    @Test("Fast writers wait for journal space, and an overflow causes a full rewrite")
    func room() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory) {
            $0.maxPendingEntries = 10
            $0.maxJournalEntries = 50
        }
        for count in 0..<10 { _ = try persisted.registry.apply([put("n\(count)")]) }
        #expect(!persisted.persister.hasRoom)
        try await persisted.writer.apply([put("waits")])
        #expect(persisted.persister.counts.backpressureWaits == 1 && persisted.persister.counts.waiting == 0)
        for count in 0..<200 { _ = try persisted.registry.apply([put("m\(count)")]) }
        #expect(persisted.persister.counts.waiting <= 50)
        // The discarded journal records still count as pending.
        #expect(!persisted.persister.hasRoom)
        try await persisted.persister.settle()
        #expect(try PersistedRegistry(try directory.copy()).content == persisted.content)
    }

    @Test("Replicated deletes respect the journal limit while nothing is written")
    func removals() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory) {
            $0.maxPendingEntries = 10
            $0.maxJournalEntries = 50
        }
        func removals(_ numbers: Range<Int>) -> [RemoteOperation] {
            numbers.map { number in
                RemoteOperation(
                    namespace: .default, key: key("r\(number)"),
                    version: Version(hlc: 9 << 16, kind: .delete, origin: 5, sequence: UInt64(number + 1)), value: nil)
            }
        }
        for number in 0..<40 { persisted.registry.merge(removals(number..<number + 1)) }
        #expect(!persisted.persister.hasRoom && persisted.registry.journalCount == 40)
        for number in 40..<500 {
            persisted.registry.merge(removals(number..<number + 1))
            #expect(persisted.registry.journalCount <= 50)
            #expect(persisted.registry.state.withLock { $0.core.tombstones.pendingUpdates?.count ?? 0 } <= 50)
        }
        #expect(!persisted.persister.hasRoom)
        try await persisted.persister.settle()
        #expect(persisted.persister.hasRoom)
        #expect(try PersistedRegistry(try directory.copy()).content == persisted.content)
        #expect(persisted.content.tombstones.count == 500)
    }

    @Test("A failed sync causes a full rewrite")
    func failedSync() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        for name in ["a", "b", "c"] { try await persisted.writer.apply([put(name)]) }
        let lease = try await persisted.writer.grantLease(id: nil, milliseconds: 5000)
        try persisted.persister.disk.withLock { disk in
            // Simulate writes that never reached the disk.
            try disk.file?.database.execute("DELETE FROM entries; DELETE FROM leases")
            // Syncing /dev/null always fails.
            disk.log = OpenFile("/dev/null", creating: false)
        }
        persisted.persister.syncLog()
        #expect(persisted.persister.failure?.contains("cannot sync") == true)
        #expect(throws: RegistryError.self) { try persisted.registry.apply([put("d")]) }
        try await persisted.persister.settle()
        #expect(persisted.persister.failure == nil)
        #expect(persisted.persister.disk.withLock { !$0.needsFullRewrite })
        let again = try PersistedRegistry(try directory.copy())
        #expect(again.content == persisted.content)
        #expect(again.content.entries.count == 3 && again.registry.lease(lease.id) != nil)
    }

    @Test("A missing WAL is a disk failure")
    func logGone() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        try await persisted.writer.apply([put("a")])
        try FileManager.default.removeItem(atPath: directory.file + "-wal")
        persisted.persister.disk.withLock { $0.log = nil }
        await #expect(throws: RegistryError.self) { try await persisted.writer.apply([put("b")]) }
        #expect(persisted.persister.failure?.contains("log") == true)
        try await persisted.persister.settle()
        try await persisted.writer.apply([put("c")])
        #expect(try PersistedRegistry(try directory.copy()).content == persisted.content)
    }

    @Test("Unchanged-value puts use only reserved revisions while the disk is failing")
    func numbers() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory) {
            $0.reservedAhead = 200
            $0.reservedLeft = 100
            $0.reservedForOthers = 20
        }
        let leased = Intent.put(
            namespace: .default, key: key("web/1"), value: .registration(registration("web", "1")),
            lease: .own(milliseconds: 10_000))
        try await persisted.writer.apply([leased])
        try persisted.persister.disk.withLock { disk in
            try disk.file?.database.execute("PRAGMA max_page_count = 1")
        }
        await #expect(throws: RegistryError.self) {
            try await persisted.writer.apply([put("big", [UInt8](repeating: 1, count: 50_000))])
        }
        let reserved = try PersistedRegistry(try directory.copy()).start.metadata.reserved
        var taken = 0
        while taken < 1000, (try? persisted.registry.apply([leased])) != nil { taken += 1 }
        #expect(taken > 100 && persisted.registry.revision == reserved - 20)
        // Heartbeats use no revisions, and expiry can use the remaining ones.
        try await persisted.writer.renew(namespace: .default, id: "1")
        persisted.clock.advance(milliseconds: 10_000)
        #expect(persisted.registry.expireDue() != nil)
        try persisted.persister.disk.withLock { disk in
            try disk.file?.database.execute("PRAGMA max_page_count = 1000000")
        }
        try await persisted.persister.settle()
        try await persisted.writer.apply([leased])
        #expect(try PersistedRegistry(try directory.copy()).start.metadata.reserved > persisted.registry.revision)
    }

    @Test("An external reader makes the WAL grow, with a warning, until it finishes")
    func longLog() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory) { $0.checkpointThreshold = 50_000 }
        try await persisted.writer.apply([put("a")])
        let reader = try SQLiteDatabase(path: directory.file, creating: false)
        try reader.execute("BEGIN")
        #expect(try reader.integer("SELECT count(*) FROM entries") == 1)
        func write(_ byte: UInt8) async throws {
            for count in 0..<80 {
                try await persisted.writer.apply([put("k\(count)", [UInt8](repeating: byte, count: 6000))])
            }
            // The checkpoint runs between groups, so wait for one more.
            try await persisted.persister.settle()
        }
        try await write(1)
        #expect(persisted.persister.counts.logBytes > 200_000)
        #expect(persisted.persister.disk.withLock { $0.hasWarnedOfLog })
        try reader.execute("COMMIT")
        try await write(2)
        #expect(persisted.persister.counts.logBytes < 200_000)
        #expect(persisted.persister.disk.withLock { !$0.hasWarnedOfLog })
        #expect(try PersistedRegistry(try directory.copy()).content == persisted.content)
    }

    @Test("The WAL is checkpointed at the threshold, however many pages a group writes")
    func logSize() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory) { $0.checkpointThreshold = 200_000 }
        for count in 0..<100 {
            try await persisted.writer.apply([put("k\(count)", [UInt8](repeating: 1, count: 1_500))])
        }
        try await persisted.persister.settle()
        #expect((200_000..<250_000).contains(persisted.persister.counts.logBytes))
    }

    @Test("Repeated crashes do not grow the WAL beyond the threshold")
    func logSizeAfterCrashes() async throws {
        var directory = try TemporaryDirectory()
        for round in 0..<UInt8(10) {
            let persisted = try PersistedRegistry(directory) { $0.checkpointThreshold = 400_000 }
            let value = [UInt8](repeating: round, count: 1_500)
            for count in 0..<5 { try await persisted.writer.apply([put("k\(count)", value)]) }
            try await persisted.persister.settle()
            directory = try directory.copy()
            withExtendedLifetime(persisted) {}
        }
        #expect((400_000..<500_000).contains(try #require(FileStatus(directory.file + "-wal")).size))
    }

    @Test("Shutdown writes pending changes, removes the WAL and rejects later writes", .timeLimit(.minutes(1)))
    func end() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        let task = Task { await persisted.persister.run() }
        _ = try persisted.registry.apply([put("a")])
        task.cancel()
        await task.value
        #expect(try directory.names("-wal").isEmpty)
        await #expect(throws: RegistryError.self) { try await persisted.persister.settle() }
        #expect(try PersistedRegistry(try directory.copy()).content == persisted.content)
    }

    @Test("Changes that no caller waits for are written in the background", .timeLimit(.minutes(1)))
    func background() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory) { $0.syncInterval = .milliseconds(200) }
        let task = Task { await persisted.persister.run() }
        let before = persisted.persister.counts
        _ = try persisted.registry.apply([put("a")])
        while persisted.persister.counts.rows == before.rows || persisted.persister.counts.syncs == before.syncs {
            try await Task.sleep(for: .milliseconds(10))
        }
        #expect(try PersistedRegistry(try directory.copy()).content == persisted.content)
        task.cancel()
        await task.value
    }
}
