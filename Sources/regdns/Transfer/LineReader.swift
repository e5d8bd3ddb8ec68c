/// Lines of a file or of standard input, one after the other, however long the whole is.
struct LineReader {
    struct Line {
        let number: Int
        /// Nil for one that is too long to be kept.
        let text: [UInt8]?

        var isBlank: Bool { text?.allSatisfy { $0 == 0x20 || $0 == 0x09 || $0 == 0x0D } ?? false }
    }

    /// More than any entry takes.
    static let octetsMax = 16 << 20

    private let file: StreamFile
    private var piece: [UInt8] = []
    private var place = 0
    private var number = 0
    private var isOver = false
    /// Octets read so far.
    private(set) var octets = 0

    init(_ file: StreamFile) { self.file = file }

    /// Editors on Windows start a UTF-8 file with a byte order mark.
    static func withoutByteOrderMark(_ text: [UInt8]) -> [UInt8] {
        text.starts(with: [0xEF, 0xBB, 0xBF]) ? Array(text.dropFirst(3)) : text
    }

    /// Nil at the end; a last line may lack its end.
    mutating func next() async throws(StreamFile.Failure) -> Line? {
        var line: [UInt8] = []
        var length = 0
        while !isOver {
            if place == piece.count {
                piece = try await file.read()
                (place, octets, isOver) = (0, octets + piece.count, piece.isEmpty)
                continue
            }
            let end = piece[place...].firstIndex(of: UInt8(ascii: "\n"))
            let part = piece[place..<(end ?? piece.count)]
            length += part.count
            if length <= Self.octetsMax { line += part }
            place = end.map { $0 + 1 } ?? piece.count
            if end != nil { return ended(line, length) }
        }
        return length == 0 ? nil : ended(line, length)
    }

    private mutating func ended(_ line: [UInt8], _ length: Int) -> Line {
        number += 1
        return Line(number: number, text: length <= Self.octetsMax ? Self.withoutByteOrderMark(line) : nil)
    }
}
