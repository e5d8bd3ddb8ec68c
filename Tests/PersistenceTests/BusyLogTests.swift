import Files
import RegdnsTestKit
import SQLite
import Synchronization
import Testing

@testable import Persistence
@testable import RegistryStore

@Suite("WAL held by an external reader")
struct BusyLogTests {
    private func put(_ name: String) -> Intent {
        .put(namespace: .default, key: key(name), value: .bytes([1]), lease: .permanent)
    }

    /// Opens a second connection with an active read transaction, which pins the WAL.
    private func reader(of directory: TemporaryDirectory) throws -> SQLiteDatabase {
        let reader = try SQLiteDatabase(path: directory.file, creating: false)
        try reader.execute("BEGIN")
        _ = try reader.integer("SELECT count(*) FROM entries")
        return reader
    }

    @Test("After a failed sync, writes are refused until the WAL can be reset", .timeLimit(.minutes(1)))
    func afterFailedSync() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        for name in ["a", "b"] { try await persisted.writer.apply([put(name)]) }
        let reader = try reader(of: directory)
        // Syncing /dev/null fails.
        persisted.persister.disk.withLock { $0.log = OpenFile("/dev/null", creating: false) }
        persisted.persister.syncLog()
        await #expect(throws: RegistryError.self) { try await persisted.persister.settle() }
        #expect(persisted.persister.failure?.contains("another program") == true)
        #expect(persisted.persister.disk.withLock { $0.needsFullRewrite })
        #expect(throws: RegistryError.self) { try persisted.registry.apply([put("c")]) }

        try reader.execute("COMMIT")
        try await persisted.persister.settle()
        #expect(persisted.persister.failure == nil)
        #expect(persisted.persister.disk.withLock { !$0.needsFullRewrite })
        try await persisted.writer.apply([put("c")])
        #expect(try PersistedRegistry(try directory.copy()).content == persisted.content)
    }

    @Test("Truncating a WAL that is being read fails, and closing loses no data")
    func atTheEnd() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        try await persisted.writer.apply([put("a")])
        let reader = try reader(of: directory)
        try persisted.persister.disk.withLock { disk in
            let file = try #require(disk.file)
            try file.database.execute("PRAGMA busy_timeout = 10")
            #expect(throws: SQLiteError.self) { try file.database.checkpoint(truncating: true) }
            // A passive checkpoint succeeds despite the reader.
            #expect(try file.database.checkpoint(truncating: false) > 0)
        }
        persisted.persister.close()
        try reader.execute("COMMIT")
        #expect(try PersistedRegistry(try directory.copy()).content == persisted.content)
    }
}
