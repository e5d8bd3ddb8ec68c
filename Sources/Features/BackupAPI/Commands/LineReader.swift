import Files
import Settings

/// Reads a file or standard input line by line, with bounded memory.
struct LineReader {
    struct Line {
        let number: Int
        /// The line's bytes without LF or CRLF, or nil if it exceeds the length limit.
        let text: [UInt8]?

        var isBlank: Bool { text?.allSatisfy { $0 == 0x20 || $0 == 0x09 || $0 == 0x0D } ?? false }
        /// Whether the line starts with a byte order mark of UTF-16, which Windows PowerShell writes for `>`.
        var isUTF16: Bool { [[0xFF, 0xFE], [0xFE, 0xFF]].contains { text?.starts(with: $0) == true } }
    }

    /// The line length limit, which is larger than any valid entry.
    static let maxLineBytes = 16 << 20
    private static let pauseMilliseconds: Int32 = 2_000

    /// The name of the input in messages.
    let name: String
    /// The path of a regular file, which can be read twice.
    let regularPath: String?
    private let file: StreamFile
    /// The lines that `preview` has read ahead.
    private var pending: ArraySlice<Line> = []
    private var chunk: [UInt8] = []
    private var offset = 0
    private var number = 0
    private var isAtEnd = false
    private var isFirst: Bool = true
    /// The number of bytes read so far.
    private(set) var bytesRead = 0

    /// - Parameter path: `-` for standard input.
    init(path: String) throws(UserError) {
        name = path == "-" ? "standard input" : path
        regularPath = path != "-" && FileStatus(path)?.kind == .file ? path : nil
        do throws(StreamFile.Failure) {
            file = path == "-" ? .standardInput : try StreamFile.reading(path)
        } catch {
            throw Self.unreadable(name, error)
        }
    }

    /// Returns the next line that is not blank, or nil at end of input. The last line does not need a newline.
    mutating func next() async throws(UserError) -> Line? {
        if let line = pending.popFirst() { return line }
        var line: Line?
        do throws(StreamFile.Failure) {
            repeat { line = try await readLine() } while line?.isBlank == true
        } catch {
            throw Self.unreadable(name, error)
        }
        if isFirst, line?.isUTF16 == true {
            throw UserError(what: name, why: "is encoded as UTF-16", remedy: "save it as UTF-8")
        }
        isFirst = false
        return line
    }

    /// Returns another reader of the remaining lines. Of a pipe, it has those that arrive before a pause and within
    /// `maxBytes`, and `isComplete` is false if there may be more.
    mutating func preview(maxBytes: Int) async throws(UserError) -> (lines: LineReader, isComplete: Bool) {
        if let regularPath {
            var second = try LineReader(path: regularPath)
            while second.number < number, try await second.next() != nil {}
            return (second, true)
        }
        var lines: [Line] = []
        while bytesRead < maxBytes {
            if offset == chunk.count, !isAtEnd, await !file.waitForInput(milliseconds: Self.pauseMilliseconds) { break }
            guard let line = try await next() else { break }
            lines.append(line)
        }
        pending = lines[...]
        var copy: LineReader = self
        copy.isAtEnd = true
        return (copy, isAtEnd)
    }

    private static func unreadable(_ name: String, _ failure: StreamFile.Failure) -> UserError {
        UserError(what: name, why: "cannot be read: \(failure.why)", remedy: "check the path and permissions")
    }

    private mutating func readLine() async throws(StreamFile.Failure) -> Line? {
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
        let line = line.last == UInt8(ascii: "\r") ? Array(line.dropLast()) : line
        return Line(number: number, text: length <= Self.maxLineBytes ? SavedEntry.withoutByteOrderMark(line) : nil)
    }
}
