/// Parses an XML 1.0 document in UTF-8: elements, attributes, text, CDATA, the five predefined entities and character
/// references. Comments and processing instructions are skipped. Document type declarations are rejected, because their
/// entities can read files and expand without limit.
///
/// It makes one pass without recursion, within `XMLLimits`.
package struct XMLReader {
    private let bytes: [UInt8]
    private let limits: XMLLimits
    private var offset = 0
    /// The open elements, outermost first.
    private var open: [XMLElement] = []
    private var root: XMLElement?
    /// The number of elements read so far.
    private var count = 0

    package static func parse(
        _ bytes: [UInt8], limits: XMLLimits = XMLLimits()
    ) throws(XMLError) -> XMLElement {
        var reader = try XMLReader(bytes, limits)
        return try reader.readDocument()
    }

    private init(_ bytes: [UInt8], _ limits: XMLLimits) throws(XMLError) {
        self.bytes = bytes
        self.limits = limits
        guard bytes.count <= limits.bytes else {
            throw XMLError(offset: limits.bytes, reason: "longer than \(limits.bytes) bytes")
        }
        // UTF-16 is recognizable from the first two bytes, with or without a byte order mark.
        if bytes.starts(with: [0xfe, 0xff]) || bytes.starts(with: [0xff, 0xfe]) || bytes.prefix(2).contains(0) {
            throw XMLError(offset: 0, reason: "the document is UTF-16; encode it as UTF-8")
        }
        do throws(Unicode.UTF8.ValidationError) {
            _ = try UTF8Span(validating: bytes.span)
        } catch {
            throw XMLError(offset: error.byteOffsets.lowerBound, reason: "invalid UTF-8; encode the document as UTF-8")
        }
        if bytes.starts(with: [0xef, 0xbb, 0xbf]) { offset = 3 }
    }

    private func fail(_ reason: String) -> XMLError { XMLError(offset: offset, reason: reason) }

    private func isNext(_ text: StaticString) -> Bool { bytes[offset...].starts(with: text.description.utf8) }

    private mutating func readDocument() throws(XMLError) -> XMLElement {
        while offset < bytes.count {
            if bytes[offset] == UInt8(ascii: "<") { try readMarkup() } else { try readText() }
        }
        if let element = open.last { throw fail("<\(element.name)> is not closed") }
        guard let root else { throw fail("the document has no root element") }
        return root
    }

    private mutating func readMarkup() throws(XMLError) {
        if isNext("<!--") {
            _ = try take(after: "<!--", until: "-->")
        } else if isNext("<?") {
            _ = try take(after: "<?", until: "?>")
        } else if isNext("<![CDATA[") {
            let start = offset
            let text = try take(after: "<![CDATA[", until: "]]>")
            try append(Self.normalizingLineEndings(text), from: start)
        } else if isNext("<!") {
            throw fail("document type declarations are not supported")
        } else if isNext("</") {
            try readEnd()
        } else {
            try readStart()
        }
    }

    /// Consumes a delimited construct and returns the bytes between its delimiters.
    private mutating func take(after start: StaticString, until end: StaticString) throws(XMLError) -> [UInt8] {
        let first = offset + start.utf8CodeUnitCount
        let terminator = Array(end.description.utf8)
        var position = first
        while position + terminator.count <= bytes.count {
            if bytes[position] == terminator[0],
                bytes[position..<(position + terminator.count)].elementsEqual(terminator)
            {
                offset = position + terminator.count
                return Array(bytes[first..<position])
            }
            position += 1
        }
        throw fail("\(start) without \(end)")
    }

    // MARK: Elements

    private mutating func readStart() throws(XMLError) {
        let start = offset
        offset += 1
        let name = try readName()
        guard root == nil else { throw XMLError(offset: start, reason: "more than one root element") }
        guard open.count < limits.depth else { throw fail("more than \(limits.depth) levels of nested elements") }
        count += 1
        guard count <= limits.elements else { throw fail("more than \(limits.elements) elements") }
        var element = XMLElement(name)
        while true {
            let hadBlank = skipBlanks()
            if isNext("/>") {
                offset += 2
                return close(element)
            }
            if isNext(">") {
                offset += 1
                open.append(element)
                return
            }
            guard hadBlank else { throw fail("<\(name) is missing its \">\"") }
            let attribute = try readAttribute()
            guard !element.attributes.contains(where: { $0.name == attribute.name }) else {
                throw fail("<\(name)> has the attribute \(attribute.name) twice")
            }
            guard element.attributes.count < limits.attributes else {
                throw fail("<\(name)> has more than \(limits.attributes) attributes")
            }
            element.attributes.append(attribute)
        }
    }

    private mutating func readEnd() throws(XMLError) {
        let start = offset
        offset += 2
        let name = try readName()
        _ = skipBlanks()
        guard isNext(">") else { throw fail("</\(name) is missing its \">\"") }
        offset += 1
        guard let element = open.popLast(), element.name.utf8.elementsEqual(name.utf8) else {
            throw XMLError(offset: start, reason: "</\(name)> has no matching start tag")
        }
        close(element)
    }

    private mutating func close(_ element: XMLElement) {
        if open.isEmpty { root = element } else { open[open.count - 1].children.append(element) }
    }

    private mutating func readName() throws(XMLError) -> String {
        let start = offset
        while offset < bytes.count, XMLText.isInName(bytes[offset], isFirst: offset == start) { offset += 1 }
        guard offset > start else { throw fail("expected a name") }
        return String(decoding: bytes[start..<offset], as: UTF8.self)
    }

    private mutating func skipBlanks() -> Bool {
        let start = offset
        while offset < bytes.count, XMLText.isBlank(bytes[offset]) { offset += 1 }
        return offset > start
    }

    private mutating func readAttribute() throws(XMLError) -> XMLAttribute {
        let name = try readName()
        _ = skipBlanks()
        guard isNext("=") else { throw fail("the attribute \(name) has no value") }
        offset += 1
        _ = skipBlanks()
        guard offset < bytes.count, bytes[offset] == UInt8(ascii: "\"") || bytes[offset] == UInt8(ascii: "'") else {
            throw fail("the value of \(name) is not quoted")
        }
        let quote = bytes[offset]
        offset += 1
        let start = offset
        var value: [UInt8] = []
        while offset < bytes.count, bytes[offset] != quote {
            switch bytes[offset] {
            case UInt8(ascii: "<"): throw fail("\"<\" in the value of \(name)")
            case UInt8(ascii: "&"): value += try readReference()
            // CRLF counts as one line break (XML 1.0 section 2.11).
            case UInt8(ascii: "\r") where isNext("\r\n"): offset += 1
            case let byte:
                // Newlines and tabs in attribute values become spaces (XML 1.0 section 3.3.3).
                value.append(XMLText.isBlank(byte) ? UInt8(ascii: " ") : byte)
                offset += 1
            }
        }
        guard offset < bytes.count else { throw fail("the value of \(name) has no closing quote") }
        offset += 1
        return XMLAttribute(name, try text(value, from: start))
    }

    // MARK: Text

    private mutating func readText() throws(XMLError) {
        let start = offset
        var text: [UInt8] = []
        while offset < bytes.count, bytes[offset] != UInt8(ascii: "<") {
            if bytes[offset] == UInt8(ascii: "&") {
                text += try readReference()
            } else {
                let first = offset
                while offset < bytes.count, bytes[offset] != UInt8(ascii: "<"), bytes[offset] != UInt8(ascii: "&") {
                    offset += 1
                }
                text += Self.normalizingLineEndings(bytes[first..<offset])
            }
        }
        try append(text, from: start)
    }

    /// Normalizes CRLF and CR to LF (XML 1.0 section 2.11).
    private static func normalizingLineEndings(_ text: some Collection<UInt8>) -> [UInt8] {
        var plain: [UInt8] = []
        plain.reserveCapacity(text.count)
        var isAfterReturn = false
        for byte in text {
            if byte != UInt8(ascii: "\n") || !isAfterReturn {
                plain.append(byte == UInt8(ascii: "\r") ? UInt8(ascii: "\n") : byte)
            }
            isAfterReturn = byte == UInt8(ascii: "\r")
        }
        return plain
    }

    private mutating func append(_ content: [UInt8], from start: Int) throws(XMLError) {
        let text = try text(content, from: start)
        if !open.isEmpty {
            open[open.count - 1].text += text
        } else if !content.allSatisfy(XMLText.isBlank) {
            throw XMLError(offset: start, reason: "text outside the root element")
        }
    }

    private func text(_ content: [UInt8], from start: Int) throws(XMLError) -> String {
        let text = String(decoding: content, as: UTF8.self)
        guard text.unicodeScalars.allSatisfy(XMLText.isCharacter) else {
            throw XMLError(offset: start, reason: "control characters are not allowed in XML")
        }
        return text
    }

    /// Reads a `&…;` reference and returns its character as UTF-8.
    private mutating func readReference() throws(XMLError) -> [UInt8] {
        // The longest valid reference is `&#x10FFFF;`, plus some leading zeros.
        let rest = bytes[(offset + 1)...].prefix(16)
        guard let end = rest.firstIndex(of: UInt8(ascii: ";")) else { throw fail("\"&\" must be escaped as &amp;") }
        let name = String(decoding: rest[..<end], as: UTF8.self)
        guard let scalar = XMLText.character(named: name) else {
            throw fail("&\(name); is not &amp; &lt; &gt; &quot; &apos; or a valid character reference")
        }
        offset = end + 1
        return Array(String(Character(scalar)).utf8)
    }
}
