import Basics

/// A forward-only JSON parser that is as strict as Go's `encoding/json`. Nesting is limited to `maxDepth`, and the work
/// is proportional to the input.
package struct JSONReader {
    /// The maximum nesting depth of arrays and objects. Go allows 10,000; this is enough for 1 KiB of nothing but
    /// brackets.
    package static let maxDepth = 512

    private let bytes: [UInt8]
    /// The offset of the next byte to read.
    package private(set) var offset = 0
    /// How many more values `readValue` may build, including nested ones.
    var remainingValues = Int.max

    /// - Parameter skipsByteOrderMark: Whether to skip a leading byte order mark, which some editors write (RFC 8259
    ///   §8.1). Go rejects it, so it is not allowed in SkyDNS values.
    package init(_ bytes: [UInt8], skipsByteOrderMark: Bool = false) {
        self.bytes = bytes
        if skipsByteOrderMark, bytes.starts(with: [0xef, 0xbb, 0xbf]) { offset = 3 }
    }

    private func fail(_ expected: String) -> JSONError { JSONError(offset: offset, expected: expected) }

    private var current: UInt8? { offset < bytes.count ? bytes[offset] : nil }

    private mutating func skipWhitespace() {
        while let byte = current, byte == 0x20 || byte == 0x0a || byte == 0x0d || byte == 0x09 { offset += 1 }
    }

    private mutating func take(_ byte: UInt8) -> Bool {
        guard current == byte else { return false }
        offset += 1
        return true
    }

    /// Throws unless only whitespace remains.
    package mutating func finish() throws(JSONError) {
        skipWhitespace()
        if offset < bytes.count { throw fail("the end of the input") }
    }

    /// Skips whitespace and returns the first byte of the next value, which identifies its type. Returns nil at the end
    /// of the input.
    package mutating func peek() -> UInt8? {
        skipWhitespace()
        return current
    }

    // MARK: Values

    /// Reads one value of any type.
    package mutating func readValue() throws(JSONError) -> JSONValue { try readValue(depth: 0) }

    private mutating func readValue(depth: Int) throws(JSONError) -> JSONValue {
        guard remainingValues > 0 else { throw fail("fewer values") }
        remainingValues -= 1
        switch peek() {
        case UInt8(ascii: "{"):
            var fields: [(String, JSONValue)] = []
            try readFields(depth: depth) { (name, _, reader) throws(JSONError) in
                if fields.isEmpty { fields.reserveCapacity(4) }
                fields.append((name, try reader.readValue(depth: depth + 1)))
            }
            return .object(fields)
        case UInt8(ascii: "["):
            var elements: [JSONValue] = []
            try readElements(depth: depth) { (reader) throws(JSONError) in
                elements.append(try reader.readValue(depth: depth + 1))
            }
            return .array(elements)
        case UInt8(ascii: "\""): return .string(try readString())
        case UInt8(ascii: "t"), UInt8(ascii: "f"): return .bool(try readBool())
        case UInt8(ascii: "n"):
            try readLiteral("null")
            return .null
        default: return .number(try readNumber())
        }
    }

    /// Reads an object. `body` is called with each field name and must read that field's value from the reader.
    package mutating func readObject(
        _ body: (String, inout JSONReader) throws(JSONError) -> Void
    ) throws(JSONError) {
        try readFields(depth: 0) { (name, _, reader) throws(JSONError) in try body(name, &reader) }
    }

    /// Reads an array; `body` must read an element from the reader it is given.
    package mutating func readArray(_ body: (inout JSONReader) throws(JSONError) -> Void) throws(JSONError) {
        skipWhitespace()
        try readElements(depth: 0, body)
    }

    /// Like `readObject`, but also passes `body` the byte range of the field name, including its quotes.
    private mutating func readFields(
        depth: Int, _ body: (String, Range<Int>, inout JSONReader) throws(JSONError) -> Void
    ) throws(JSONError) {
        skipWhitespace()
        guard depth < Self.maxDepth else { throw fail("at most \(Self.maxDepth) levels") }
        guard take(UInt8(ascii: "{")) else { throw fail("an object") }
        skipWhitespace()
        if take(UInt8(ascii: "}")) { return }
        repeat {
            skipWhitespace()
            guard current == UInt8(ascii: "\"") else { throw fail("a field name") }
            let start = offset
            let name = try readString()
            let nameRange = start..<offset
            skipWhitespace()
            guard take(UInt8(ascii: ":")) else { throw fail("':'") }
            try body(name, nameRange, &self)
            skipWhitespace()
        } while take(UInt8(ascii: ","))
        guard take(UInt8(ascii: "}")) else { throw fail("',' or '}'") }
    }

    private mutating func readElements(
        depth: Int, _ body: (inout JSONReader) throws(JSONError) -> Void
    ) throws(JSONError) {
        guard depth < Self.maxDepth else { throw fail("at most \(Self.maxDepth) levels") }
        guard take(UInt8(ascii: "[")) else { throw fail("an array") }
        skipWhitespace()
        if take(UInt8(ascii: "]")) { return }
        repeat {
            try body(&self)
            skipWhitespace()
        } while take(UInt8(ascii: ","))
        guard take(UInt8(ascii: "]")) else { throw fail("',' or ']'") }
    }

    /// Skips one value of any type. The contents of its strings are not validated.
    package mutating func skipValue() throws(JSONError) { try skipValue(depth: 0) }

    private mutating func skipValue(depth: Int) throws(JSONError) {
        switch peek() {
        case UInt8(ascii: "{"):
            try skipParts(depth: depth, end: UInt8(ascii: "}")) { (reader) throws(JSONError) in
                try reader.skipString()
                reader.skipWhitespace()
                guard reader.take(UInt8(ascii: ":")) else { throw reader.fail("':'") }
                try reader.skipValue(depth: depth + 1)
            }
        case UInt8(ascii: "["):
            try skipParts(depth: depth, end: UInt8(ascii: "]")) { (reader) throws(JSONError) in
                try reader.skipValue(depth: depth + 1)
            }
        case UInt8(ascii: "\""): try skipString()
        default: _ = try readValue(depth: depth)
        }
    }

    /// - Parameter skip: Skips one array element or object field.
    private mutating func skipParts(
        depth: Int, end: UInt8, _ skip: (inout JSONReader) throws(JSONError) -> Void
    ) throws(JSONError) {
        guard depth < Self.maxDepth else { throw fail("at most \(Self.maxDepth) levels") }
        offset += 1
        skipWhitespace()
        if take(end) { return }
        repeat {
            skipWhitespace()
            try skip(&self)
            skipWhitespace()
        } while take(UInt8(ascii: ","))
        guard take(end) else { throw fail("',' or '\(Character(Unicode.Scalar(end)))'") }
    }

    private mutating func skipString() throws(JSONError) {
        guard take(UInt8(ascii: "\"")) else { throw fail("a string") }
        skipPlainText()
        while let byte = current {
            offset += 1
            if byte == UInt8(ascii: "\"") { return }
            if byte == UInt8(ascii: "\\"), current != nil { offset += 1 }
        }
        throw fail("the end of the string")
    }

    /// Skips the part of a string before its first quote, backslash or control character.
    private mutating func skipPlainText() {
        let bytes: [UInt8] = bytes
        let text: Span<UInt8> = bytes.span
        var end: Int = offset
        while end < text.count, text[end] >= 0x20, text[end] != UInt8(ascii: "\""), text[end] != UInt8(ascii: "\\") {
            end &+= 1
        }
        offset = end
    }

    private mutating func readLiteral(_ word: String) throws(JSONError) {
        let start: Int = offset
        for byte in word.utf8 where !take(byte) { throw JSONError(offset: start, expected: "a value") }
    }

    private mutating func readBool() throws(JSONError) -> Bool {
        if current == UInt8(ascii: "t") {
            try readLiteral("true")
            return true
        }
        try readLiteral("false")
        return false
    }

    private mutating func readNumber() throws(JSONError) -> String {
        let start = offset
        _ = take(UInt8(ascii: "-"))
        guard let first = current, first >= 0x30, first <= 0x39 else {
            throw fail(offset == start ? "a value" : "a digit")
        }
        if !take(0x30) { skipDigits() }
        if take(UInt8(ascii: ".")) { try readDigits() }
        if take(UInt8(ascii: "e")) || take(UInt8(ascii: "E")) {
            if !take(UInt8(ascii: "+")) { _ = take(UInt8(ascii: "-")) }
            try readDigits()
        }
        return String(decoding: bytes[start..<offset], as: UTF8.self)
    }

    private mutating func readDigits() throws(JSONError) {
        guard let digit = current, digit >= 0x30, digit <= 0x39 else { throw fail("a digit") }
        skipDigits()
    }

    private mutating func skipDigits() {
        while let digit = current, digit >= 0x30, digit <= 0x39 { offset += 1 }
    }

    // MARK: Strings

    /// Reads a string. Lone surrogates and invalid UTF-8 become U+FFFD, as in Go; control characters are rejected.
    package mutating func readString() throws(JSONError) -> String {
        guard take(UInt8(ascii: "\"")) else { throw fail("a string") }
        let start = offset
        skipPlainText()
        if take(UInt8(ascii: "\"")) { return String(decoding: bytes[start..<(offset - 1)], as: UTF8.self) }
        var text = Array(bytes[start..<offset])
        while let byte = current {
            if byte < 0x20 { throw fail("control characters in a string to be escaped") }
            offset += 1
            if byte == UInt8(ascii: "\"") { return String(decoding: text, as: UTF8.self) }
            if byte == UInt8(ascii: "\\") { try readEscape(into: &text) } else { text.append(byte) }
        }
        throw fail("the end of the string")
    }

    private mutating func readEscape(into text: inout [UInt8]) throws(JSONError) {
        guard let byte = current else { throw fail("the end of the string") }
        offset += 1
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): text.append(byte)
        case UInt8(ascii: "b"): text.append(0x08)
        case UInt8(ascii: "f"): text.append(0x0c)
        case UInt8(ascii: "n"): text.append(0x0a)
        case UInt8(ascii: "r"): text.append(0x0d)
        case UInt8(ascii: "t"): text.append(0x09)
        case UInt8(ascii: "u"): text.append(contentsOf: String(Character(try readCodePoint())).utf8)
        default:
            offset -= 1
            throw fail("a valid escape sequence")
        }
    }

    /// Reads the digits of a `\u` escape, and a second escape if the two form a UTF-16 surrogate pair.
    private mutating func readCodePoint() throws(JSONError) -> Unicode.Scalar {
        let unit = try readHex()
        if let scalar = Unicode.Scalar(unit) { return scalar }
        let replacement: Unicode.Scalar = "\u{fffd}"
        let mark = offset
        guard unit < 0xdc00, take(UInt8(ascii: "\\")), take(UInt8(ascii: "u")) else {
            offset = mark
            return replacement
        }
        let low = try readHex()
        if low >= 0xdc00, low <= 0xdfff,
            let scalar = Unicode.Scalar(0x10000 + (unit - 0xd800) << 10 + (low - 0xdc00))
        {
            return scalar
        }
        // Not a surrogate pair: rewind so that the second escape is parsed separately.
        offset = mark
        return replacement
    }

    private mutating func readHex() throws(JSONError) -> UInt32 {
        var value: UInt32 = 0
        for _ in 0..<4 {
            guard let digit = current.flatMap(HexText.value) else { throw fail("four hexadecimal digits") }
            value = value << 4 | UInt32(digit)
            offset += 1
        }
        return value
    }

    // MARK: Raw text

    /// Reads one value of any type and returns its text without whitespace between tokens and with Go's HTML escapes in
    /// strings, as Go marshals a `RawMessage`.
    package mutating func readCompact() throws(JSONError) -> [UInt8] {
        var text = JSONWriter()
        try copyValue(depth: 0, into: &text)
        return text.bytes
    }

    private mutating func copyValue(depth: Int, into text: inout JSONWriter) throws(JSONError) {
        switch peek() {
        case UInt8(ascii: "{"):
            text.append("{")
            var isFirst = true
            try readFields(depth: depth) { (_, nameRange, reader) throws(JSONError) in
                if !isFirst { text.append(",") }
                isFirst = false
                for byte in reader.bytes[nameRange] { text.appendHTMLSafe(byte) }
                text.append(":")
                try reader.copyValue(depth: depth + 1, into: &text)
            }
            text.append("}")
        case UInt8(ascii: "["):
            text.append("[")
            var isFirst = true
            try readElements(depth: depth) { (reader) throws(JSONError) in
                if !isFirst { text.append(",") }
                isFirst = false
                try reader.copyValue(depth: depth + 1, into: &text)
            }
            text.append("]")
        default:
            let start = offset
            _ = try readValue(depth: depth)
            for byte in bytes[start..<offset] { text.appendHTMLSafe(byte) }
        }
    }
}
