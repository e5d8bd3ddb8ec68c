import RegdnsTestKit
import Testing
import XML

/// Property tests with random documents.
struct XMLPropertyTests {
    private static let characters: [Unicode.Scalar] = [
        "a", "Z", "0", "_", "-", " ", "\t", "\n", "\r", "&", "<", ">", "\"", "'", ";", "#", "]", "é", "\u{2028}", "🙂",
        "\u{fffd}", "\u{85}",
    ]

    private func text(_ random: inout SeededRandom) -> String {
        var text = ""
        for _ in 0..<random.below(8) {
            text.unicodeScalars.append(Self.characters[random.below(Self.characters.count)])
        }
        return text
    }

    private func element(_ random: inout SeededRandom, depth: Int) -> XMLElement {
        let names = ["a", "b-1", "_c", "x:y", "é"]
        var element = XMLElement(names[random.below(names.count)], text: text(&random))
        for name in names.prefix(random.below(4)) { element.attributes.append(XMLAttribute(name, text(&random))) }
        guard depth < 4 else { return element }
        for _ in 0..<random.below(4) { element.children.append(self.element(&random, depth: depth + 1)) }
        return element
    }

    @Test("Written documents parse to the same elements", arguments: 0..<20 * SeededRandom.effort)
    func roundTrip(round: Int) throws {
        var random = SeededRandom(seed: UInt64(round))
        for _ in 0..<100 {
            let element = element(&random, depth: 0)
            var xml = XMLWriter()
            xml.write(element)
            #expect(try XMLReader.parse(xml.bytes) == element, "seed \(random.seed)")
        }
    }

    @Test(
        "Arbitrary bytes are parsed or rejected, and parsed documents round-trip",
        arguments: 0..<40 * SeededRandom.effort)
    func fuzz(round: Int) throws {
        var random = SeededRandom(seed: UInt64(round))
        let tokens = [
            "<a>", "</a>", "<a/>", "<a ", "b='", "'", "\"", "=", ">", "/>", "<", "&", "&amp;", "&#", "x41;", "65;", ";",
            "<!--", "-->", "<![CDATA[", "]]>", "<?", "?>", "<!DOCTYPE", " ", "\r", "x", "\u{e9}", "\u{0}",
        ]
        for _ in 0..<500 {
            var bytes = Array((random.below(3) == 0 ? "" : "<a>").utf8)
            for _ in 0..<random.below(14) {
                bytes += random.below(8) == 0 ? random.bytes(2) : Array(tokens[random.below(tokens.count)].utf8)
            }
            if random.below(3) > 0 { bytes += Array("</a>".utf8) }
            guard let element = try? XMLReader.parse(bytes) else { continue }
            var xml = XMLWriter()
            xml.write(element)
            #expect(try XMLReader.parse(xml.bytes) == element, "\(bytes)")
        }
    }
}
