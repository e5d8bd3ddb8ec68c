import Testing

@testable import BackupAPI

@Suite("The backup file format")
struct BackupFormatTests {
    private static let header = BackupHeader(created: "2026-01-02T03:04:05Z", node: "n1", hasAllNamespaces: true)

    private static var file: [UInt8] {
        var encoder = BackupEncoder(header: header)
        encoder.beginNamespace("default")
        encoder.addEntry(Array(#"{"key":"a","value":"1"}"#.utf8))
        let start = encoder.flush()
        encoder.beginNamespace("empty")
        encoder.beginNamespace("shop")
        encoder.addEntry(Array(#"{"key":"b","value":"2"}"#.utf8))
        return start + encoder.finish()
    }

    private func decode(_ file: [UInt8]) throws(BackupFormatError) -> BackupDecoder.Summary {
        var lines = file.split(separator: 0x0A, omittingEmptySubsequences: false)
        if lines.last?.isEmpty == true { lines.removeLast() }
        var decoder = BackupDecoder()
        for line in lines { try decoder.decode(Array(line)) }
        return try decoder.finish()
    }

    @Test func roundTrip() throws {
        let summary = try decode(Self.file)
        #expect(summary.header == Self.header)
        #expect(summary.namespaces == ["default", "empty", "shop"])
        #expect(summary.entryCount == 2)
    }

    @Test func everyTruncationIsRefused() {
        let file = Self.file
        // Only the final newline is optional.
        for length in 0..<file.count - 1 {
            #expect(throws: BackupFormatError.self) { try decode(Array(file.prefix(length))) }
        }
        #expect(throws: BackupFormatError.truncated) { try decode(Array(file.dropLast(10))) }
    }

    @Test func everyChangedByteIsRefused() {
        let original = Self.file
        for index in original.indices {
            var file = original
            file[index] ^= 1
            #expect(throws: BackupFormatError.self) { try decode(file) }
        }
    }

    @Test(arguments: [
        ("", BackupFormatError.notABackup(format: nil)),
        (#"{"format":"regdns registrations","version":1}"#, .notABackup(format: "regdns registrations")),
        (#"{"format":"regdns backup","version":2}"#, .unsupportedVersion(2)),
    ])
    func otherFilesAreIdentified(text: String, error: BackupFormatError) {
        #expect(throws: error) { try decode(Array(text.utf8)) }
    }

    @Test func concatenatedBackupsAreRefused() {
        #expect(throws: BackupFormatError.corrupted(line: 8, reason: "there is data after the trailer")) {
            try decode(Self.file + Self.file)
        }
    }
}
