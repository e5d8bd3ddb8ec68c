/// A streaming XML writer. The caller must pass valid names (`XMLText.isInName`). Text is escaped, and characters that
/// XML does not allow become U+FFFD.
package struct XMLWriter {
    package private(set) var bytes: [UInt8] = []
    /// The names of the open elements.
    private var open: [String] = []

    package init() {}

    /// Removes and returns the bytes written so far. Writing continues where it stopped.
    package mutating func takeBytes() -> [UInt8] {
        defer { bytes = [] }
        return bytes
    }

    package mutating func begin(_ name: String, attributes: [XMLAttribute] = []) {
        start(name, attributes)
        bytes.append(UInt8(ascii: ">"))
        open.append(name)
    }

    /// Closes the innermost open element.
    package mutating func end() {
        guard let name = open.popLast() else { return }
        raw("</")
        raw(name)
        raw(">")
    }

    /// Writes an element that has no children.
    package mutating func element(_ name: String, _ text: String, attributes: [XMLAttribute] = []) {
        if text.isEmpty {
            start(name, attributes)
            raw("/>")
        } else {
            begin(name, attributes: attributes)
            self.text(text)
            end()
        }
    }

    package mutating func write(_ element: XMLElement) {
        begin(element.name, attributes: element.attributes)
        text(element.text)
        for child in element.children { write(child) }
        end()
    }

    package mutating func text(_ text: String) { escape(text, isValue: false) }

    private mutating func start(_ name: String, _ attributes: [XMLAttribute]) {
        raw("<")
        raw(name)
        for attribute in attributes {
            raw(" ")
            raw(attribute.name)
            raw("=\"")
            escape(attribute.value, isValue: true)
            raw("\"")
        }
    }

    private mutating func raw(_ text: String) { bytes.append(contentsOf: text.utf8) }

    private mutating func escape(_ text: String, isValue: Bool) {
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&": raw("&amp;")
            case "<": raw("&lt;")
            case ">": raw("&gt;")
            case "\"" where isValue: raw("&quot;")
            // Parsers would normalize these to newlines or spaces.
            case "\r": raw("&#13;")
            case "\n" where isValue: raw("&#10;")
            case "\t" where isValue: raw("&#9;")
            case _ where !XMLText.isCharacter(scalar): raw("\u{fffd}")
            case _ where scalar.isASCII: bytes.append(UInt8(truncatingIfNeeded: scalar.value))
            default: bytes.append(contentsOf: String(scalar).utf8)
            }
        }
    }
}
