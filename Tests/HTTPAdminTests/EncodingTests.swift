import RegistryStore
import Testing

@testable import APISupport
@testable import HTTPAdmin
@testable import HTTPServer

@Suite("Invalid UTF-8")
struct EncodingTests {
    /// Invalid sequences, such as `Mül` in Latin-1, each with its first invalid byte.
    private static let encodings: [(sequence: [UInt8], first: String)] = [
        ([0x4d, 0xfc, 0x6c], "0xFC"), ([0x80], "0x80"), ([0xcc, 0xf3, 0xeb], "0xCC"), ([0xc4, 0xe3], "0xC4"),
        ([0xc0, 0xaf], "0xC0"), ([0xed, 0xa0, 0x80], "0xED"), ([0xe2, 0x82], "0xE2"), ([0xf5, 0x80], "0xF5"),
    ]

    /// Sends `body` with its `#` replaced by the given bytes.
    private func send(
        _ fixture: APIFixture, _ method: RequestMethod, _ path: String, _ body: String, _ sequence: [UInt8]
    )
        async -> (HTTPResponse, offset: Int)
    {
        let parts = body.utf8.split(separator: UInt8(ascii: "#"), maxSplits: 1, omittingEmptySubsequences: false)
        let bytes = Array(parts[0]) + sequence + Array(parts[1])
        let answer = await fixture.router.respond(
            to: HTTPCall(method: method, target: path, headers: [.contentType: "application/json"], body: bytes))
        return (answer, parts[0].count)
    }

    @Test(
        "Invalid UTF-8 in any field is rejected with the field name and offset",
        arguments: [
            ("metadata", APIFixture.body("web", "a:1", ##","metadata":{"owner":"#"}"##)),
            ("metadata", APIFixture.body("web", "a:1", ##","metadata":{"#":1}"##)),
            ("service_name", APIFixture.body("#", "a:1")), ("endpoint", APIFixture.body("web", "#")),
            ("tags", APIFixture.body("web", "a:1", ##","tags":["a","#"]"##)),
            ("text", APIFixture.body("web", "a:1", ##","text":"#""##)),
            ("instance_id", APIFixture.body("web", "a:1", ##","instance_id":"#""##)),
            ("unknown", APIFixture.body("web", "a:1", ##","unknown":"#""##)),
            ("body", APIFixture.body("web", "a:1", ##","#":1"##)),
        ])
    func refused(field: String, body: String) async throws {
        let fixture = try APIFixture()
        let id = try await fixture.register("web", "a:1")
        for (sequence, first) in Self.encodings {
            for (method, path) in [
                (RequestMethod.post, "/api/v1/instances"), (.put, "/api/v1/instances/\(id)"),
            ] {
                let (answer, offset) = await send(fixture, method, path, body, sequence)
                #expect(answer.status == .badRequest)
                #expect(answer.error == "Failed to register instance")
                let position = sequence == [0x4d, 0xfc, 0x6c] ? offset + 1 : offset
                let reason = "\(field): invalid UTF-8 byte \(first) at offset \(position)"
                #expect(answer.detail?.hasPrefix(reason) == true, "\(answer.text)")
            }
        }
        #expect(fixture.registry.counts().entries == 1)
    }

    @Test("Valid UTF-8 is returned unchanged")
    func accepted() async throws {
        let fixture = try APIFixture()
        let id = try await fixture.register("web", "a:1", #","metadata":"Müller 你 😀""#)
        #expect(await fixture.sendRequest(.get, "/api/v1/instances/\(id)").text.contains(#""metadata":"Müller 你 😀""#))
    }

    @Test("Invalid UTF-8 written through etcd never reaches a JSON response or event")
    func throughEtcd() async throws {
        let fixture = try APIFixture()
        for (number, encoding) in Self.encodings.enumerated() {
            let head = #"{"host":"10.0.0.1","service":"web","id":"\#(number)","text":""#
            let value =
                Array(head.utf8) + encoding.sequence + Array(#"","metadata":{"owner":""#.utf8) + encoding.sequence
                + Array(#""}}"#.utf8)
            let key = Array("/skydns/local/skydns/web/\(number)".utf8)
            try fixture.registry.apply([
                .put(namespace: .default, key: key, value: .bytes(value), lease: .permanent)
            ])
        }
        for path in ["/api/v1/instances", "/api/v1/services/web", "/api/v1/instances/0", "/api/v1/skipped"] {
            let answer = await fixture.sendRequest(.get, path)
            #expect(answer.status == .ok)
            #expect(String(validating: answer.bytes, as: UTF8.self) != nil, "\(path)")
        }
        #expect(
            await fixture.sendRequest(.get, "/api/v1/instances/0").text.contains(#""metadata":{"owner":"M\#u{fffd}l"}"#)
        )

        let feed = await fixture.sendRequest(.get, "/api/v1/events", headers: [.lastEventID: "0"])
        guard case .stream(let produce) = feed.body else {
            Issue.record("no stream: \(feed.status)")
            return
        }
        // The first chunk contains all events.
        let (pieces, continuation) = AsyncStream<[UInt8]>.makeStream()
        let first = await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await produce { continuation.yield($0) } }
            defer { group.cancelAll() }
            return await pieces.first { _ in true }
        }
        let text = String(validating: try #require(first), as: UTF8.self)
        #expect(text?.contains("event: registered") == true)
    }
}
