import HTTPServer
import JSON
import RegistryStore
import XML

/// A streaming writer for JSON or XML responses, which can be large.
///
/// It copies text that needs no escaping in either format, and leaves all other text to `JSONWriter` and `XMLWriter`.
/// Names must be valid in both formats.
struct DocumentWriter {
    static let xmlType: String = "application/xml; charset=utf-8"

    let isXML: Bool
    private var bytes: [UInt8] = []
    private var needsComma: Bool = false

    init(isXML: Bool) { self.isXML = isXML }

    /// The bytes written so far.
    var size: Int { bytes.count }

    var contentType: String { isXML ? Self.xmlType : HTTPResponse.jsonType }

    mutating func reserveCapacity(_ byteCount: Int) { bytes.reserveCapacity(byteCount) }

    /// Removes and returns the bytes written so far.
    mutating func takeBytes() -> [UInt8] { exchange(&bytes, with: []) }

    consuming func response() -> HTTPResponse {
        HTTPResponse(status: .ok, headers: [.contentType: contentType], body: .bytes(bytes))
    }

    // MARK: Structure

    /// Begins a document whose only value is the item that follows. XML has no enclosing element.
    mutating func beginDocument(_ name: String) {
        if isXML { return }
        append("{")
        key(name)
    }

    mutating func endDocument() {
        if !isXML { append("}") }
    }

    /// Begins a list. XML has no enclosing element, only the items.
    mutating func beginList(_ name: String) {
        if isXML { return }
        key(name)
        append("[")
    }

    mutating func endList() {
        if !isXML { append("]") }
    }

    /// Begins an object in a list or a document. `name` is its element name in XML.
    mutating func beginItem(_ name: String, isFirst: Bool = true) {
        if isXML { return tag(name) }
        if !isFirst { append(",") }
        append("{")
        needsComma = false
    }

    /// Begins an object that is the value of a field.
    mutating func beginObject(_ name: String) {
        if !isXML { key(name) }
        beginItem(name)
    }

    /// Begins an object that names its class for Java clients.
    mutating func beginObject(_ name: String, class className: String) {
        if isXML { return tag(name, attribute: "class", className, end: ">") }
        beginObject(name)
        member(InstanceFields.className, className)
    }

    /// Ends an item or an object.
    mutating func end(_ name: String) {
        needsComma = true
        guard isXML else { return append("}") }
        append("<")
        append("/")
        append(text: name)
        append(">")
    }

    // MARK: Fields

    mutating func member(_ name: String, _ text: String) {
        if isXML {
            guard !text.isEmpty, JSONWriter.isPlainASCII(text) else { return element { $0.element(name, text) } }
            tag(name)
            append(text: text)
            return end(name)
        }
        key(name)
        guard JSONWriter.isPlainASCII(text) else { return bytes += JSONValue.string(text).serialized() }
        append("\"")
        append(text: text)
        append("\"")
    }

    mutating func member(_ name: String, _ number: Int64) {
        if isXML { tag(name) } else { key(name) }
        append(text: String(number))
        if isXML { end(name) }
    }

    mutating func member(_ name: String, _ port: Port) {
        let isEnabled: String = port.isEnabled ? "true" : "false"
        if isXML {
            tag(name, attribute: "enabled", isEnabled, end: ">")
            append(text: String(port.number))
        } else {
            beginObject(name)
            member("$", Int64(port.number))
            member("@enabled", isEnabled)
        }
        end(name)
    }

    /// Writes a stored value of any type.
    mutating func member(_ name: String, _ value: JSONSlice) {
        guard isXML else {
            key(name)
            return bytes += value.bytes
        }
        guard value.isObject else { return member(name, textOf: value) }
        if name != "metadata", let port: Port = Port(stored: value) { return member(name, port) }
        element { InstanceXML.write(name, value.value, into: &$0) }
    }

    /// Writes the fields of a stored object as a map of strings, without `@class`. An empty map can name a class.
    mutating func member(_ name: String, strings fields: JSONSlice.Fields, emptyClass: String? = nil) {
        guard fields.indices.contains(where: { !fields.has(name: InstanceFields.className, at: $0) }) else {
            guard let emptyClass else { return emptyObject(name) }
            if isXML { return tag(name, attribute: "class", emptyClass, end: "/>") }
            beginObject(name, class: emptyClass)
            return end(name)
        }
        beginObject(name)
        for index in fields.indices where !fields.has(name: InstanceFields.className, at: index) {
            let value: JSONSlice = fields.value(at: index)
            if isXML {
                member(FriendlyName.encode(fields.name(at: index).text), textOf: value)
            } else {
                if exchange(&needsComma, with: true) { append(",") }
                bytes += fields.name(at: index).bytes
                append(":")
                if value.isString { bytes += value.bytes } else { bytes += JSONValue.string(value.text).serialized() }
            }
        }
        end(name)
    }

    mutating func emptyObject(_ name: String) {
        if isXML { return member(name, "") }
        beginObject(name)
        end(name)
    }

    // MARK: Bytes

    /// Writes a stored value as the text of an XML element.
    private mutating func member(_ name: String, textOf value: JSONSlice) {
        guard let content: ArraySlice<UInt8> = value.plainContent, !content.isEmpty else {
            return member(name, value.text)
        }
        tag(name)
        bytes += content
        end(name)
    }

    private mutating func element(_ write: (inout XMLWriter) -> Void) {
        var xml: XMLWriter = XMLWriter()
        write(&xml)
        bytes += xml.bytes
    }

    private mutating func key(_ name: String) {
        if exchange(&needsComma, with: true) { append(",") }
        append("\"")
        append(text: name)
        append("\"")
        append(":")
    }

    private mutating func tag(_ name: String) {
        append("<")
        append(text: name)
        append(">")
    }

    private mutating func tag(_ name: String, attribute: String, _ value: String, end: String) {
        append("<")
        append(text: name)
        append(" ")
        append(text: attribute)
        append("=")
        append("\"")
        append(text: value)
        append("\"")
        append(text: end)
    }

    private mutating func append(_ character: Unicode.Scalar) { bytes.append(UInt8(ascii: character)) }

    private mutating func append(text: String) { bytes.append(contentsOf: text.utf8) }
}
