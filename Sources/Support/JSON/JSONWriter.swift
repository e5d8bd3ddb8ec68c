/// A streaming JSON writer whose output matches Go's `encoding/json`: no whitespace, and `<`, `>`, `&`, U+2028 and
/// U+2029 escaped.
///
/// It builds no tree, so it suits long lists. The caller is responsible for the structure; commas are inserted
/// automatically.
package struct JSONWriter {
    /// How backspace and form feed are escaped, which differs between Go versions.
    package enum ControlEscapes: Sendable {
        /// `\b` and `\f`, as in current Go.
        case short
        /// `\u0008` and `\u000c`, as in the Go version that etcd's responses are compared with.
        case numeric
    }

    package internal(set) var bytes: [UInt8] = []
    let controlEscapes: ControlEscapes
    /// Whether the next value or name needs a comma before it.
    private var needsComma = false

    package init(controlEscapes: ControlEscapes = .short) { self.controlEscapes = controlEscapes }

    /// The number of bytes written so far.
    package var count: Int { bytes.count }

    package mutating func reserveCapacity(_ byteCount: Int) { bytes.reserveCapacity(byteCount) }

    /// Removes and returns the bytes written so far. Writing continues where it stopped.
    package mutating func takeBytes() -> [UInt8] {
        defer { bytes = [] }
        return bytes
    }

    // MARK: Structure

    package mutating func beginObject() { open(UInt8(ascii: "{")) }
    package mutating func endObject() { close(UInt8(ascii: "}")) }
    package mutating func beginArray() { open(UInt8(ascii: "[")) }
    package mutating func endArray() { close(UInt8(ascii: "]")) }

    /// Writes an object whose fields the closure writes.
    package mutating func object(_ fields: (inout JSONWriter) -> Void) {
        beginObject()
        fields(&self)
        endObject()
    }

    /// Writes a field name. The value must be written next.
    package mutating func name(_ name: String) {
        separate()
        appendQuoted(name)
        bytes.append(UInt8(ascii: ":"))
        needsComma = false
    }

    /// Writes a newline after a complete document, as Go's `Encoder` does.
    package mutating func endLine() {
        bytes.append(UInt8(ascii: "\n"))
        needsComma = false
    }

    // MARK: Values

    package mutating func string(_ value: String) {
        separate()
        appendQuoted(value)
    }

    /// Writes arbitrary bytes as a string. Each byte of invalid UTF-8 becomes `\ufffd`.
    package mutating func string(bytes value: [UInt8]) {
        separate()
        appendQuoted(bytes: value)
    }

    package mutating func integer(_ value: Int64) {
        separate()
        if value < 0 { bytes.append(UInt8(ascii: "-")) }
        // `String(value)` would allocate for the 16 digits of an etcd index.
        let start: Int = bytes.count
        var rest: UInt64 = value.magnitude
        repeat {
            bytes.append(UInt8(ascii: "0") + UInt8(rest % 10))
            rest /= 10
        } while rest > 0
        for offset in 0..<(bytes.count - start) / 2 { bytes.swapAt(start + offset, bytes.count - 1 - offset) }
    }

    package mutating func bool(_ value: Bool) { literal(value ? "true" : "false") }

    package mutating func null() { literal("null") }

    /// Writes a number. NaN and infinity are written as `null`, because JSON cannot represent them.
    package mutating func number(_ value: Double) {
        if let whole = Int64(exactly: value) { return integer(whole) }
        literal(value.isFinite ? String(value) : "null")
    }

    package mutating func write(_ value: JSONValue) {
        switch value {
        case .null: null()
        case .bool(let value): bool(value)
        case .number(let text): literal(text)
        case .string(let text): string(text)
        case .array(let elements):
            beginArray()
            for element in elements { write(element) }
            endArray()
        case .object(let fields):
            beginObject()
            for (name, value) in fields { member(name, json: value) }
            endObject()
        }
    }

    /// Writes already encoded JSON. Invalid UTF-8, which values from etcd clients may contain, is replaced with U+FFFD.
    package mutating func raw(_ value: [UInt8]) {
        if UTF8Text.firstInvalidOffset(in: value) == nil { return verbatim(value) }
        literal(String(decoding: value, as: UTF8.self))
    }

    /// Writes already encoded JSON without changing any byte. Use it for values that are stored.
    package mutating func verbatim(_ value: [UInt8]) {
        separate()
        bytes.append(contentsOf: value)
    }

    package mutating func verbatim(_ value: ArraySlice<UInt8>) {
        separate()
        bytes.append(contentsOf: value)
    }

    // MARK: Fields

    package mutating func member(_ name: String, _ value: String) {
        self.name(name)
        string(value)
    }

    package mutating func member(_ name: String, _ value: Int64) {
        self.name(name)
        integer(value)
    }

    /// Writes a field whose value is an array of strings.
    package mutating func member(_ name: String, _ values: [String]) {
        self.name(name)
        beginArray()
        for value in values { string(value) }
        endArray()
    }

    /// Writes fields that are already encoded, such as `"a":1,"b":2`. It is the fastest way to write constants.
    package mutating func members(verbatim text: String) { literal(text) }

    package mutating func member(_ name: String, json value: JSONValue) {
        self.name(name)
        write(value)
    }

    private mutating func literal(_ text: String) {
        separate()
        append(text)
    }

    private mutating func separate() {
        if needsComma { bytes.append(UInt8(ascii: ",")) }
        needsComma = true
    }

    private mutating func open(_ bracket: UInt8) {
        separate()
        bytes.append(bracket)
        needsComma = false
    }

    private mutating func close(_ bracket: UInt8) {
        bytes.append(bracket)
        needsComma = true
    }
}
