import Files
import Foundation
import RegdnsTestKit
import SQLite
import Testing

@testable import Persistence
@testable import RegistryStore

@Suite("Salvaging damaged databases")
struct DamageTests {
    private static let count = 500

    /// Returns a cleanly closed directory with `count` registrations and no WAL.
    private func filled(_ count: Int = count) async throws -> TemporaryDirectory {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        for number in 0..<count {
            _ = try persisted.registry.apply([
                .put(
                    namespace: .default, key: key("web/\(1000 + number)"),
                    value: .registration(registration("web", "\(number)")), lease: .permanent)
            ])
        }
        persisted.persister.close()
        #expect(try directory.names("-wal").isEmpty)
        return directory
    }

    @Test("A damage report always lists at least one problem")
    func reportIsNeverEmpty() {
        #expect(DataDirectory.problemSummary(["page 7"], first: "malformed") == ["page 7"])
        #expect(DataDirectory.problemSummary([], first: "malformed") == ["malformed"])
        #expect(DataDirectory.problemSummary([], first: nil).allSatisfy { !$0.isEmpty })
    }

    private func change(_ directory: TemporaryDirectory, _ body: (inout Data) throws -> Void) throws {
        let url = URL(fileURLWithPath: directory.file)
        var data = try Data(contentsOf: url)
        try body(&data)
        try data.write(to: url)
    }

