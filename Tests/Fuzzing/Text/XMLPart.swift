import XML

/// A choice of limits, and an XML document. A parsed document must be within the limits and must round-trip, and so
/// must arbitrary text.
struct XMLPart: FuzzPart {
    var maximumLength: Int { 1_024 }

    var dictionary: [String] {
        ["<![CDATA[", "]]>", "<!--", "-->", "<?", "?>", "<a>", "</a>", "<b c='d'/>", "&quot;", "&#13;", "&#x10FFFF;"]
    }

    func seeds() throws -> [[UInt8]] {
        try SeedFiles.literals(in: "XMLTests/XMLReaderTests.swift").filter { $0.contains(UInt8(ascii: "<")) }
            .map { [0] + $0 }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        var limits = XMLLimits()
        if input.byte() % 2 == 1 { (limits.bytes, limits.depth, limits.elements, limits.attributes) = (99, 3, 5, 2) }
        let document = input.rest()
        try Self.checkArbitraryText(document.utf8Text)
        let root: XMLElement
        do {
            root = try XMLReader.parse(document, limits: limits)
        } catch {
            return try check(error.offset <= document.count, "\(error): offset outside the input")
        }
        try check(try Self.count(root, depth: 1, limits) <= limits.elements, "too many elements")
        let written = Self.bytes(of: root)
        let reread = try XMLReader.parse(written)
        try checkEqual(reread, root, "round trip")
        // String equality alone would miss a change of Unicode normalization.
        try checkEqual(Self.bytes(of: reread), written, "bytes of the second round trip")
    }

    private static func bytes(of element: XMLElement) -> [UInt8] {
        var writer = XMLWriter()
        writer.write(element)
        return writer.bytes
    }

    private static func count(_ element: XMLElement, depth: Int, _ limits: XMLLimits) throws -> Int {
        try check(depth <= limits.depth && element.attributes.count <= limits.attributes, "a limit is exceeded")
        return try element.children.reduce(1) { $0 + (try count($1, depth: depth + 1, limits)) }
    }

    private static func checkArbitraryText(_ text: String) throws {
        var writer = XMLWriter()
        writer.element("a", text, attributes: [XMLAttribute("b", text)])
        let expected = String(
            String.UnicodeScalarView(text.unicodeScalars.map { XMLText.isCharacter($0) ? $0 : "\u{fffd}" }))
        try checkEqual(
            try XMLReader.parse(writer.bytes),
            XMLElement("a", attributes: [XMLAttribute("b", expected)], text: expected),
            "text round trip")
    }
}
