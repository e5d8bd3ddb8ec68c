import RegdnsTestKit
import Testing
import XML

@testable import EurekaAPI

struct FriendlyNameTests {
    @Test(
        "Field names are encoded as XStream encodes them",
        arguments: [
            ("zone", "zone"), ("a_b", "a__b"), ("a$b", "a_-b"), ("management.port", "management.port"),
            ("1a", "_.0031a"), ("a b", "a_.0020b"), ("a:b", "a_.003ab"), ("é", "_.00e9"), ("🙂", "_.d83d_.de42"),
            ("@class", "_.0040class"),
        ])
    func names(name: String, element: String) {
        #expect(FriendlyName.encode(name) == element)
        #expect(FriendlyName.decode(element) == name)
    }

    @Test("An underscore that starts no escape is literal", arguments: ["a_b", "_", "_.", "_.00g0", "a_."])
    func plain(name: String) {
        #expect(FriendlyName.decode(name) == name)
    }

    @Test("Any name encodes to a valid XML name and round-trips")
    func anyName() throws {
        var random = SeededRandom(test: "friendly names")
        for _ in 0..<500 * SeededRandom.effort {
            let name = String(decoding: random.bytes(upTo: 6), as: UTF8.self)
            guard !name.isEmpty else { continue }
            let element = FriendlyName.encode(name)
            #expect(try XMLReader.parse(Array("<\(element)/>".utf8)).name == element, "seed \(random.seed)")
            #expect(FriendlyName.decode(element).utf8.elementsEqual(name.utf8), "seed \(random.seed)")
        }
    }
}
