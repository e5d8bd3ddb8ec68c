import NIOHTTP1
import Testing

@testable import HTTPClient

@Suite("URL, request and event syntax")
struct TextTests {
    @Test(
        "Valid URLs are split into origin, path and query",
        arguments: [
            ("http://h", "http://h:80", "", nil), ("HTTPS://h/", "https://h:443", "/", nil),
            ("http://[::1]:9/a b?c=d", "http://[::1]:9", "/a%20b", "c=d"), ("http://h:?", "http://h:80", "", ""),
        ] as [(String, String, String, String?)])
    func url(text: String, origin: String, path: String, query: String?) throws {
        let url = try #require(HTTPURL(text))
        #expect("\(url.origin)" == origin && url.path == path && url.query == query)
    }

    @Test(
        "Invalid URLs are rejected",
        arguments: [
            "", "h", "http:/h", "http://", "http://:80", "http://h:0", "http://h:65536", "http://h:8x", "http://u@h",
            "http://[::1", "http://[::1]x", "http://h#f", "ftp://h", "http://a b",
        ])
    func noURL(text: String) { #expect(HTTPURL(text) == nil) }

    @Test(
        "A request target that would break the request line is rejected", arguments: ["", "/a b", "/a\r\nX: y", "/ü"])
    func target(text: String) async throws {
        let agent = HTTPAgent(HTTPOrigin(socket: "/nowhere"))
        let error = await #expect(throws: HTTPRequestError.self) { try await agent.send(HTTPRequest(.GET, text)) }
        #expect(error?.kind == .request)
    }

    @Test(
        "A method that would break the request line is rejected",
        arguments: ["", "GET /a", "GET /a HTTP/1.1\r\nX: y\r\n\r\nGET"])
    func method(text: String) async throws {
        let agent = HTTPAgent(HTTPOrigin(socket: "/nowhere"))
        let request = HTTPRequest(HTTPMethod(rawValue: text), "/")
        let error = await #expect(throws: HTTPRequestError.self) { try await agent.send(request) }
        #expect(error?.kind == .request)
    }

    @Test(
        "A header with an invalid name or value is rejected",
        arguments: [("X", "a\r\nY: b"), ("X", "\0"), ("X: a\r\nY", "b"), ("", "a"), ("ü", "a")])
    func field(name: String, value: String) async throws {
        let request = HTTPRequest(.GET, "/", headers: [name: value])
        let agent = HTTPAgent(HTTPOrigin(socket: "/nowhere"))
        let error = await #expect(throws: HTTPRequestError.self) { try await agent.send(request) }
        #expect(error?.kind == .request)
    }

    @Test("A caller's Host header replaces the default one")
    func host() throws {
        let request = HTTPRequest(.GET, "/", headers: ["host": "web.example"])
        let head = try request.singleUseHead(for: HTTPOrigin(host: "10.0.0.1", port: 80))
        #expect(head.headers["Host"] == ["web.example"])
    }

    @Test("Events are parsed regardless of chunk boundaries")
    func events() {
        let text =
            ": hello\n\nid: 7\nevent: registered\ndata: {\"a\":\ndata: 1}\n\nid: 8\n\n"
            + "data\r\n\r\nevent: x\n\ndata:y\r\r"
        let expected = [
            ServerSentEvent(id: "7", name: "registered", data: "{\"a\":\n1}"),
            ServerSentEvent(id: "8", name: "message", data: ""),
            ServerSentEvent(id: "8", name: "message", data: "y"),
        ]
        for size in 1...text.utf8.count {
            var parser = EventStreamParser()
            var found: [ServerSentEvent] = []
            let bytes = Array(text.utf8)
            for start in stride(from: 0, to: bytes.count, by: size) {
                found += parser.feed(bytes[start..<min(start + size, bytes.count)])
            }
            #expect(found == expected, "pieces of \(size)")
            #expect(parser.lastID == "8")
        }
    }

    @Test("An oversized event is dropped and the next one is parsed")
    func longEvent() {
        var parser = EventStreamParser()
        #expect(parser.feed([UInt8](repeating: 0x61, count: EventStreamParser.maxEventBytes + 1)).isEmpty)
        #expect(parser.feed(Array("\ndata: its end\ndata: too\n\ndata: b\n\n".utf8)).map(\.data) == ["b"])
    }
}
