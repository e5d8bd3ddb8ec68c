import Testing
import XML

struct XMLReaderTests {
    private func parse(_ text: String, _ limits: XMLLimits = XMLLimits()) throws -> XMLElement {
        try XMLReader.parse(Array(text.utf8), limits: limits)
    }

    @Test(
        "Valid documents are parsed",
        arguments: [
            ("<a/>", XMLElement("a")),
            ("<a></a >", XMLElement("a")),
            ("\u{feff}<?xml version=\"1.0\"?>\n<!-- <b> --> <a>x</a>\n<!---->", XMLElement("a", text: "x")),
            ("<a b='1' c = \"2&amp;3\"/>", XMLElement("a", attributes: [.init("b", "1"), .init("c", "2&3")])),
            ("<a b=\"x\n\ty&#10;z\"/>", XMLElement("a", attributes: [.init("b", "x  y\nz")])),
            ("<a>&lt;&gt;&amp;&quot;&apos;&#65;&#x42;&#x1F642;</a>", XMLElement("a", text: "<>&\"'AB🙂")),
            ("<a>x<!-- - -->y<?p <z> ?><![CDATA[<b>&amp;]]>z</a>", XMLElement("a", text: "xy<b>&amp;z")),
            ("<a b='1\r\n2\r3'/>", XMLElement("a", attributes: [.init("b", "1 2 3")])),
            ("<a>1\r\n2\r3\n</a>", XMLElement("a", text: "1\n2\n3\n")),
            ("<a>x<b>1</b>y<b/></a>", XMLElement("a", text: "xy", children: [.init("b", text: "1"), .init("b")])),
            ("<é:b-1._>ü</é:b-1._>", XMLElement("é:b-1._", text: "ü")),
        ])
    func documents(text: String, element: XMLElement) throws {
        #expect(try parse(text) == element)
    }

    @Test(
        "Invalid documents are rejected with an offset and a reason",
        arguments: [
            ("", 0, "the document has no root element"), ("  <!-- -->", 10, "the document has no root element"),
            ("<a>", 3, "<a> is not closed"), ("<a", 2, "<a is missing its \">\""),
            ("<a b", 4, "the attribute b has no value"),
            ("<a></b>", 3, "</b> has no matching start tag"), ("</a>", 0, "</a> has no matching start tag"),
            ("<a/><b/>", 4, "more than one root element"), ("<a/>x", 4, "text outside"), ("x<a/>", 0, "text outside"),
            ("<a b=1/>", 5, "the value of b is not quoted"), ("<a b='1/>", 9, "the value of b has no closing quote"),
            ("<a b='1'c='2'/>", 8, "<a is missing its \">\""), ("<a b='' b=''/>", 12, "the attribute b twice"),
            ("<a b='<'/>", 6, "\"<\" in the value of b"), ("< a/>", 1, "expected a name"),
            ("<1/>", 1, "expected a name"), ("<a>&b;</a>", 3, "&b; is not &amp;"), ("<a>&</a>", 3, "escaped as &amp;"),
            ("<a>&#0;</a>", 3, "&#0; is not &amp;"), ("<a>&#xD800;</a>", 3, "&#xD800; is not &amp;"),
            ("<a>&#+65;</a>", 3, "&#+65; is not &amp;"), ("<a>&#1114112;</a>", 3, "&#1114112; is not &amp;"),
            ("<a>\u{1}</a>", 3, "control characters"), ("<a b='\u{0}'/>", 6, "control characters"),
            ("<a><![CDATA[x]]</a>", 3, "<![CDATA[ without ]]>"), ("<!-- x", 0, "<!-- without -->"),
            ("<!DOCTYPE a [<!ENTITY b SYSTEM \"file:///x\">]><a>&b;</a>", 0, "document type declarations"),
        ])
    func refusals(text: String, offset: Int, reason: String) throws {
        let error = #expect(throws: XMLError.self) { try parse(text) }
        #expect(error?.offset == offset, "\(text): \(String(describing: error))")
        #expect(error?.reason.contains(reason) == true, "\(text): \(String(describing: error))")
    }

    @Test(
        "Encodings other than UTF-8 are rejected by name",
        arguments: [
            ([0xff, 0xfe, 0x3c, 0x00], "UTF-16"), ([0xfe, 0xff, 0x00, 0x3c], "UTF-16"), ([0x3c, 0x00], "UTF-16"),
            ([0x00, 0x3c], "UTF-16"), ([0x3c, 0x61, 0x3e, 0xe9], "invalid UTF-8"),
        ] as [([UInt8], String)])
    func encodings(bytes: [UInt8], reason: String) {
        let error = #expect(throws: XMLError.self) { try XMLReader.parse(bytes) }
        #expect(error?.reason.contains(reason) == true)
        #expect(error?.reason.contains("as UTF-8") == true)
    }

    @Test("Size, depth, elements and attributes are limited")
    func bounds() throws {
        var limits = XMLLimits()
        (limits.bytes, limits.depth, limits.elements, limits.attributes) = (60, 3, 5, 2)
        #expect(throws: Never.self) { try parse("<a><b><c/></b><b/><b/></a>", limits) }
        #expect(throws: Never.self) { try parse("<a b='' c=''/>", limits) }
        for text in [
            "<a><b><c><d/></c></b></a>", "<a><b/><b/><b/><b/><b/></a>", "<a b='' c='' d=''/>",
            "<a>\(String(repeating: "x", count: 60))</a>",
        ] {
            #expect(throws: XMLError.self, "\(text)") { try parse(text, limits) }
        }
        // Both must fail quickly and without overflowing the stack.
        #expect(throws: XMLError.self) { try parse(String(repeating: "<a>", count: 300_000)) }
        #expect(throws: XMLError.self) { try parse("<a>" + String(repeating: "<b/>", count: 200_000) + "</a>") }
    }

    @Test("Text is escaped, and invalid XML characters are replaced")
    func writing() {
        var xml = XMLWriter()
        xml.begin("a", attributes: [XMLAttribute("b", "\"<&>\n\t'")])
        xml.element("c", "]]>&\u{0}\u{ffff}é")
        xml.element("d", "")
        xml.text("\r")
        xml.end()
        xml.end()
        let expected =
            "<a b=\"&quot;&lt;&amp;&gt;&#10;&#9;'\"><c>]]&gt;&amp;\u{fffd}\u{fffd}é</c><d/>&#13;</a>"
        #expect(String(decoding: xml.bytes, as: UTF8.self) == expected)
    }
}
