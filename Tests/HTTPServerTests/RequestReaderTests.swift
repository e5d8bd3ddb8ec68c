import NIOCore
import RegdnsTestKit
import Testing

@testable import HTTPServer

/// Parsing of HTTP/1.1 requests.
struct RequestReaderTests {
    /// Returns `METHOD target [body]` for each request, followed by the reason if parsing stopped early.
    private func read(_ pieces: [[UInt8]], _ limits: HTTPLimits = HTTPLimits()) -> [String] {
        var reader = RequestReader(limits: limits)
        var found: [String] = []
        var under: (head: RequestHead, body: [UInt8])?
        do throws(RequestError) {
            for piece in pieces {
                reader.append(ByteBuffer(bytes: piece))
                while true {
                    if under == nil { under = try reader.nextHead().map { ($0, []) } }
                    guard let head = under?.head else { break }
                    while let bytes = try reader.nextBodyChunk() { under?.body += bytes.readableBytesView }
                    guard reader.isBodyComplete else { break }
                    let body = String(decoding: under?.body ?? [], as: UTF8.self)
                    found.append("\(head.method) \(head.target) [\(body)]")
                    under = nil
                }
                reader.releaseBufferIfEmpty()
            }
            if under != nil || reader.hasBegun { found.append("more") }
        } catch {
            switch error {
            case .malformed: found.append("malformed")
            case .tooLong: found.append("too long")
            case .unsupportedTransferCoding: found.append("unsupported")
            }
        }
        return found
    }

    private func read(_ text: String) -> [String] { read([Array(text.utf8)]) }

