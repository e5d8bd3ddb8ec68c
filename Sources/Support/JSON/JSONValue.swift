/// A JSON document with the semantics of Go's `encoding/json`. Numbers keep their original text, and objects keep field
/// order and duplicate fields.
public enum JSONValue: Sendable {
    case null
    case bool(Bool)
    /// The number's text as written, a valid JSON number.
    case number(String)
    case string(String)
    case array([JSONValue])
    case object([(String, JSONValue)])

    /// Parses one document. Throws on malformed input, trailing text or nesting deeper than 512 levels.
    public static func parse(_ bytes: [UInt8]) throws(JSONError) -> JSONValue {
        try parse(bytes, maxValues: .max)
    }

    /// Also throws if the document has more than `maxValues` values, including nested ones. Use it for large untrusted
    /// input, because a value of two bytes takes over ten times as much memory.
    package static func parse(_ bytes: [UInt8], maxValues: Int) throws(JSONError) -> JSONValue {
        var reader = JSONReader(bytes)
        reader.remainingValues = maxValues
        let value = try reader.readValue()
        try reader.finish()
        return value
    }

    /// Returns the compact JSON text, escaped as Go does.
    public func serialized() -> [UInt8] {
        var writer = JSONWriter()
        writer.write(self)
        return writer.bytes
    }

    /// Returns the value that `write` writes, or `null` if that is not valid JSON.
    package static func written(by write: (inout JSONWriter) -> Void) -> JSONValue {
        var writer = JSONWriter()
        write(&writer)
        return (try? parse(writer.bytes)) ?? .null
    }

    /// Returns the value that Go would decode into a struct field named `name`.
    ///
    /// Matching ignores case, the last match wins, and a `null` does not override an earlier value. Returns nil if this
    /// is not an object or has no non-null match.
    public func member(_ name: String) -> JSONValue? {
        guard case .object(let members) = self else { return nil }
        let found = members.last { member in
            if case .null = member.1 { return false }
            return JSONText.matches(member.0, field: name)
        }
        return found?.1
    }

    /// The string, or nil if this is another type.
    public var stringValue: String? {
        if case .string(let text) = self { return text }
        return nil
    }

    /// The number as Go decodes it into `int`, or nil if it has a fraction or exponent or does not fit in 64 bits.
    public var int64Value: Int64? {
        if case .number(let text) = self { return Int64(text) }
        return nil
    }

    /// The number as Go decodes it into `uint32`, or nil if Go would reject it.
    public var uint32Value: UInt32? {
        // Go's ParseUint rejects any sign, even in -0.
        if case .number(let text) = self, !text.hasPrefix("-") { return UInt32(text) }
        return nil
    }

    /// The Boolean, or nil if this is another type.
    public var boolValue: Bool? {
        if case .bool(let value) = self { return value }
        return nil
    }

    /// The array's elements, or nil if this is another type.
    public var arrayValue: [JSONValue]? {
        if case .array(let elements) = self { return elements }
        return nil
    }
}

extension JSONValue: Equatable {
    /// Compares structurally: numbers by their text, strings by their bytes, and object fields in order.
    public static func == (a: JSONValue, b: JSONValue) -> Bool {
        switch (a, b) {
        case (.null, .null): return true
        case (.bool(let x), .bool(let y)): return x == y
        case (.number(let x), .number(let y)): return x == y
        case (.string(let x), .string(let y)): return JSONText.same(x, y)
        case (.array(let x), .array(let y)): return x == y
        case (.object(let x), .object(let y)):
            return x.count == y.count && zip(x, y).allSatisfy { JSONText.same($0.0, $1.0) && $0.1 == $1.1 }
        default: return false
        }
    }
}

/// An error in parsing JSON.
public struct JSONError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The byte offset of the error.
    public let offset: Int
    /// A description of what the parser expected at that offset.
    public let expected: String

    /// - Parameters:
    ///   - offset: The byte offset of the error.
    ///   - expected: A description of what the parser expected at that offset.
    public init(offset: Int, expected: String) {
        self.offset = offset
        self.expected = expected
    }

    /// A message with the offset and what was expected there.
    public var description: String { "at byte \(offset): expected \(expected)" }
}

/// Utilities that work on JSON text without building a tree: compaction and Go's field name matching.
package enum JSONText {
    /// Returns the document without whitespace between tokens and with Go's HTML escapes, as Go marshals a
    /// `RawMessage`. Throws if it is not valid JSON.
    package static func compact(_ bytes: [UInt8]) throws(JSONError) -> [UInt8] {
        var reader = JSONReader(bytes)
        let result = try reader.readCompact()
        try reader.finish()
        return result
    }

    /// Returns whether Go decodes the JSON field `name` into the struct field `field` (ASCII). Go uses simple case
    /// folding, under which U+017F matches s and U+212A matches k.
    package static func matches(_ name: String, field: String) -> Bool {
        // Folding never makes a name longer.
        guard name.utf8.count >= field.utf8.count else { return false }
        if name.utf8Span.isKnownASCII { return isSameIgnoringASCIICase(name.utf8Span.span, field.utf8Span.span) }
        var left = name.unicodeScalars.makeIterator()
        var right = field.unicodeScalars.makeIterator()
        while true {
            switch (left.next(), right.next()) {
            case (nil, nil): return true
            case (let a?, let b?): if fold(a) != fold(b) { return false }
            default: return false
            }
        }
    }

    static func isSameIgnoringASCIICase(_ a: Span<UInt8>, _ b: Span<UInt8>) -> Bool {
        guard a.count == b.count else { return false }
        for index in a.indices where a[index] != b[index] {
            guard a[index] ^ b[index] == 0x20, (a[index] | 0x20) &- UInt8(ascii: "a") < 26 else { return false }
        }
        return true
    }

    /// Compares two strings byte by byte. `String`'s `==` would treat canonically equivalent strings as equal.
    static func same(_ a: String, _ b: String) -> Bool { a.utf8.elementsEqual(b.utf8) }

    private static func fold(_ scalar: Unicode.Scalar) -> UInt32 {
        switch scalar.value {
        case 0x41...0x5a: return scalar.value + 32
        case 0x17f: return 0x73
        case 0x212a: return 0x6b
        default: return scalar.value
        }
    }
}
