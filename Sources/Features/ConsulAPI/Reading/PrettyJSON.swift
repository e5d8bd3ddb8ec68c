import APISupport
import HTTPServer

/// JSON with one field or element per line, indented by four spaces as in Consul.
enum PrettyJSON {
    private static let indentWidth = 4
    private static let space = UInt8(ascii: " ")

    /// Indents compact JSON text. Indentation can multiply the size of deeply nested values by a thousand, so the size
    /// is checked against `ResponseLimit` before anything is allocated.
    static func indented(_ compact: [UInt8]) throws(APIError) -> [UInt8] {
        var size = compact.count
        try forEachGap(in: compact) { (_, level) throws(APIError) in
            size += level.map { 1 + $0 * indentWidth } ?? 1
            try ResponseLimit.check(size)
        }
        var text: [UInt8] = []
        text.reserveCapacity(size)
        var copied = 0
        try forEachGap(in: compact) { offset, level in
            text += compact[copied..<offset]
            copied = offset
            guard let level else { return text.append(space) }
            text.append(UInt8(ascii: "\n"))
            text += [UInt8](repeating: space, count: level * indentWidth)
        }
        text += compact[copied...]
        return text
    }

    /// Calls `body` for each offset that needs whitespace before it: a new line at nesting `level`, or one space when
    /// `level` is nil.
    private static func forEachGap(
        in text: [UInt8], _ body: (_ offset: Int, _ level: Int?) throws(APIError) -> Void
    ) throws(APIError) {
        var (level, isInString, isEscaped, hasJustOpened) = (0, false, false, false)
        for offset in text.indices {
            let byte = text[offset]
            if isInString {
                isInString = isEscaped || byte != UInt8(ascii: "\"")
                isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
                continue
            }
            let closes = byte == UInt8(ascii: "]") || byte == UInt8(ascii: "}")
            if closes { level -= 1 }
            // An empty array or object stays on one line.
            if closes != hasJustOpened { try body(offset, level) }
            hasJustOpened = byte == UInt8(ascii: "[") || byte == UInt8(ascii: "{")
            if hasJustOpened { level += 1 }
            if byte == UInt8(ascii: "\"") { isInString = true }
            if byte == UInt8(ascii: ",") { try body(offset + 1, level) }
            if byte == UInt8(ascii: ":") { try body(offset + 1, nil) }
        }
    }
}
