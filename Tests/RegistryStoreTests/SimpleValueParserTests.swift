import RegdnsTestKit
import Testing

@testable import RegistryStore

/// The fast parser for simple values must agree with the full parser.
struct SimpleValueParserTests {
    static let plain = [
        #"{"host":"10.0.0.1"}"#,
        #"{"host":"10.0.0.1","port":8080}"#,
        #"{ "host" : "10.0.0.1" , "port" : 0 }"#,
        #"{"host":"2001:db8::1","priority":10,"weight":20,"ttl":999999999}"#,
        #"{"host":"::ffff:10.0.0.1","text":"a: b, {c}","group":"g"}"#,
        #"{"host":"a.example.com.","host":"010.0.0.1","port":1,"port":2}"#,
        #"{"host":"","text":""}"#,
    ]

    @Test("Simple values are parsed by the fast parser", arguments: plain)
    func isRead(text: String) throws {
        let bytes = Array(text.utf8)
        let read = SimpleValueParser.read(bytes)
        #expect(try read == SkyDNSMessage.decode(bytes))
    }

    @Test(
        "All other values are left to the full parser",
        arguments: [
            "", "null", "{}", "{", #"{"host""#, #"{"host":"10.0.0.1"} x"#, #"{"host":"10.0.0.1",}"#, #"{"Host":"a"}"#,
            #"{"host":"\u0061"}"#, #"{"host":"ä"}"#, #"{"host":null}"#, #"{"host":1}"#, #"{"port":"1"}"#,
            #"{"port":01}"#, #"{"port":1.0}"#, #"{"port":-1}"#, #"{"port":1234567890}"#, #"{"mail":true}"#,
            #"{"service":"web"}"#, #"{"priority0":1}"#, #"{"":1}"#, "{\"host\":\"a\nb\"}",
        ])
    func isLeft(text: String) { #expect(SimpleValueParser.read(Array(text.utf8)) == nil) }

    @Test("The fast parser agrees with the full parser on mutated values", arguments: 0..<200 * SeededRandom.effort)
    func changed(round: Int) throws {
        var random = SeededRandom(seed: UInt64(round))
        let alphabet = Array(#"{}":, 019ehostpr\#u{0}\#n"#.utf8)
        for text in Self.plain {
            var bytes = Array(text.utf8)
            for _ in 0...random.below(2) {
                let position = random.below(bytes.count)
                bytes.remove(at: position)
                if random.below(2) == 0 { bytes.insert(alphabet[random.below(alphabet.count)], at: position) }
            }
            guard let read = SimpleValueParser.read(bytes) else { continue }
            #expect(try read == SkyDNSMessage.decode(bytes), "\(String(decoding: bytes, as: UTF8.self))")
        }
    }
}
