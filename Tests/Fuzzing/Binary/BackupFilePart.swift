import JSON

@testable import BackupAPI

/// The lines of a backup. If they decode up to the trailer, the encoder must produce a backup with the same content,
/// which must be rejected when a line is missing.
struct BackupFilePart: FuzzPart {
    func seeds() throws -> [[UInt8]] {
        var encoder = BackupEncoder(
            header: BackupHeader(created: "2026-01-02T03:04:05Z", node: "a", hasAllNamespaces: true))
        for namespace in ["default", "team"] {
            encoder.beginNamespace(namespace)
            encoder.addEntry(Array(#"{"key":"a","value":"b"}"#.utf8))
        }
        return [encoder.finish()]
    }

    func run(_ input: [UInt8]) throws {
        let lines = Self.lines(input)
        _ = try? Self.decode(lines)

        // Mutations cannot keep the checksum valid, so the encoder computes it for the lines before the trailer.
        var decoder = BackupDecoder()
        let body = lines.prefix { !$0.starts(with: #"{"end":"#.utf8) }
        guard let first = body.first, (try? body.forEach { try decoder.decode($0) }) != nil else { return }
        var encoder = BackupEncoder(header: try BackupHeader(line: first))
        for line in body.dropFirst() {
            if line.starts(with: #"{"namespace":"#.utf8) {
                encoder.beginNamespace(try JSONValue.parse(line).member("namespace")?.stringValue ?? "")
            } else {
                encoder.addEntry(line)
            }
        }
        var encoded = Self.lines(encoder.finish())
        let summary = try Self.decode(encoded)
        try checkEqual(summary.header, try BackupHeader(line: first), "header")
        try checkEqual(summary.entryCount, decoder.entryCount, "entries")
        try checkEqual(summary.namespaces.count, body.count - 1 - decoder.entryCount, "namespaces")
        encoded.remove(at: input.count % encoded.count)
        try check((try? Self.decode(encoded)) == nil, "accepted a backup without one of its lines")
    }

    private static func lines(_ file: [UInt8]) -> [[UInt8]] {
        file.split(separator: UInt8(ascii: "\n")).map(Array.init)
    }

    private static func decode(_ lines: [[UInt8]]) throws -> BackupDecoder.Summary {
        var decoder = BackupDecoder()
        for line in lines { try decoder.decode(line) }
        return try decoder.finish()
    }
}
