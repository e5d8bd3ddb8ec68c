/// Parses the line that starts a chunk: a hexadecimal size and optional extensions (RFC 9112 section 7.1).
enum ChunkLine {
    /// Returns the chunk size. Extensions are ignored, but must be well-formed: a proxy might end the line elsewhere.
    static func size(_ line: Span<UInt8>) throws(RequestError) -> Int {
        var (size, index) = (0, 0)
        while index < line.count, let digit = HeaderBytes.hexValue(line[index]) {
            // Each digit adds 4 bits, so this limit keeps the size within 60 bits.
            guard size < 1 << 56 else { throw .malformed(expected: "a chunk size of at most 15 significant digits") }
            size = size << 4 | digit
            index += 1
        }
        guard index > 0 else { throw .malformed(expected: "a hexadecimal chunk size") }
        while index < line.count {
            guard let end = endOfExtension(line, from: index) else {
                throw .malformed(expected: "a hexadecimal chunk size, then extensions as ;NAME or ;NAME=VALUE")
            }
            index = end
        }
        return size
    }

    /// Matches `BWS ";" BWS token [BWS "=" BWS (token / quoted-string)]`.
    private static func endOfExtension(_ line: Span<UInt8>, from start: Int) -> Int? {
        guard let name = skip(UInt8(ascii: ";"), in: line, from: start), let nameEnd = endOfToken(line, from: name)
        else { return nil }
        guard let value = skip(UInt8(ascii: "="), in: line, from: nameEnd) else { return nameEnd }
        return endOfToken(line, from: value) ?? endOfQuotedString(line, from: value)
    }

    /// Returns the index after a delimiter and the whitespace around it, or nil if the delimiter is not next.
    private static func skip(_ delimiter: UInt8, in line: Span<UInt8>, from start: Int) -> Int? {
        var index = start
        while index < line.count, HeaderBytes.isBlank(line[index]) { index += 1 }
        guard index < line.count, line[index] == delimiter else { return nil }
        index += 1
        while index < line.count, HeaderBytes.isBlank(line[index]) { index += 1 }
        return index
    }

    private static func endOfToken(_ line: Span<UInt8>, from start: Int) -> Int? {
        var index = start
        while index < line.count, HeaderBytes.isToken(line[index]) { index += 1 }
        return index > start ? index : nil
    }

    private static func endOfQuotedString(_ line: Span<UInt8>, from start: Int) -> Int? {
        guard start < line.count, line[start] == UInt8(ascii: "\"") else { return nil }
        var (index, isEscaped) = (start + 1, false)
        while index < line.count, !HeaderBytes.isControl(line[index]) {
            if !isEscaped, line[index] == UInt8(ascii: "\"") { return index + 1 }
            isEscaped = !isEscaped && line[index] == UInt8(ascii: "\\")
            index += 1
        }
        return nil
    }
}
