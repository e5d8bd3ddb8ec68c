import Basics
import Cryptography
import JSON

/// Produces a backup file piece by piece: the header, each namespace followed by its entries, and the trailer.
struct BackupEncoder {
    private let checksum = LineChecksum()
    private var entryCount = 0
    private var buffer: [UInt8] = []

    init(header: BackupHeader) { append(header.line) }

    /// The number of bytes that `flush` would return.
    var bufferedBytes: Int { buffer.count }

    mutating func beginNamespace(_ name: String) {
        append(JSONValue.object([("namespace", .string(name))]).serialized())
    }

    /// - Parameter line: one JSON object without a newline.
    mutating func addEntry(_ line: [UInt8]) {
        entryCount += 1
        append(line)
    }

    /// Returns the bytes produced since the previous call.
    mutating func flush() -> [UInt8] {
        defer { buffer = [] }
        return buffer
    }

    /// Returns the rest of the file, including the trailer.
    mutating func finish() -> [UInt8] {
        flush() + checksum.trailer(entryCount: entryCount) + [LineChecksum.newline]
    }

    private mutating func append(_ line: [UInt8]) {
        checksum.add(line)
        buffer += line
        buffer.append(LineChecksum.newline)
    }
}

/// The SHA-256 of a sequence of lines, each with its newline.
final class LineChecksum {
    static let newline = UInt8(ascii: "\n")

    private var hash = RunningHash(.sha256)

    func add(_ line: [UInt8]) {
        hash.append(line)
        hash.append([Self.newline])
    }

    /// The trailer for the lines added so far. Resets the checksum.
    func trailer(entryCount: Int) -> [UInt8] {
        var finished = RunningHash(.sha256)
        swap(&hash, &finished)
        let digest = finished.digest()
        return JSONValue.object([
            ("end", .bool(true)), ("entries", .number("\(entryCount)")), ("sha256", .string(HexText.lower(digest))),
        ]).serialized()
    }
}
