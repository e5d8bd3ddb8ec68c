package import JSON
import RegistryStore

/// A streaming JSON writer, which avoids building a tree for long lists of instances.
///
/// The caller is responsible for the structure; commas are inserted automatically.
package struct JSONOutput {
    private var writer = JSONWriter()
    /// Whether the next value or name needs a comma before it.
    private var needsComma = false

    package init() {}

    package var bytes: [UInt8] { writer.bytes }

    package mutating func beginObject() { open("{") }
    package mutating func endObject() { close("}") }
    package mutating func beginArray() { open("[") }
    package mutating func endArray() { close("]") }

    /// Writes a field name. The value must be written next.
    package mutating func name(_ name: String) {
        separate()
        writer.string(name)
        writer.raw(":")
        needsComma = false
    }

    package mutating func string(_ value: String) {
        separate()
        writer.string(value)
    }

    package mutating func integer(_ value: Int64) {
        separate()
        writer.raw(String(value))
    }

    package mutating func bool(_ value: Bool) {
        separate()
        writer.raw(value ? "true" : "false")
    }

    package mutating func null() {
        separate()
        writer.raw("null")
    }

    /// Writes a number. NaN and infinity are written as `null`, because JSON cannot represent them.
    package mutating func number(_ value: Double) {
        separate()
        if let whole = Int64(exactly: value) {
            writer.raw(String(whole))
        } else {
            writer.raw(value.isFinite ? String(value) : "null")
        }
    }

    /// Writes already encoded JSON. Invalid UTF-8, which values from etcd clients may contain, is replaced with U+FFFD.
    package mutating func raw(_ value: [UInt8]) {
        separate()
        if UTF8Text.fault(in: value) == nil {
            writer.raw(value)
        } else {
            writer.raw(String(decoding: value, as: UTF8.self))
        }
    }

    package mutating func member(_ name: String, _ value: String) {
        self.name(name)
        string(value)
    }

    package mutating func member(_ name: String, _ value: Int64) {
        self.name(name)
        integer(value)
    }

    /// Writes a field whose value is an array of strings.
    package mutating func member(_ name: String, _ values: some Sequence<String>) {
        self.name(name)
        beginArray()
        for value in values { string(value) }
        endArray()
    }

    private mutating func separate() {
        if needsComma { writer.raw(",") }
        needsComma = true
    }

    private mutating func open(_ bracket: String) {
        separate()
        writer.raw(bracket)
        needsComma = false
    }

    private mutating func close(_ bracket: String) {
        writer.raw(bracket)
        needsComma = true
    }
}

extension HTTPResponse {
    package static let jsonType = "application/json; charset=utf-8"

    package static func json(_ status: HTTPStatus, _ json: JSONOutput) -> HTTPResponse {
        HTTPResponse(status: status, headers: [.contentType: jsonType], body: .bytes(json.bytes))
    }

    package static func json(_ status: HTTPStatus, _ value: JSONValue) -> HTTPResponse {
        HTTPResponse(status: status, headers: [.contentType: jsonType], body: .bytes(value.serialized()))
    }

    /// Returns a response with a JSON object whose fields the closure writes.
    package static func json(
        _ status: HTTPStatus, _ members: (inout JSONOutput) -> Void
    ) -> HTTPResponse {
        var json = JSONOutput()
        json.beginObject()
        members(&json)
        json.endObject()
        return .json(status, json)
    }
}
