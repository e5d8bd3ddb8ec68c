import Basics
import NIOCore

@testable import HTTPServer

/// Flags, and lines with a method, scheme, authority, path and `name:value` headers. Whatever is accepted over HTTP/2
/// must mean the same after a proxy has written it as HTTP/1.1.
struct HTTP2HeadPart: FuzzPart {
    var maximumLength: Int { 256 }

    var dictionary: [String] {
        [
            "CONNECT", "OPTIONS", "https", "\0host:", "\0expect:100-continue", "\0content-length:", "\0origin:",
            "[::1]:80",
        ]
    }

    func seeds() throws -> [[UInt8]] {
        let heads = [
            "GET|https|a.example|/a?b|origin:x|host:a.example", "CONNECT||h:1|", "OPTIONS|http|[::1]:80|*",
            "PUT|http||/|host:h|content-length:3|expect:100-continue", "PUT|http|h|/|content-length:0|expect:x",
            "GET|ftp|h|/", "G T|http|h|/", "GET|http|h|a b", "GET|http|h|/|a: b", "GET|http|h|/|host:other",
            "GET|http|h|/|content-length:1|content-length:1", "GET|http||/|a:|b:c|d:e|f:g|h:\r\n",
        ]
        return heads.flatMap { head in [0, 1, 6].map { [$0] + head.utf8.map { $0 == UInt8(ascii: "|") ? 0 : $0 } } }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let flags = input.byte()
        let lines = input.rest().split(separator: 0, omittingEmptySubsequences: false).map(Array.init)
        guard lines.count >= 4 else { return }
        var request = HTTP2Head(
            method: lines[0].utf8Text, scheme: lines[1].utf8Text,
            authority: lines[2].isEmpty && flags & 4 == 0 ? nil : lines[2].utf8Text, path: lines[3].utf8Text,
            isWhole: flags & 1 != 0)
        for line in lines.dropFirst(4) {
            let name = Array(line.prefix { $0 != UInt8(ascii: ":") })
            // `HeaderBlock` rejects other names, and the headers that are specific to a connection.
            guard !name.isEmpty, name.allSatisfy({ (0x61...0x7a).contains($0) || $0 == UInt8(ascii: "-") }),
                !["connection", "proxy-connection", "keep-alive", "transfer-encoding", "upgrade"].contains(
                    name.utf8Text)
            else { return }
            request.fields.append((name.utf8Text, Array(line.dropFirst(name.count + 1)).utf8Text))
        }
        var limits = HTTPLimits()
        if flags & 2 != 0 { (limits.headerFieldBytes, limits.headerBytes, limits.headerFields) = (24, 48, 3) }
        guard let head = try? HTTP2HeadReader(limits: limits).read(request) else { return }
        try check(head.fields.all.count <= limits.headerFields + 1, "too many headers")
        try compareWithHTTP1(head, isWhole: request.isWhole)
    }

    private func compareWithHTTP1(_ head: RequestHead, isWhole: Bool) throws {
        let headers = head.fields.all.map { "\($0.name): \($0.value)\r\n" }
        var limits = HTTPLimits()
        limits.headerFields = .max
        var reader = RequestReader(limits: limits)
        reader.append(ByteBuffer(string: "\(head.method.text) \(head.target) HTTP/1.1\r\n\(headers.joined())\r\n"))
        guard let other = try reader.nextHead() else { throw Finding("HTTP/1.1 waits for more of the head") }
        try checkEqual(reader.unread, 0, "bytes after the head")
        try checkEqual(other.fields.all.map { "\($0.name): \($0.value)\r\n" }, headers, "headers")
        try checkEqual([other.method.text, other.target], [head.method.text, head.target], "request line")
        try checkEqual(other.hosts, head.hosts, "number of hosts")
        try checkEqual(other.usesDomainName, head.usesDomainName, "use of a domain name")
        try checkEqual(other.isFromBrowser, head.isFromBrowser, "browser")
        try checkEqual(other.wantsContinue, head.wantsContinue, "100-continue")
        try checkEqual(other.hasUnsupportedExpectation, head.hasUnsupportedExpectation, "other expectations")
        // Without a length, the end of the stream ends the body.
        if !isWhole, head.bodyLength != .chunked { try checkEqual(other.bodyLength, head.bodyLength, "body length") }
    }
}