    @Test(arguments: [
        ("GET / HTTP/1.1\r\n\r\n", "GET / []"), ("\r\n\r\nGET / HTTP/1.0\r\n\r\n\r\n", "GET / []"),
        ("GET /a?b=%20#c HTTP/1.1\r\nA:\r\nB: \t x y \r\n\r\n", "GET /a?b=%20#c []"),
        ("OPTIONS * HTTP/1.1\r\n\r\n", "OPTIONS * []"), ("GET http://h/a HTTP/1.1\r\n\r\n", "GET http://h/a []"),
        ("PROPFIND / HTTP/1.1\r\n\r\n", "PROPFIND / []"),
        ("PUT / HTTP/1.1\r\ncontent-LENGTH: 3 \r\n\r\nabcGET /b HTTP/1.1\r\n\r\n", "PUT / [abc],GET /b []"),
        (
            "PUT / HTTP/1.1\r\nTransfer-Encoding: Chunked\r\n\r\n3;x=y\r\nabc\r\nA\r\n0123456789\r\n0\r\nT: x\r\n\r\n",
            "PUT / [abc0123456789]"
        ),
        ("GET / HTTP/1.1\r\n", "more"), ("PUT / HTTP/1.1\r\nContent-Length: 2\r\n\r\na", "more"),
        ("PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n", "more"),
    ])
    func requests(text: String, expected: String) { #expect(read(text).joined(separator: ",") == expected) }

    @Test(arguments: [
        "GET / HTTP/1.1\n\n", "GET / HTTP/1.1\r\nA: b\n\r\n", "GET / HTTP/1.1\r\nA: b\r\n c\r\n\r\n",
        "GET  / HTTP/1.1\r\n",
        "get / HTTP/1.1\r\n", "FROB / HTTP/1.1\r\n", "GET / HTTP/1.2\r\n", "GET / HTTP/2.0\r\n", "GET / http/1.1\r\n",
        "GET /\r\n", "GET\r\n", "X\r\n", " GET / HTTP/1.1\r\n", "GET / HTTP/1.1 \r\n", "GET /a b HTTP/1.1\r\n",
        "GET /\u{1} HTTP/1.1\r\n", "GET /é HTTP/1.1\r\n", "GET a HTTP/1.1\r\n", "GET  HTTP/1.1\r\n",
        "GET / HTTP/1.1\r\n: b\r\n", "GET / HTTP/1.1\r\nA b\r\n", "GET / HTTP/1.1\r\nA : b\r\n",
        "GET / HTTP/1.1\r\nA: \0\r\n",
        "GET / HTTP/1.1\r\nA: b\rc\r\n", "PUT / HTTP/1.1\r\nContent-Length: \r\n",
        "PUT / HTTP/1.1\r\nContent-Length: +1\r\n",
        "PUT / HTTP/1.1\r\nContent-Length: 1,1\r\n", "PUT / HTTP/1.1\r\nContent-Length: 0\r\nContent-Length: 0\r\n",
        "PUT / HTTP/1.1\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n",
        "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\nContent-Length: 1\r\n",
        "PUT / HTTP/1.1\r\nTransfer-Encoding: gzip\r\n", "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked, gzip\r\n",
    ])
    func noRequests(text: String) { #expect(read(text) == ["malformed"]) }

    @Test(arguments: [
        "z\r\n", "\r\n", "1 \r\na\r\n", "1\na\n", "1\r\nab\r\n", "ffffffffffffffff\r\n", "-1\r\n", ";\r\n",
    ])
    func noChunks(text: String) {
        #expect(read("PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + text) == ["malformed"])
    }

    @Test(arguments: [
        ("1.0", "chunked", "malformed"), ("1.1", "chunked, chunked", "malformed"), ("1.1", ", chunked", "malformed"),
        ("1.1", "chunked\r\nTransfer-Encoding: chunked", "malformed"), ("1.1", "chun\u{212A}ed", "malformed"),
        ("1.1", "chunked,", "malformed"), ("1.1", "", "malformed"), ("1.1", "gzip, chunked", "unsupported"),
        ("1.1", "identity,chunked", "unsupported"), ("1.1", "CHUNKED", "PUT / [a]"),
    ])
    func transferCodings(version: String, coding: String, expected: String) {
        #expect(read("PUT / HTTP/\(version)\r\nTransfer-Encoding: \(coding)\r\n\r\n1\r\na\r\n0\r\n\r\n") == [expected])
    }

    @Test(arguments: [
        ("1 ;a=b", true), ("1\t; a = b ;c", true), (#"1;a="x; \"y""#, true), ("00000000000000000001", true),
        ("1;a\rb", false), ("1;a\0", false), ("1;a=\"\r\"", false), ("1;a=\"b", false), ("1;", false), ("1;a=", false),
        ("1;a b", false), ("0x1", false), ("10000000000000001", false),
    ])
    func chunkLines(line: String, isValid: Bool) {
        let result = read("PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n\(line)\r\na\r\n0\r\n\r\n")
        #expect(result == [isValid ? "PUT / [a]" : "malformed"])
    }

    @Test(arguments: ["GET /healthz HTTP/1.1", "A: b\rc", "A: \0", " A: b", "A : b", ": b"])
    func invalidTrailers(line: String) {
        #expect(read("PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\(line)\r\n\r\n") == ["malformed"])
    }

    @Test(arguments: ["a b", "u@h", "h/p", "h:x", "h:1:2", "::1", "[::1", "[::1]x", "[h]", "h%2", "h%zz", "h#f", "é"])
    func invalidHosts(host: String) {
        #expect(read("GET / HTTP/1.1\r\nHost: \(host)\r\n\r\n") == ["malformed"])
        if !host.contains("/") { #expect(read("GET http://\(host)/ HTTP/1.1\r\n\r\n") == ["malformed"]) }
    }

    @Test(arguments: ["", ":80", "h:", "my_host:8080", "a.example.", "[::1]:80", "[fe80::1%25eth0]", "h%41"])
    func validHosts(host: String) { #expect(read("GET / HTTP/1.1\r\nHost: \(host)\r\n\r\n") == ["GET / []"]) }

    @Test func targetForms() {
        #expect(read("GET HTTP://h/A HTTP/1.1\r\n\r\n") == ["GET http://h/A []"])
        #expect(read("GET hTTps://h?a HTTP/1.1\r\n\r\n") == ["GET https://h?a []"])
        #expect(read("GET *x://h/a HTTP/1.1\r\n\r\n") == ["malformed"])
    }

    @Test func headsAreBounded() {
        var limits = HTTPLimits()
        (limits.headerFieldBytes, limits.headerBytes, limits.headerFields) = (100, 200, 5)
        let line = "GET / HTTP/1.1\r\n"
        func read(_ text: String) -> [String] { self.read([Array((line + text).utf8)], limits) }
        #expect(read("A: " + String(repeating: "b", count: 96) + "\r\n\r\n") == ["GET / []"])
        #expect(read("A: " + String(repeating: "b", count: 98)) == ["too long"])
        #expect(read(String(repeating: "A: b\r\n", count: 5) + "\r\n") == ["GET / []"])
        #expect(read(String(repeating: "A: b\r\n", count: 6)) == ["too long"])
        #expect(read(String(repeating: "A: " + String(repeating: "b", count: 80) + "\r\n", count: 3)) == ["too long"])
    }

    @Test("A head near a size limit has the same result wherever a read ends", arguments: ["\r\n", "\n"])
    func limitsIgnoreReadBoundaries(lineEnd: String) {
        for (lineLimit, headLimit) in [(30, 200), (100, 48)] {
            var limits = HTTPLimits()
            (limits.headerFieldBytes, limits.headerBytes) = (lineLimit, headLimit)
            for length in 25...31 {
                let bytes = Array("GET / HTTP/1.1\r\nA: \(String(repeating: "b", count: length))\(lineEnd)\r\n".utf8)
                #expect(read(bytes.map { [$0] }, limits) == read([bytes], limits), "\(length)")
            }
        }
    }

    @Test("The buffer does not grow when every read ends in the middle of a request")
    func bufferIsCompacted() throws {
        var reader = RequestReader(limits: HTTPLimits())
        reader.append(ByteBuffer(string: "G"))
        for _ in 0..<1_000 {
            reader.append(ByteBuffer(string: "ET / HTTP/1.1\r\n\r\nG"))
            #expect(try reader.nextHead()?.target == "/")
            #expect(try reader.nextHead() == nil)
            reader.releaseBufferIfEmpty()
        }
        #expect(reader.capacity < 1_000)
    }

    @Test func fieldsAreFoundWhateverTheirCase() throws {
        var reader = RequestReader(limits: HTTPLimits())
        reader.append(ByteBuffer(string: "GET / HTTP/1.1\r\nhOST: h\r\nA: 1\r\nAuthorization:  x \r\na: 2\r\n\r\n"))
        let head = try #require(try reader.nextHead())
        #expect(head.fields[.host] == "h" && head.fields[.authorization] == "x" && head.fields[.vary] == nil)
        #expect(head.fields[HeaderName("a")] == "1, 2")
        #expect(head.fields.all.map(\.name) == ["hOST", "A", "Authorization", "a"])
        var changed = head.fields
        changed[HeaderName("A")] = "3"
        #expect(changed[HeaderName("a")] == "3" && changed[.host] == "h")
    }

    /// The parsed requests are the same however the input is split.
    @Test(arguments: 0..<50 * SeededRandom.effort)
    func cuts(seed: Int) {
        var random = SeededRandom(seed: UInt64(seed))
        let requests = [
            "GET /a HTTP/1.1\r\nHost: x\r\n\r\n", "PUT /b HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nhello",
            "POST /c HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n6\r\n world\r\n0\r\n\r\n", "\r\n",
            "GET /d HTTP/1.0\r\nA: \(String(repeating: "b", count: 300))\r\n\r\n",
        ]
        let bytes = Array((0..<20).map { _ in requests[random.below(requests.count)] }.joined().utf8)
        var pieces: [[UInt8]] = []
        var start = 0
        while start < bytes.count {
            let end = min(bytes.count, start + 1 + random.below(random.below(3) == 0 ? 400 : 12))
            pieces.append(Array(bytes[start..<end]))
            start = end
        }
        #expect(read(pieces) == read([bytes]))
    }
}
