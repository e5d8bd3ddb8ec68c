import JSON
import RegdnsTestKit
import Testing
import XML

@testable import EurekaAPI

@Suite("Stored JSON that is read in place")
struct JSONSliceTests {
    private static let documents: [String] = [
        #"{"$":8080,"@enabled":"true"}"#, #"{"$":-0,"@enabled":"false"}"#, #"{"a":[1,2.5e3,-7,[],{}],"b":null}"#,
        #"{"Name":"a","name":null,"x":"\"\\\n\/\u0026\u00e9<>&"}"#,
        "{\"é\":\"日本\u{2028}\u{fffe}\u{7f}\",\"\":\"\"}",
        #" { "@class" : "c", "a_b" : { "name" : true } } "#, #"[{"name":false},10,"x"]"#, #""text""#, "0", "null",
    ]

    @Test("A slice reads and writes as the parsed value does, also after random damage")
    func equivalence() throws {
        var random: SeededRandom = SeededRandom(test: "JSONSliceTests")
        let alphabet: [UInt8] = Array(#"{}[]",:\0 1-.eu<n"#.utf8) + [0x01, 0x80, 0xe2]
        for round in 0..<3_000 * SeededRandom.effort {
            var bytes: [UInt8] = Array(Self.documents[round % Self.documents.count].utf8)
            for _ in 0..<(round < Self.documents.count ? 0 : 1 + random.below(2)) {
                let offset: Int = random.below(bytes.count)
                let replaced: Range<Int> = offset..<min(offset + random.below(2), bytes.count)
                bytes.replaceSubrange(replaced, with: random.oneIn(3) ? [] : [alphabet[random.below(alphabet.count)]])
            }
            let (slice, value): (JSONSlice?, JSONValue?) = (JSONSlice(bytes), try? JSONValue.parse(bytes))
            try #require(slice.map { Array($0.bytes) } == value?.serialized(), "\(bytes)")
            if let slice, let value { compare(slice, value) }
        }
    }

    private func compare(_ slice: JSONSlice, _ value: JSONValue) {
        #expect(slice.text == InstanceXML.text(of: value))
        #expect(slice.stringValue == value.stringValue && slice.int64Value == value.int64Value)
        #expect(slice.elements.map(\.value) == value.arrayValue ?? [])
        #expect(slice.fields.member("name")?.value == value.member("name"))
        let pairs: [(String, JSONValue)] = (value.objectValue ?? []).filter { $0.0 != InstanceFields.className }
        let strings: JSONValue = .object(pairs.map { ($0.0, .string(InstanceXML.text(of: $0.1))) })
        var (xml, writer): (XMLWriter, DocumentWriter) = (XMLWriter(), DocumentWriter(isXML: true))
        for name in ["port", "metadata"] {
            InstanceXML.write(name, value, into: &xml)
            writer.member(name, slice)
        }
        InstanceXML.write("metadata", strings, into: &xml)
        writer.member("metadata", strings: slice.fields)
        #expect(writer.takeBytes() == xml.bytes, "\(value)")

        writer = DocumentWriter(isXML: false)
        writer.beginItem("item")
        writer.member("text", slice.text)
        writer.member("metadata", strings: slice.fields)
        writer.end("item")
        #expect(
            writer.takeBytes() == JSONValue.object([("text", .string(slice.text)), ("metadata", strings)]).serialized())
    }
}
