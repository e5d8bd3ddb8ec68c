import Basics
package import JSON

/// The fields of a JSON object, decoded as Go's encoding/json decodes a struct: names are case-insensitive, the last
/// duplicate wins, null leaves a field unset, unknown fields are ignored, and types must match exactly.
package struct JSONMembers: Sendable {
    private struct Field: Sendable {
        let name: String
        let value: JSONValue
        /// The value's byte range in the body. Empty for nested fields, where it is not needed.
        let text: Range<Int>
        let hasUnderscore: Bool
        /// The length of every name that matches; nil if names of several lengths can.
        let matchingLength: Int?

        init(name: String, value: JSONValue, text: Range<Int>) {
            (self.name, self.value, self.text) = (name, value, text)
            hasUnderscore = name.utf8.contains(UInt8(ascii: "_"))
            matchingLength = !hasUnderscore && name.utf8Span.isKnownASCII ? name.utf8.count : nil
        }
    }

    private let fields: [Field]
    private let body: [UInt8]
    /// The prefix for field names in errors.
    private let path: String
    private let failure: APIError
    private let ignoresUnderscores: Bool

    /// - Parameters:
    ///   - failure: The error to throw if decoding fails. The location and reason become its detail.
    ///   - ignoresUnderscores: Whether `a_b` also matches `aB`.
    package init(parsing body: [UInt8], failure: APIError, ignoresUnderscores: Bool = false) throws(APIError) {
        self.body = body
        self.failure = failure
        self.ignoresUnderscores = ignoresUnderscores
        path = ""
        do throws(JSONError) {
            fields = try Self.read(body)
        } catch {
            throw failure.with(detail: "body \(error)")
        }
        if let offset = UTF8Text.firstInvalidOffset(in: body) { throw failure.with(detail: notUTF8(at: offset)) }
    }

    /// Returns the error detail that names the first invalid byte. JSON must be UTF-8 (RFC 8259 section 8.1).
    private func notUTF8(at offset: Int) -> String {
        let position = fields.first { $0.text.contains(offset) }?.name ?? "body"
        let byte = HexText.upper([body[offset]])
        return "\(position): invalid UTF-8 byte 0x\(byte) at offset \(offset); encode the body as UTF-8"
    }

    /// Reads the fields of an object that is already parsed.
    package init(
        _ fields: [(String, JSONValue)], failure: APIError, path: String = "", ignoresUnderscores: Bool = false
    ) {
        self.fields = fields.map { Field(name: $0.0, value: $0.1, text: 0..<0) }
        self.path = path
        self.failure = failure
        self.ignoresUnderscores = ignoresUnderscores
        body = []
    }

    /// Returns the reader for a nested object, or throws if `value` is not an object.
    package func nested(_ name: String, _ value: JSONValue) throws(APIError) -> JSONMembers {
        guard case .object(let fields) = value else { throw mismatch(name, value, expected: "an object") }
        return JSONMembers(fields, failure: failure, path: "\(path)\(name).", ignoresUnderscores: ignoresUnderscores)
    }

    private static func read(_ body: [UInt8]) throws(JSONError) -> [Field] {
        var reader = JSONReader(body, skipsByteOrderMark: true)
        var fields: [Field] = []
        if reader.peek() == UInt8(ascii: "n") {
            // Go leaves the struct as it is when the whole body is null.
            _ = try reader.readValue()
        } else {
            try reader.readObject { (name, reader) throws(JSONError) in
                _ = reader.peek()
                let start = reader.offset
                let value = try reader.readValue()
                fields.append(Field(name: name, value: value, text: start..<reader.offset))
            }
        }
        try reader.finish()
        return fields
    }

    package func string(_ name: String) throws(APIError) -> String? {
        guard let value = value(name) else { return nil }
        guard case .string(let text) = value else { throw mismatch(name, value, expected: "a string") }
        return text
    }

    package func strings(_ name: String) throws(APIError) -> [String]? {
        guard let value = value(name) else { return nil }
        guard case .array(let elements) = value else { throw mismatch(name, value, expected: "an array of strings") }
        var strings: [String] = []
        for element in elements {
            switch element {
            case .string(let text): strings.append(text)
            case .null: strings.append("")
            default: throw mismatch(name, element, expected: "strings only")
            }
        }
        return strings
    }

    /// Returns an integer field. As in Go, fractions, exponents and `-0` are rejected.
    package func integer(_ name: String, in range: ClosedRange<Int64>) throws(APIError) -> Int64? {
        guard let value = value(name) else { return nil }
        guard case .number(let text) = value, text != "-0", let number = Int64(text), range.contains(number) else {
            throw mismatch(name, value, expected: "a whole number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    /// Returns a numeric field as its source text.
    package func number(_ name: String) throws(APIError) -> String? {
        guard let value = value(name) else { return nil }
        guard case .number(let text) = value else { throw mismatch(name, value, expected: "a number") }
        return text
    }

    package func bool(_ name: String) throws(APIError) -> Bool? {
        guard let value = value(name) else { return nil }
        guard case .bool(let flag) = value else { throw mismatch(name, value, expected: "true or false") }
        return flag
    }

    /// Returns a string field, or nil for any other type. It never throws, so the value cannot leak into an error.
    package func secret(_ name: String) -> String? { value(name)?.stringValue }

    package func object(_ name: String) throws(APIError) -> JSONMembers? {
        guard let value = value(name) else { return nil }
        return try nested(name, value)
    }

    package func objects(_ name: String) throws(APIError) -> [JSONMembers]? {
        guard let value = value(name) else { return nil }
        guard case .array(let elements) = value else { throw mismatch(name, value, expected: "an array of objects") }
        var objects: [JSONMembers] = []
        for (index, element) in elements.enumerated() {
            guard case .object = element else { throw mismatch(name, element, expected: "objects only") }
            objects.append(try nested("\(name).\(index)", element))
        }
        return objects
    }

    /// Returns the entries of a map whose values are objects.
    package func objects(byKey name: String) throws(APIError) -> [(key: String, object: JSONMembers)]? {
        guard let value = value(name) else { return nil }
        guard case .object(let entries) = value else { throw mismatch(name, value, expected: "an object") }
        var objects: [(key: String, object: JSONMembers)] = []
        for (key, entry) in entries where entry != .null {
            objects.append((key, try nested("\(name).\(key)", entry)))
        }
        return objects
    }

    /// Returns the fields that none of `names` matches.
    package func fields(otherThan names: [String]) -> [(name: String, value: JSONValue)] {
        fields.filter { field in !names.contains { isNamed(field, $0) } }.map { ($0.name, $0.value) }
    }

    /// Returns the path of a field in the body, for error messages.
    package func location(of name: String) -> String { path + name }

    /// Returns the entries of a string-to-string map.
    package func texts(_ name: String) throws(APIError) -> [(name: String, text: String)]? {
        guard let value = value(name) else { return nil }
        guard case .object(let fields) = value else { throw mismatch(name, value, expected: "an object") }
        var texts: [(name: String, text: String)] = []
        for (key, text) in fields {
            switch text {
            case .string(let text): texts.append((key, text))
            case .null: texts.append((key, ""))
            default: throw mismatch("\(name).\(key)", text, expected: "a string")
            }
        }
        return texts
    }

    /// Returns a duration in milliseconds. As in Go, the field is a string like `1m30s` or an integer of nanoseconds.
    package func milliseconds(_ name: String) throws(APIError) -> Int64? {
        guard let value = value(name) else { return nil }
        switch value {
        case .string(let text):
            if text.isEmpty { return nil }
            guard let duration = DurationText.parse(text) else { break }
            let (seconds, attoseconds) = duration.components
            return seconds * 1000 + attoseconds / 1_000_000_000_000_000
        case .number(let text):
            if let nanoseconds = Int64(text), nanoseconds >= 0 { return nanoseconds / 1_000_000 }
        default: break
        }
        throw mismatch(name, value, expected: "a duration like \"10s\", or nanoseconds")
    }

    /// Returns a field of any type.
    package func any(_ name: String) -> JSONValue? { value(name) }

    /// Returns the source bytes of a top-level field, including `null`, like Go's `json.RawMessage`.
    package func raw(_ name: String) -> [UInt8]? {
        fields.last { JSONText.matches($0.name, field: name) }.map { Array(body[$0.text]) }
    }

    private func value(_ name: String) -> JSONValue? {
        fields.last { isNamed($0, name) && $0.value != .null }?.value
    }

    private func isNamed(_ field: Field, _ name: String) -> Bool {
        if let length = field.matchingLength, length != name.utf8.count { return false }
        if JSONText.matches(field.name, field: name) { return true }
        return ignoresUnderscores && field.hasUnderscore
            && JSONText.matches(field.name.filter { $0 != "_" }, field: name)
    }

    /// The error for a field whose value has the wrong type.
    package func mismatch(_ name: String, _ value: JSONValue, expected: String) -> APIError {
        let shown = String(decoding: value.serialized().prefix(60), as: UTF8.self)
        return failure.with(detail: "\(path)\(name): expected \(expected), got \(shown)")
    }
}