    /// Modifies the B-tree pages of the `entries` table.
    private func changeTable(_ directory: TemporaryDirectory, _ body: (inout TablePages) throws -> Void) throws {
        let root = try SQLiteDatabase(path: directory.file, creating: false)
            .integer("SELECT rootpage FROM sqlite_master WHERE name = 'entries'")
        try change(directory) { data in
            var table = TablePages(file: data, root: Int(try #require(root)))
            try body(&table)
            data = table.file
        }
    }

    /// Opens a damaged directory, checks the salvage and returns the startup summary.
    private func salvaged(_ directory: TemporaryDirectory) throws -> RegistryPersister.Start {
        let persisted = try PersistedRegistry(directory)
        let damage = try #require(persisted.start.damage)
        #expect(FileManager.default.fileExists(atPath: damage.movedTo))
        #expect(!damage.problems.isEmpty && damage.entriesRecovered == persisted.start.entries)
        #expect("\(damage)".contains(damage.movedTo))
        #expect(persisted.registry.counts().entries == persisted.start.entries)
        #expect(persisted.registry.inconsistency == nil)
        expectNoLostOperationInContext(persisted.registry)
        // The next start finds an intact file with the same content.
        let again = try PersistedRegistry(try directory.copy())
        #expect(again.start.damage == nil && again.start.entries == persisted.start.entries)
        expectNoLostOperationInContext(again.registry)
        return persisted.start
    }

    /// A peer deletes an entry that this node claims to have seen but does not have.
    private func expectNoLostOperationInContext(_ registry: Registry) {
        let (seen, counts) = (registry.digest().origins.map { Int($0.head) - $0.missing }, registry.counts())
        #expect(seen.reduce(0, +) <= counts.entries + counts.tombstones)
    }

    @Test("Overwriting a page loses only the registrations on it", arguments: [0, 0xff, 0x5a] as [UInt8])
    func page(filler: UInt8) async throws {
        let directory = try await filled()
        try change(directory) { data in
            let pages = data.count / 4096
            let page = pages / 2
            data.replaceSubrange(page * 4096..<(page + 1) * 4096, with: [UInt8](repeating: filler, count: 4096))
        }
        let start = try salvaged(directory)
        #expect(start.entries >= Self.count * 8 / 10 && start.entries < Self.count)
    }

    @Test(
        "A pointer to the wrong page of registrations is detected and salvaged",
        arguments: [count, 2 * Int(SQLiteDatabase.minEntriesForParallelRead)])
    func repeated(count: Int) async throws {
        let directory = try await filled(count)
        try changeTable(directory) { table in
            let parent = table.parentOfFirstLeaf
            table.setChild(0, of: parent, to: table.child(1, of: parent))
        }
        let start = try salvaged(directory)
        #expect(start.entries >= count / 2 && start.entries < count)
    }

    private func removeHalf(of count: Int, _ directory: TemporaryDirectory) throws {
        let persisted = try PersistedRegistry(directory)
        for number in count / 2..<count {
            _ = try persisted.registry.apply([.delete(namespace: .default, key: key("web/\(1000 + number)"))])
        }
        persisted.persister.close()
    }

    @Test(
        "A pointer to a page of tombstones instead of registrations is detected and salvaged",
        arguments: [count, 2 * Int(SQLiteDatabase.minEntriesForParallelRead)])
    func repeatedRemovals(count: Int) async throws {
        let directory = try await filled(count)
        try removeHalf(of: count, directory)
        try changeTable(directory) { table in
            table.setChild(0, of: table.parentOfFirstLeaf, to: table.lastLeaf)
        }
        let start = try salvaged(directory)
        #expect(start.entries < count / 2)
    }

    @Test("A flipped bit in a value drops only that registration", arguments: [0, 3, 7])
    func bit(bit: Int) async throws {
        let directory = try await filled()
        try change(directory) { data in
            let position = try #require(data.firstRange(of: Data("10.0.0.1:80".utf8))).lowerBound
            data[position + 1] ^= UInt8(1 << bit)
        }
        let start = try salvaged(directory)
        #expect(start.entries == Self.count - 1)
        #expect(start.damage?.problems == ["1 entries or tombstones are corrupt"])
    }

    /// SQLite reads nothing if it cannot parse the schema, but a corrupt name of an unreferenced column is harmless.
    @Test(
        "A corrupt schema is either harmless or reported as damage",
        arguments: [
            ("value BLOB, hlc", count), ("sequence INTEGER", count), ("namespace TEXT NOT NULL, key", 0), ("facts(", 0),
        ])
    func schema(text: String, survivors: Int) async throws {
        let directory = try await filled()
        try change(directory) { data in data[try #require(data.firstRange(of: Data(text.utf8))).lowerBound] ^= 1 }
        let start = try PersistedRegistry(directory).start
        #expect(start.entries == survivors)
        #expect(start.damage != nil || survivors == Self.count)
    }

    @Test("A random bit flip never produces a wrong entry or a silent loss", arguments: 0..<(20 * SeededRandom.effort))
    func bytes(round: Int) async throws {
        var random = SeededRandom(test: "turned byte round \(round)")
        let directory = try await filled()
        let before = try PersistedRegistry(try directory.copy()).content.entries
        let position = Int.random(
            in: 100..<(try Data(contentsOf: URL(fileURLWithPath: directory.file)).count), using: &random)
        try change(directory) { $0[position] ^= 1 << UInt8.random(in: 0..<8, using: &random) }
        let persisted = try PersistedRegistry(directory)
        let found = persisted.content.entries
        #expect(Set(found).isSubset(of: before), "seed \(random.seed), byte \(position)")
        if found.count < before.count {
            #expect(persisted.start.damage != nil, "seed \(random.seed), byte \(position)")
        }
    }

    @Test("A truncated file is salvaged", arguments: [2, 3, 10])
    func cut(part: Int) async throws {
        let directory = try await filled()
        try change(directory) { $0 = $0.prefix($0.count * (part - 1) / part) }
        let start = try salvaged(directory)
        #expect(start.entries < Self.count)
    }

    @Test(
        "A file that is not a database is reported and yields no entries", arguments: ["", "text", "SQLite format 3\0"])
    func noDatabase(text: String) async throws {
        let directory = try await filled()
        try change(directory) { $0 = Data(text.utf8) }
        #expect(try salvaged(directory).entries == 0)
    }

    @Test("A missing database with a leftover WAL is reported as damage")
    func missing() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        try await persisted.writer.apply([
            .put(namespace: .default, key: key("a"), value: .bytes([1]), lease: .permanent)
        ])
        let crashed = try directory.copy()
        try FileManager.default.removeItem(atPath: crashed.file)
        #expect(try salvaged(crashed).damage?.problems == ["registry.db is missing but its write-ahead log exists"])
    }

    @Test("A salvage interrupted by a crash is completed at the next start")
    func interrupted() async throws {
        let directory = try await filled()
        try FileManager.default.moveItem(atPath: directory.file, toPath: directory.file + ".salvaged")
        try Data("half".utf8).write(to: URL(fileURLWithPath: directory.file + ".new"))
        let persisted = try PersistedRegistry(directory)
        #expect(persisted.start.entries == Self.count && persisted.start.damage == nil)
        #expect(try directory.names(".new").isEmpty && directory.names(".salvaged").isEmpty)
    }

    @Test("After an interrupted salvage, the old WAL is not applied to the new database")
    func interruptedBeforeLog() async throws {
        let directory = try await filled()
        let other = try TemporaryDirectory()
        let persisted = try PersistedRegistry(other)
        try await persisted.writer.apply([
            .put(namespace: .default, key: key("a"), value: .bytes([1]), lease: .permanent)
        ])
        try FileManager.default.moveItem(atPath: directory.file, toPath: directory.file + ".salvaged")
        try FileManager.default.copyItem(atPath: other.file + "-wal", toPath: directory.file + "-wal")
        let again = try PersistedRegistry(directory)
        #expect(again.start.entries == Self.count && again.start.damage == nil)
        #expect(try directory.names("damaged").count == 1)
        withExtendedLifetime(persisted) {}
    }

    // MARK: Rejected directories

    private func refusal(_ directory: TemporaryDirectory) -> DataDirectoryError? {
        do {
            _ = try PersistedRegistry(directory)
            return nil
        } catch {
            return error as? DataDirectoryError
        }
    }

    @Test(
        "Databases of other programs or newer versions are rejected and left untouched",
        arguments: [
            ("application_id = 1", "another program"),
            ("user_version = \(RegistryFile.schemaVersion + 1)", "newer version"),
        ])
    func refused(pragma: String, reason: String) async throws {
        let directory = try await filled()
        try SQLiteDatabase(path: directory.file, creating: false).execute("PRAGMA \(pragma)")
        let before = try Data(contentsOf: URL(fileURLWithPath: directory.file))
        let error = try #require(refusal(directory))
        #expect(error.path == directory.file && error.reason.contains(reason))
        #expect(try Data(contentsOf: URL(fileURLWithPath: directory.file)) == before)
        #expect(try directory.names("damaged").isEmpty)
    }

    @Test("A second process is refused")
    func second() throws {
        let directory = try TemporaryDirectory()
        let first = try DataDirectory(path: directory.path)
        #expect(refusal(directory)?.reason == "is in use by another process")
        withExtendedLifetime(first) {}
    }

    @Test("A replaced directory is locked again unless it belongs to another process")
    func replaced() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/data"
        let first = try DataDirectory(path: path)
        try first.relock(nil)
        try FileManager.default.removeItem(atPath: path)
        #expect(throws: DataDirectoryError.self) { try first.relock(nil) }
        #expect(FileStatus(path) == nil, "the path is not recreated, as its disk may be unmounted")
        var second: DataDirectory? = try DataDirectory(path: path)
        #expect(throws: DataDirectoryError.self) { try first.relock(nil) }
        withExtendedLifetime(second) {}
        _ = try second?.open()
        second = nil
        let refusal = #expect(throws: DataDirectoryError.self) { try first.relock(nil) }
        #expect(refusal?.reason.contains("with data from another process") == true)
        try FileManager.default.removeItem(atPath: path + "/registry.db")
        try first.relock(nil)
        #expect(throws: DataDirectoryError.self) { try DataDirectory(path: path) }
        // Only the lock file is missing, and the database is still there.
        try FileManager.default.removeItem(atPath: path + "/lock")
        try Data().write(to: URL(fileURLWithPath: path + "/registry.db"))
        #expect(throws: DataDirectoryError.self) { try first.relock(nil) }
        try first.relock(first.currentFile)
        // The process's own directory comes back as a copy with new inodes.
        try FileManager.default.moveItem(atPath: path, toPath: path + ".away")
        try FileManager.default.copyItem(atPath: path + ".away", toPath: path)
        try Data().write(to: URL(fileURLWithPath: path + "/registry.db"))
        try first.relock(nil)
    }

    @Test("A directory is created with its parents and mode 0700, and a file in the way is an error")
    func directories() throws {
        let directory = try TemporaryDirectory()
        let deep = directory.path + "/a/b"
        _ = try DataDirectory(path: deep)
        let mode = try FileManager.default.attributesOfItem(atPath: deep)[.posixPermissions] as? Int
        #expect(mode == 0o700)
        try Data().write(to: URL(fileURLWithPath: directory.path + "/file"))
        #expect(throws: DataDirectoryError.self) { try DataDirectory(path: directory.path + "/file/c") }
        #expect(throws: DataDirectoryError.self) { try DataDirectory(path: directory.path + "/file") }
    }
}
