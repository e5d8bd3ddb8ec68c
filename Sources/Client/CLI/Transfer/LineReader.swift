import Files
import Transfer

/// Reads a file or standard input line by line, with bounded memory.
struct LineReader {
    struct Line {
        let number: Int
        /// The line's bytes, or nil if it exceeds the length limit.
        let text: [UInt8]?

        var isBlank: Bool { text?.allSatisfy { $0 == 0x20 || $0 == 0x09 || $0 == 0x0D } ?? false }
    }

    /// The line length limit, which is larger than any valid entry.
    static let maxLineBytes = 16 << 20

    private let file: StreamFile
    private var chunk: [UInt8] = []
    private var offset = 0
    private var number = 0
    private var isAtEnd = false
    /// The number of bytes read so far.
    private(set) var bytesRead = 0

    init(_ file: StreamFile) { self.file = file }

    /// Returns the next line, or nil at end of input. The last line does not need a newline.
    mutating func next() async throws(StreamFile.Failure) -> Line? {
        var line: [UInt8] = []
        var length = 0
        while !isAtEnd {
            if offset == chunk.count {
                chunk = try await file.read()
                (offset, bytesRead, isAtEnd) = (0, bytesRead + chunk.count, chunk.isEmpty)
                continue
            }
            let end = chunk[offset...].firstIndex(of: UInt8(ascii: "\n"))
            let part = chunk[offset..<(end ?? chunk.count)]
            length += part.count
            if length <= Self.maxLineBytes { line += part }
            offset = end.map { $0 + 1 } ?? chunk.count
            if end != nil { return ended(line, length) }
        }
        return length == 0 ? nil : ended(line, length)
    }

    private mutating func ended(_ line: [UInt8], _ length: Int) -> Line {
        number += 1
        return Line(number: number, text: length <= Self.maxLineBytes ? TransferEntry.withoutByteOrderMark(line) : nil)
    }
}
