import HTTPServer
import JSON
import RegistryStore
import XML

/// A streaming writer for JSON or XML responses, which can be large.
struct DocumentWriter {
    static let xmlType = "application/xml; charset=utf-8"

    private let isXML: Bool
    private var json = JSONWriter()
    private var xml = XMLWriter()

    init(isXML: Bool) {
        self.isXML = isXML
        json.beginObject()
    }

    /// The bytes written so far.
    var size: Int { isXML ? xml.bytes.count : json.bytes.count }

    mutating func beginObject(_ name: String) {
        if isXML { return xml.begin(name) }
        json.name(name)
        json.beginObject()
    }

    mutating func endObject() {
        if isXML { xml.end() } else { json.endObject() }
    }

    /// Begins a list. XML has no enclosing element, only the items.
    mutating func beginList(_ name: String) {
        if isXML { return }
        json.name(name)
        json.beginArray()
    }

    mutating func endList() {
        if !isXML { json.endArray() }
    }

    /// Begins a list item. `name` is its element name in XML.
    mutating func beginItem(_ name: String) {
        if isXML { xml.begin(name) } else { json.beginObject() }
    }

    mutating func member(_ name: String, _ text: String) {
        if isXML { xml.element(name, text) } else { json.member(name, text) }
    }

    mutating func fields(_ fields: [(String, JSONValue)]) {
        if isXML { return InstanceXML.write(fields, into: &xml) }
        for (name, value) in fields {
            json.name(name)
            json.raw(value.serialized())
        }
    }

    consuming func response() -> HTTPResponse {
        if isXML { return HTTPResponse(status: .ok, headers: [.contentType: Self.xmlType], body: .bytes(xml.bytes)) }
        json.endObject()
        return .json(.ok, json)
    }
}
