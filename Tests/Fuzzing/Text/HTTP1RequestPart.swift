import NIOCore

@testable import HTTPServer

/// A choice of limits, a read size, and pipelined requests. The result must not depend on the reads, and must agree
/// with ``NIORequestOracle``.
struct HTTP1RequestPart: FuzzPart {
    struct Request: Equatable {
        var method: String
        var target: String
        var isHTTP10: Bool
        /// Each header as the bytes of `name:value`.
        var headers: [[UInt8]]
        var body: [UInt8] = []
    }

    /// A request, and what the server derives from it.
    struct Parsed: Equatable {
        var request: Request
        /// Whether the server closes the connection after the response.
        var isLast: Bool
        /// The offset after the request's last byte, or nil if the body is incomplete or invalid.
        var end: Int?
    }

    var maximumLength: Int { 1_024 }

    var dictionary: [String] {
        [
            "\r\n", " HTTP/1.1\r\n", " HTTP/1.0\r\n", "CONNECT ", "OPTIONS *", "QUERY ", "http://", "HTTPS://",
            "Host: ", "[::1]", "Content-Length: ", "Transfer-Encoding: chunked\r\n", "Connection: close\r\n",
            "Connection: keep-alive\r\n", "Connection: upgrade\r\n", "Proxy-Connection: ", "Upgrade: h2c\r\n",
            "Expect: 100-continue\r\n", "Origin: ", "Sec-Fetch-Site: ", "Authorization: Bearer ", "\r\n0\r\n\r\n",
        ]
    }

    func seeds() throws -> [[UInt8]] {
        let literals = try ["RequestReader", "Connection", "Pipelining"].flatMap {
            try SeedFiles.literals(in: "HTTPServerTests/\($0)Tests.swift")
        }
        let chunked = "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
        let more = [
            chunked + "1;a=\"x\\\"y\";b\r\na\r\n0\r\nA: b\r\n\r\nGET /b HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
            chunked + "1 ;a = b\r\na\r\n0\r\n\r\n", "CONNECT h:1 HTTP/1.1\r\nContent-Length: 1\r\n\r\na",
            "GET http://a.example.:80/a?b=%20 HTTP/1.1\r\nHost: [fe80::1%25eth0]:80\r\nhost: h%41\r\n\r\n",
        ]
        return (literals.filter { $0.contains(0x0a) } + more.map { Array($0.utf8) }).enumerated().map {
            [$0.offset % 8 == 0 ? 33 : 0, 1] + $0.element
        }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        var limits = HTTPLimits()
        let size = Int(input.byte())
        if size > 0 { (limits.headerFieldBytes, limits.headerBytes, limits.headerFields) = (size, 2 * size, 4) }
        let readSize = max(1, input.byte())
        let stream = input.rest()
        let (whole, outcome) = try Self.parse([stream[...]], limits)
        let (divided, dividedOutcome) = try Self.parse(stream.reads(of: readSize), limits)
        try checkEqual(divided, whole, "requests in reads of \(readSize) bytes")
        try checkEqual(dividedOutcome, outcome, "outcome in reads of \(readSize) bytes")
        try NIORequestOracle.compare(whole, in: stream, isWaiting: outcome == .incomplete)
    }

    private enum Outcome: Equatable {
        case complete, incomplete
        case rejected(String)
    }

    /// Drives the reader as `HTTPConnection` does.
    private static func parse(_ reads: [ArraySlice<UInt8>], _ limits: HTTPLimits) throws -> ([Parsed], Outcome) {
        var reader = RequestReader(limits: limits)
        var (requests, received, isInBody) = ([Parsed](), 0, false)
        do {
            for read in reads {
                reader.append(ByteBuffer(bytes: read))
                received += read.count
                while true {
                    if !isInBody {
                        guard let head = try reader.nextHead() else { break }
                        requests.append(try parsed(head, limits))
                    }
                    while let chunk = try reader.nextBodyChunk() {
                        requests[requests.count - 1].request.body += chunk.readableBytesView
                    }
                    isInBody = !reader.isBodyComplete
                    if isInBody { break }
                    requests[requests.count - 1].end = received - reader.unread
                }
                reader.releaseBufferIfEmpty()
            }
        } catch let error as RequestError {
            return (requests, .rejected("\(error.rejection(limits))"))
        }
        return (requests, isInBody || reader.hasBegun ? .incomplete : .complete)
    }

    private static func parsed(_ head: RequestHead, _ limits: HTTPLimits) throws -> Parsed {
        let headers = head.fields.all
        try check(headers.count <= limits.headerFields, "too many headers")
        if let name = headers.last?.name.lowercased() {
            let joined = headers.filter { $0.name.lowercased() == name }.map(\.value).joined(separator: ", ")
            try checkEqual(head.fields[HeaderName(name)], joined, "lookup of \(name)")
        }
        var edited = head.fields
        edited[.authorization] = head.fields[.authorization]
        try checkEqual(edited[.host], head.fields[.host], "Host after an edit")
        // The raw path reads invalid UTF-8 as an empty token, and the copy has replacement characters.
        if head.fields[.authorization]?.unicodeScalars.contains("\u{fffd}") != true {
            try checkEqual(Credentials.bearer(in: head.fields), .bearer(in: edited), "credentials of a copy")
        }
        let call = HTTPCall(method: head.method, target: head.target, headers: head.fields)
        try check(!call.path.isEmpty && !call.path.contains("?"), "the path is \(call.path)")
        let request = Request(
            method: head.method.text, target: head.target, isHTTP10: head.isHTTP10,
            headers: headers.map { Array("\($0.name):\($0.value)".utf8) })
        return Parsed(
            request: request,
            isLast: !head.keepAlive || head.requestsUpgrade || head.method.text == "CONNECT")
    }
}
