import Basics
package import JSON
import RegistryStore

/// The members of a JSON object, read as Go's encoding/json reads a struct: names without regard to case, the last of
/// equal names counts, null leaves a field unset, unknown members are ignored, types must match exactly.
package struct JSONMembers: Sendable {
    private struct Member: Sendable {
        let name: String
        let value: JSONValue
        /// Where its text lies in the body; empty below the top level, where nobody asks.
        let text: Range<Int>
    }

    private let members: [Member]
    private let body: [UInt8]
    /// Prefix of member names in errors.
    private let path: String
    private let failure: APIError
    private let ignoresUnderscores: Bool

    /// - Parameters:
    ///   - failure: the refusal for anything that does not decode; what and where is added as its detail.
    ///   - ignoresUnderscores: whether `a_b` is another way to write `aB`.
    package init(parsing body: [UInt8], failure: APIError, ignoresUnderscores: Bool = false) throws(APIError) {
        self.body = body
        self.failure = failure
        self.ignoresUnderscores = ignoresUnderscores
        path = ""
        do throws(JSONError) {
            members = try Self.read(body)
        } catch {
            throw failure.with(detail: "body \(error)")
        }
        if let offset = UTF8Text.fault(in: body) { throw failure.with(detail: notUTF8(at: offset)) }
    }

    /// JSON between systems is UTF-8 (RFC 8259 section 8.1): whoever writes another encoding is told which octet shows
    /// it.
    private func notUTF8(at offset: Int) -> String {
        let place = members.first { $0.text.contains(offset) }?.name ?? "body"
        let octet = HexText.upper([body[offset]])
        return "\(place): invalid UTF-8 byte 0x\(octet) at offset \(offset); encode the body as UTF-8"
    }

    private init(_ members: [(String, JSONValue)], path: String, in parent: JSONMembers) {
        self.members = members.map { Member(name: $0.0, value: $0.1, text: 0..<0) }
        self.path = path
        failure = parent.failure
        ignoresUnderscores = parent.ignoresUnderscores
        body = []
    }

    private static func read(_ body: [UInt8]) throws(JSONError) -> [Member] {
        var reader = JSONReader(body, ignoresMark: true)
        var members: [Member] = []
        if reader.peek() == UInt8(ascii: "n") {
            // Go leaves the struct as it is when the whole body is null.
            _ = try reader.readValue()
        } else {
            try reader.readObject { (name, reader) throws(JSONError) in
                _ = reader.peek()
                let start = reader.offset
                let value = try reader.readValue()
                members.append(Member(name: name, value: value, text: start..<reader.offset))
            }
        }
        try reader.finish()
        return members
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

    /// A whole number written without fraction, exponent or sign of zero, as Go wants it for its integer types.
    package func integer(_ name: String, in range: ClosedRange<Int64>) throws(APIError) -> Int64? {
        guard let value = value(name) else { return nil }
        let expected = "a whole number from \(range.lowerBound) to \(range.upperBound)"
        guard case .number(let text) = value, text != "-0", let number = Int64(text), range.contains(number) else {
            throw mismatch(name, value, expected: expected)
        }
        return number
    }

    /// A number of any kind, as it was written.
    package func number(_ name: String) throws(APIError) -> String? {
        guard let value = value(name) else { return nil }
        guard case .number(let text) = value else { throw mismatch(name, value, expected: "a number") }
        return text
    }

    package func bool(_ name: String) throws(APIError) -> Bool? {
        guard let value = value(name) else { return nil }
        guard case .bool(let truth) = value else { throw mismatch(name, value, expected: "true or false") }
        return truth
    }

    /// A text that no error repeats; nil for anything else.
    package func secret(_ name: String) -> String? { value(name)?.stringValue }

    package func object(_ name: String) throws(APIError) -> JSONMembers? {
        guard let value = value(name) else { return nil }
        guard case .object(let members) = value else { throw mismatch(name, value, expected: "an object") }
        return JSONMembers(members, path: "\(path)\(name).", in: self)
    }

    package func objects(_ name: String) throws(APIError) -> [JSONMembers]? {
        guard let value = value(name) else { return nil }
        guard case .array(let elements) = value else { throw mismatch(name, value, expected: "an array of objects") }
        var objects: [JSONMembers] = []
        for (index, element) in elements.enumerated() {
            guard case .object(let members) = element else { throw mismatch(name, element, expected: "objects only") }
            objects.append(JSONMembers(members, path: "\(path)\(name).\(index).", in: self))
        }
        return objects
    }

    /// An object whose members have names that clients chose, and texts as values.
    package func texts(_ name: String) throws(APIError) -> [(name: String, text: String)]? {
        guard let value = value(name) else { return nil }
        guard case .object(let members) = value else { throw mismatch(name, value, expected: "an object") }
        var texts: [(name: String, text: String)] = []
        for (member, text) in members {
            switch text {
            case .string(let text): texts.append((member, text))
            case .null: texts.append((member, ""))
            default: throw mismatch("\(name).\(member)", text, expected: "a string")
            }
        }
        return texts
    }

    /// A duration in milliseconds, as Go's programs write them: a text like `1m30s`, or whole nanoseconds.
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

    /// A member as it is, whatever it is.
    package func any(_ name: String) -> JSONValue? { value(name) }

    /// The text of a member of the body as it was sent, `null` included, as Go keeps a `json.RawMessage`.
    package func raw(_ name: String) -> [UInt8]? {
        members.last { JSONText.matches($0.name, field: name) }.map { Array(body[$0.text]) }
    }

    private func value(_ name: String) -> JSONValue? {
        members.last { $0.value != .null && isNamed($0, name) }?.value
    }

    private func isNamed(_ member: Member, _ name: String) -> Bool {
        if JSONText.matches(member.name, field: name) { return true }
        return ignoresUnderscores && member.name.utf8.contains(UInt8(ascii: "_"))
            && JSONText.matches(member.name.filter { $0 != "_" }, field: name)
    }

    /// The error for a field whose value has the wrong type.
    package func mismatch(_ name: String, _ value: JSONValue, expected: String) -> APIError {
        let shown = String(decoding: value.serialized().prefix(60), as: UTF8.self)
        return failure.with(detail: "\(path)\(name): expected \(expected), got \(shown)")
    }
}
