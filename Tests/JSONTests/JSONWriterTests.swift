import JSON
import Testing

struct JSONWriterTests {
    @Test(arguments: [0, 7, -7, 10, 1_200, -12_345, Int64.max, .min]) func integers(_ number: Int64) {
        var json = JSONWriter()
        json.object { $0.member("n", number) }
        #expect(String(decoding: json.bytes, as: UTF8.self) == #"{"n":\#(number)}"#)
    }

    @Test func commasAndEscapes() {
        var json = JSONWriter()
        json.beginObject()
        json.member("a", "<\"\n>")
        json.member("b", ["x", "y"])
        json.name("c")
        json.beginArray()
        json.beginObject()
        json.endObject()
        json.integer(-1)
        json.bool(false)
        json.number(0.5)
        json.number(.infinity)
        json.number(3)
        json.raw(Array("null".utf8))
        json.endArray()
        json.member("d", [String]())
        json.endObject()
        let expected = #"{"a":"\u003c\"\n\u003e","b":["x","y"],"c":[{},-1,false,0.5,null,3,null],"d":[]}"#
        #expect(String(decoding: json.bytes, as: UTF8.self) == expected)
    }

    @Test(arguments: [(JSONWriter.ControlEscapes.short, #""\b\f\n""#), (.numeric, #""\u0008\u000c\n""#)])
    func controlEscapes(_ escapes: JSONWriter.ControlEscapes, _ expected: String) {
        var json = JSONWriter(controlEscapes: escapes)
        json.string("\u{8}\u{c}\n")
        #expect(json.bytes == Array(expected.utf8))
    }

    @Test func onlyVerbatimPreservesInvalidUTF8() {
        var json = JSONWriter()
        json.raw([0x22, 0xff, 0x22])
        json.verbatim([0x22, 0xff, 0x22])
        #expect(json.bytes == Array("\"\u{fffd}\",".utf8) + [0x22, 0xff, 0x22])
    }
}
