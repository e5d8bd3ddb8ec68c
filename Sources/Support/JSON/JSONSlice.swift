/// A value inside a stored JSON document. It is read in place, without building a `JSONValue`.
///
/// Its bytes are always canonical, which means that they equal `JSONValue.serialized()`, so a response can copy them.
package struct JSONSlice {
    private let document: [UInt8]
    private let range: Range<Int>

    /// Returns nil if `stored` is not valid JSON. Only a document that is not canonical is decoded.
    package init?(_ stored: [UInt8]) {
        var scanner: Scanner = Scanner(stored, at: 0)
        if scanner.skipValue(depth: 0), scanner.offset == stored.count, scanner.isCanonical {
            document = stored
        } else {
            guard let value: JSONValue = try? JSONValue.parse(stored) else { return nil }
            document = value.serialized()
        }
        range = document.indices
    }

    private init(_ range: Range<Int>, of document: [UInt8]) { (self.document, self.range) = (document, range) }

    package var bytes: ArraySlice<UInt8> { document[range] }

    package var isString: Bool { first == UInt8(ascii: "\"") }
    package var isObject: Bool { first == UInt8(ascii: "{") }
    private var isNull: Bool { first == UInt8(ascii: "n") }
    private var first: UInt8 { document[range.lowerBound] }

    /// The value as a tree.
    package var value: JSONValue { (try? JSONValue.parse(Array(bytes))) ?? .null }

    /// The bytes between the quotes of a string that is ASCII and has no escapes; nil for any other value.
    package var plainContent: ArraySlice<UInt8>? {
        guard isString else { return nil }
        let span: Span<UInt8> = document.span
        for index in range where span[index] == UInt8(ascii: "\\") || span[index] >= 0x80 { return nil }
        return document[range.lowerBound + 1..<range.upperBound - 1]
    }

    /// The string, or nil if this is another type.
    package var stringValue: String? { isString ? text : nil }

    /// The number, or nil if this is another type, or not an integer of 64 bits.
    package var int64Value: Int64? { isString ? nil : Int64(text) }

    /// The Boolean, or nil if this is another type.
    package var boolValue: Bool? { first == UInt8(ascii: "t") ? true : first == UInt8(ascii: "f") ? false : nil }

    /// Any value as a string, where `null` is empty and other types are their JSON text.
    package var text: String {
        if let plainContent { return String(decoding: plainContent, as: UTF8.self) }
        if isString { return value.stringValue ?? "" }
        return isNull ? "" : String(decoding: bytes, as: UTF8.self)
    }

    /// The elements of an array. Empty for other types.
    package var elements: [JSONSlice] {
        guard first == UInt8(ascii: "[") else { return [] }
        var elements: [JSONSlice] = []
        var scanner: Scanner = Scanner(document, at: range.lowerBound + 1)
        while scanner.offset < range.upperBound - 1 {
            elements.append(JSONSlice(scanner.nextPart(), of: document))
        }
        return elements
    }

    /// The fields of an object. Empty for other types.
    package var fields: Fields {
        guard isObject else { return Fields() }
        var fields: Fields = Fields()
        fields.document = document
        fields.ranges.reserveCapacity(16)
        var scanner: Scanner = Scanner(document, at: range.lowerBound + 1)
        while scanner.offset < range.upperBound - 1 {
            scanner.hasSpecialCharacters = false
            let name: Range<Int> = scanner.nextPart()
            if scanner.hasSpecialCharacters { fields.hasPlainNames = false }
            fields.ranges.append((name, scanner.nextPart()))
        }
        return fields
    }
}

