/// Reads the tokens of a filter expression. It records what was expected at the furthest position, so that syntax
/// errors have the same text as in Consul.
struct FilterScanner {
    private let bytes: [UInt8]
    /// The offset of the next byte. The parser resets it to try another alternative.
    var offset = 0
    private var furthestOffset = 0
    private var expected: Set<String> = []

    init(_ text: String) { bytes = Array(text.utf8) }

    private var next: Unicode.Scalar? { offset < bytes.count ? Unicode.Scalar(bytes[offset]) : nil }

    // MARK: Errors

    /// The error for input that matches no alternative.
    var mismatch: FilterError {
        // "EOF" is listed last.
        let names = expected.subtracting(["EOF"]).sorted() + (expected.contains("EOF") ? ["EOF"] : [])
        let list = [names.dropLast().joined(separator: ", "), names.last ?? ""].filter { !$0.isEmpty }
        return FilterError("\(location(furthestOffset)): no match found, expected: \(list.joined(separator: " or "))")
    }

    func error(rule: String, _ message: String) -> FilterError {
        FilterError("\(location(offset)): rule \"\(rule)\": \(message)")
    }

    /// Returns `LINE:COLUMN (OFFSET)`.
    private func location(_ offset: Int) -> String {
        let lines = bytes[..<offset].split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        let column = 1 + (lines.last?.count { !UTF8.isContinuation($0) } ?? 0)
        return "\(lines.count):\(column) (\(offset))"
    }

    private mutating func expect(_ name: String) {
        if offset > furthestOffset { (furthestOffset, expected) = (offset, []) }
        if offset == furthestOffset { expected.insert(name) }
    }

    // MARK: Tokens

    /// Consumes `text` if it is next. Errors do not suggest it, because it is syntax that Consul does not have.
    mutating func takeExtension(_ text: String) -> Bool {
        guard bytes[offset...].starts(with: text.utf8) else { return false }
        offset += text.utf8.count
        return true
    }

    mutating func take(_ text: String) -> Bool {
        if takeExtension(text) { return true }
        expect(GoLiteral.quote(text))
        return false
    }

    /// Consumes the bytes of a character class, and returns whether there were any.
    private mutating func skip(_ name: String?, while isMember: (Unicode.Scalar) -> Bool) -> Bool {
        let start = offset
        while let next, isMember(next) { offset += 1 }
        if let name { expect(name) }
        return offset > start
    }

    @discardableResult
    mutating func skipWhitespace() -> Bool { skip(#"[ \t\r\n]"#) { " \t\r\n".unicodeScalars.contains($0) } }

    /// Consumes words that each follow whitespace, or nothing.
    mutating func take(words: [String], thenWhitespace: Bool = true) -> Bool {
        let start = offset
        if words.allSatisfy({ skipWhitespace() && take($0) }), !thenWhitespace || skipWhitespace() { return true }
        offset = start
        return false
    }

    /// Consumes a symbol and the whitespace around it, or nothing.
    mutating func take(symbol: String) -> Bool {
        let start = offset
        skipWhitespace()
        guard take(symbol) else {
            offset = start
            return false
        }
        skipWhitespace()
        return true
    }

    mutating func takeEnd() -> Bool {
        if next != nil { expect("EOF") }
        return next == nil
    }

    mutating func identifier() -> String? {
        guard let first = next, Self.isLetter(first) else {
            expect("[a-zA-Z]")
            return nil
        }
        let start = offset
        _ = skip("[a-zA-Z0-9_]") { Self.isLetter($0) || Self.isDigit($0) || $0 == "_" }
        return text(from: start)
    }

    /// Reads a list index.
    mutating func index() -> String? {
        let start = offset
        return skip(nil, while: Self.isDigit) ? text(from: start) : nil
    }

    mutating func number() throws(FilterError) -> String? {
        let start = offset
        _ = take("-")
        if !take("0") {
            guard let first = next, Self.isDigit(first) else {
                expect("[1-9]")
                offset = start
                return nil
            }
            _ = skip("[0-9]", while: Self.isDigit)
        }
        let integerEnd = offset
        if take("."), !skip("[0-9]", while: Self.isDigit) { offset = integerEnd }
        if let next, !" \t\r\n)}".unicodeScalars.contains(next) {
            throw error(rule: "number", "Invalid number literal")
        }
        return text(from: start)
    }

    /// Reads a string in backticks or double quotes. As in Consul, it ends at the next quote, even after a backslash.
    mutating func string() throws(FilterError) -> String? {
        let start = offset
        guard take("`") || take("\"") else { return nil }
        guard let end = bytes[offset...].firstIndex(of: bytes[start]) else {
            offset = bytes.count
            throw error(rule: "string", "Unterminated string literal")
        }
        let content = bytes[offset..<end]
        let isRaw = bytes[start] == UInt8(ascii: "`")
        guard let value = isRaw ? content.filter({ $0 != UInt8(ascii: "\r") }) : GoLiteral.unescape(content) else {
            offset = start
            throw error(rule: "string", "invalid syntax")
        }
        offset = end + 1
        return String(decoding: value, as: UTF8.self)
    }

    private func text(from start: Int) -> String { String(decoding: bytes[start..<offset], as: UTF8.self) }

    private static func isLetter(_ scalar: Unicode.Scalar) -> Bool { scalar.isASCII && scalar.properties.isAlphabetic }

    private static func isDigit(_ scalar: Unicode.Scalar) -> Bool { ("0"..."9").contains(scalar) }
}
