@testable import EurekaAPI
@testable import JSON

/// A JSON document. Every way of reading it must agree, and every way of writing it must preserve its value.
struct JSONPart: FuzzPart {
    var maximumLength: Int { 1_100 }

    var dictionary: [String] {
        [
            "true", "false", "null", #"\ud83d"#, #"\ude42"#, #"\u0000"#, "\u{2028}", "\u{9b}", "\u{17f}", "\u{212a}",
            "1e+9",
        ]
    }

    func seeds() throws -> [[UInt8]] {
        try ["JSONTests", "JSONWriterTests"].flatMap { try SeedFiles.literals(in: "JSONTests/\($0).swift") }
            + [Array(repeating: UInt8(ascii: "["), count: JSONReader.maxDepth + 1)]
    }

    func run(_ bytes: [UInt8]) throws {
        try Self.checkArbitraryString(bytes)
        var skipper = JSONReader(bytes)
        let skipError = Self.error { () throws(JSONError) in
            try skipper.skipValue()
            try skipper.finish()
        }
        let value: JSONValue
        do {
            value = try JSONValue.parse(bytes)
        } catch {
            try check(JSONSlice(bytes) == nil, "a slice of an invalid document")
            try check(max(error.offset, skipError?.offset ?? 0) <= bytes.count, "\(error): offset outside the input")
            return try checkEqual(
                Self.error { () throws(JSONError) in _ = try JSONText.compact(bytes) }, error, "compact")
        }
        try checkEqual(skipError, nil, "skipping a valid document")
        let serialized = value.serialized()
        try checkEqual(UTF8Text.firstInvalidOffset(in: serialized), nil, "invalid UTF-8 in the output")
        try check(!serialized.contains { $0 < 0x20 || "<>&".utf8.contains($0) }, "the output is not safe in HTML")
        var (reader, streamed) = (JSONReader([0xef, 0xbb, 0xbf] + bytes, skipsByteOrderMark: true), JSONWriter())
        try Self.copy(from: &reader, to: &streamed, depth: 0)
        var numeric = JSONWriter(controlEscapes: .numeric)
        numeric.write(value)
        numeric.endLine()
        let forms = [
            serialized, try JSONText.compact(bytes), TerminalSafeJSON.escaped(serialized), streamed.bytes,
            numeric.bytes,
        ]
        for (index, form) in forms.enumerated() {
            try checkEqual(try JSONValue.parse(form), value, "round trip of form \(index)")
        }
        try Self.checkAccessors(of: value)
        let slice: JSONSlice? = JSONSlice(bytes)
        try checkEqual(slice.map { Array($0.bytes) }, serialized, "the bytes of a slice")
        try checkEqual(slice?.text, InstanceXML.text(of: value), "the text of a slice")
        try checkEqual(slice?.elements.map(\.value), value.arrayValue ?? [], "the elements of a slice")
        try checkEqual(slice?.fields.member("Task")?.value, value.member("Task"), "a field of a slice")
    }

    private static func error(_ body: () throws(JSONError) -> Void) -> JSONError? {
        do { try body() } catch { return error }
        return nil
    }

    private static func checkArbitraryString(_ bytes: [UInt8]) throws {
        var writer = JSONWriter()
        writer.string(bytes: bytes)
        try checkEqual(UTF8Text.firstInvalidOffset(in: writer.bytes), nil, "invalid UTF-8 in a written string")
        // The writer replaces each invalid byte, and the standard library each invalid sequence.
        let (written, expected) = (try JSONValue.parse(writer.bytes).stringValue ?? "", bytes.utf8Text)
        try check(
            written.unicodeScalars.lazy.filter { $0 != "\u{fffd}" }
                .elementsEqual(expected.unicodeScalars.lazy.filter { $0 != "\u{fffd}" }), "string round trip")
    }

    /// Copies the outer levels of a value through the streaming interfaces.
    private static func copy(from reader: inout JSONReader, to writer: inout JSONWriter, depth: Int) throws(JSONError) {
        switch depth < 3 ? reader.peek() : nil {
        case UInt8(ascii: "{"):
            writer.beginObject()
            try reader.readObject { name, reader throws(JSONError) in
                writer.name(name)
                try copy(from: &reader, to: &writer, depth: depth + 1)
            }
            writer.endObject()
        case UInt8(ascii: "["):
            writer.beginArray()
            try reader.readArray { reader throws(JSONError) in try copy(from: &reader, to: &writer, depth: depth + 1) }
            writer.endArray()
        default: writer.raw(try reader.readCompact())
        }
    }

    private static func checkAccessors(of value: JSONValue) throws {
        if case .object(let fields) = value, let (name, last) = fields.last, last != .null {
            try checkEqual(value.member(name), last, "the last field wins")
            _ = value.member("Task")
        }
        for element in value.arrayValue ?? [value] {
            var writer = JSONWriter()
            if let number = element.uint32Value { try checkEqual(element.int64Value, Int64(number), "integer") }
            if let number = element.int64Value {
                writer.integer(number)
                try checkEqual(try JSONValue.parse(writer.bytes).int64Value, number, "integer round trip")
            } else if case .number(let text) = element, let number = Double(text) {
                writer.number(number)
                _ = try JSONValue.parse(writer.bytes)
                try checkEqual(Double(writer.bytes.utf8Text), number.isFinite ? number : nil, "number round trip")
            } else if let flag = element.boolValue {
                try checkEqual(element, .bool(flag), "Boolean")
            }
        }
    }
}