extension JSONSlice {
    /// The fields of an object, in document order.
    package struct Fields {
        fileprivate var document: [UInt8] = []
        /// A name's range includes its quotes.
        fileprivate var ranges: [(name: Range<Int>, value: Range<Int>)] = []
        /// Whether all names are ASCII without escapes.
        fileprivate var hasPlainNames: Bool = true

        /// Creates an empty object.
        package init() {}

        package var indices: Range<Int> { ranges.indices }

        package func name(at index: Int) -> JSONSlice { JSONSlice(ranges[index].name, of: document) }
        package func value(at index: Int) -> JSONSlice { JSONSlice(ranges[index].value, of: document) }

        /// - Parameter name: ASCII that needs no escaping, as for the methods below.
        @inline(__always)
        package func has(name: String, at index: Int) -> Bool {
            ranges[index].name.count == name.utf8.count + 2 && hasBytes(of: name, at: ranges[index].name.lowerBound + 1)
        }

        private func hasBytes(of name: String, at start: Int) -> Bool {
            let (span, wanted): (Span<UInt8>, Span<UInt8>) = (document.span, name.utf8Span.span)
            for offset in wanted.indices where span[start + offset] != wanted[offset] { return false }
            return true
        }

        /// Returns the first field with exactly this name.
        package func first(named name: String) -> JSONSlice? {
            for index in indices where has(name: name, at: index) { return value(at: index) }
            return nil
        }

        /// Finds a field by Go's rules, like `JSONValue.member`.
        package func member(_ name: String) -> JSONSlice? {
            let (span, wanted): (Span<UInt8>, Span<UInt8>) = (document.span, name.utf8Span.span)
            for index in indices.reversed() {
                let quoted: Range<Int> = ranges[index].name
                let matches: Bool =
                    hasPlainNames
                    ? JSONText.isSameIgnoringASCIICase(
                        span.extracting(quoted.lowerBound + 1..<quoted.upperBound - 1), wanted)
                    : JSONText.matches(self.name(at: index).text, field: name)
                if matches, !value(at: index).isNull { return value(at: index) }
            }
            return nil
        }

        /// Returns a string `member`, or the empty string if it is absent or has another type.
        package func text(_ name: String) -> String { member(name)?.stringValue ?? "" }

        /// Whether a `member` is `true`.
        package func isTrue(_ name: String) -> Bool { member(name)?.boolValue ?? false }

        /// Returns all names, each with its transformed value.
        package func map<Value>(_ transform: (JSONSlice) -> Value) -> [(String, Value)] {
            indices.map { (name(at: $0).text, transform(value(at: $0))) }
        }
    }
}

/// Finds the ends of values in JSON without whitespace. Input that it accepts is valid only if `isCanonical` is true.
private struct Scanner {
    private let bytes: [UInt8]
    private(set) var offset: Int
    /// False after a token that `JSONWriter` might write differently.
    private(set) var isCanonical: Bool = true
    /// Set by an escape or a character outside ASCII.
    var hasSpecialCharacters: Bool = false

    init(_ bytes: [UInt8], at offset: Int) { (self.bytes, self.offset) = (bytes, offset) }

    private var current: UInt8 { offset < bytes.count ? bytes[offset] : 0 }

    private mutating func take(_ character: Unicode.Scalar) -> Bool {
        guard current == UInt8(ascii: character) else { return false }
        offset += 1
        return true
    }

    private mutating func take(word: String) -> Bool {
        guard current == word.utf8.first, bytes[offset...].starts(with: word.utf8) else { return false }
        offset += word.utf8.count
        return true
    }

    /// Returns the next name or value of a canonical document, and skips the punctuation after it.
    mutating func nextPart() -> Range<Int> {
        let start: Int = offset
        _ = skipValue(depth: 0)
        offset += 1
        return start..<offset - 1
    }

    mutating func skipValue(depth: Int) -> Bool {
        if current == UInt8(ascii: "\"") { return skipString() }
        let isObject: Bool = take("{")
        guard isObject || take("[") else { return skipNumber() || skipLiteral() }
        guard depth < JSONReader.maxDepth else { return false }
        if take(isObject ? "}" : "]") { return true }
        repeat {
            guard !isObject || skipString() && take(":"), skipValue(depth: depth + 1) else { return false }
        } while take(",")
        return take(isObject ? "}" : "]")
    }

    private mutating func skipLiteral() -> Bool { take(word: "true") || take(word: "false") || take(word: "null") }

    private mutating func skipNumber() -> Bool {
        let start: Int = offset
        while true {
            switch current {
            case UInt8(ascii: "0")...UInt8(ascii: "9"): break
            case UInt8(ascii: "-"), UInt8(ascii: "+"), UInt8(ascii: "."), UInt8(ascii: "e"), UInt8(ascii: "E"):
                isCanonical = false
            default:
                if offset > start + 1, bytes[start] == UInt8(ascii: "0") { isCanonical = false }
                return offset > start
            }
            offset += 1
        }
    }

    private mutating func skipString() -> Bool {
        guard take("\"") else { return false }
        while true {
            offset = endOfPlainText
            if take("\"") { return true }
            guard offset < bytes.count else { return false }
            skipSpecialCharacter()
        }
    }

    private var endOfPlainText: Int {
        let span: Span<UInt8> = bytes.span
        var end: Int = offset
        while end < span.count, JSONWriter.isPlainASCII(span[end]) { end &+= 1 }
        return end
    }

    @inline(never)
    private mutating func skipSpecialCharacter() {
        let start: Int = offset
        hasSpecialCharacters = true
        if take("\\") {
            if take("\"") || take("\\") || take("n") || take("r") || take("t") { return }
            if take(word: "u0026") || take(word: "u003c") || take(word: "u003e") { return }
        } else if current >= 0x80 {
            while current >= 0x80 { offset += 1 }
            // The sequences of U+2028 and U+2029, which are escaped, start with 0xe2.
            let run: [UInt8] = Array(bytes[start..<offset])
            if !run.contains(0xe2), UTF8Text.firstInvalidOffset(in: run) == nil { return }
        } else {
            offset += 1
        }
        isCanonical = false
    }
}
