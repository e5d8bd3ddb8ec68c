import Foundation
import RegistryStore
import SQLite

@testable import Persistence

/// A byte that selects a data file, and damage to it: offsets of three bytes, each followed by a new byte. Reading may
/// fail or lose entries, but must not return an entry that was not in the file.
struct DamagedFilePart: FuzzPart {
    private struct Original {
        let bytes: [UInt8]
        let entries: [[UInt8]: [DurableEntry]]

        init(_ bytes: [UInt8], isLarge: Bool) throws {
            self.bytes = bytes
            entries = Dictionary(grouping: try read(bytes, isLarge: isLarge).content.entries, by: \.key)
        }
    }

    /// Selects a file that is large enough to be read by two threads. It is slow, so only one value selects it.
    private static let largeSelector: UInt8 = 0xff

    private static let released = ["05b2778", "c732a75"].map { version in
        Result { try Original(SeedFiles.bytes("Released/\(version)/stopped/registry.db"), isLarge: false) }
    }

    private static let large = Result {
        var content = DurableContent()
        content.entries = (1...UInt64(SQLiteDatabase.minEntriesForParallelRead)).map { number in
            DurableEntry(
                namespace: .default, key: Array("/\(number)".utf8), value: .bytes([]),
                version: Version(hlc: number, kind: .write, origin: 1, sequence: number), registeredAt: 0, lease: nil,
                ownLease: nil)
        }
        let bytes = try withTemporaryFile { file in
            try RegistryFile.create(path: file.path, content: content, metadata: DatabaseMetadata())
            return Array(try Data(contentsOf: file))
        }
        return try Original(bytes, isLarge: true)
    }

    /// One seed for the header of each of the first pages.
    func seeds() throws -> [[UInt8]] {
        [[0], [1], [Self.largeSelector]] + (1..<16).map { page -> [UInt8] in [0, 0, UInt8(page << 4), 0, 0xff] }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let selector = input.byte()
        let isLarge = selector == Self.largeSelector
        let original = try (isLarge ? Self.large : Self.released[Int(selector & 1)]).get()
        var damaged = original.bytes
        while !input.isEmpty {
            let change: UInt32 = input.integer()
            damaged[Int(change >> 8) % damaged.count] = UInt8(change & 0xff)
        }
        guard let loaded = try? Self.read(damaged, isLarge: isLarge) else { return }
        for entry in loaded.content.entries {
            let isOriginal = original.entries[entry.key]?.contains {
                $0.namespace == entry.namespace && $0.value == entry.value && $0.version == entry.version
            }
            try check(isOriginal == true, "damage produced the entry \(Row(entry))")
        }
    }

    private static func read(_ bytes: [UInt8], isLarge: Bool) throws -> FileContents {
        try withTemporaryFile { file in
            try Data(bytes).write(to: file)
            let database =
                isLarge ? try SQLiteDatabase(path: file.path, creating: false) : try .readingInPlace(file.path)
            return try database.readRegistry()
        }
    }

    private static func withTemporaryFile<Value>(_ body: (URL) throws -> Value) throws -> Value {
        let folder = URL.temporaryDirectory.appending(path: "regdns-fuzz-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(at: folder) }
        return try body(folder.appending(path: "registry.db"))
    }
}
