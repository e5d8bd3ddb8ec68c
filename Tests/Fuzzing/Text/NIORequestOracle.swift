import NIOCore
import NIOEmbedded
import NIOHTTP1

/// Compares regdns's requests with those of NIOHTTP1's decoder, which wraps llhttp.
///
/// Each request that regdns accepts must have the same method, target, version, headers, body and last byte in both.
/// regdns may reject more. NIOHTTP1 may reject more only for the reasons in `isKnownRejection`.
struct NIORequestOracle {
    private typealias Request = HTTP1RequestPart.Request

    private let channel = EmbeddedChannel(handler: ByteToMessageHandler(HTTPRequestDecoder()))
    private var current: Request?
    private var completed: [Request] = []
    private var error: (any Error)?

    /// - Parameter isWaiting: Whether regdns needs more input for the last request.
    static func compare(_ requests: [HTTP1RequestPart.Parsed], in stream: [UInt8], isWaiting: Bool) throws {
        guard isWaiting || requests.first?.end != nil else { return }
        var oracle = NIORequestOracle()
        defer { _ = try? oracle.channel.finish() }
        var start = 0
        for parsed in requests {
            // NIOHTTP1 treats what follows the head as a tunnel. regdns has no route for CONNECT, and closes.
            if parsed.request.method == "CONNECT" { return }
            guard let end = parsed.end else { break }
            oracle.write(stream[start..<(end - 1)])
            try checkEqual(oracle.completed, [], "NIOHTTP1 ends a request before offset \(end)")
            oracle.write(stream[(end - 1)..<end])
            if let error = oracle.error {
                let isKnown = isKnownRejection(error, target: parsed.request.target, stream[..<end])
                return try check(isKnown, "only NIOHTTP1 rejects the request at offset \(start): \(error)")
            }
            try checkEqual(oracle.completed, [parsed.request], "the request that ends at offset \(end)")
            if parsed.isLast { return }
            (oracle.completed, start) = ([], end)
        }
        guard isWaiting else { return }
        oracle.write(stream[start...])
        try checkEqual(oracle.completed, [], "only NIOHTTP1 finds a request after offset \(start)")
    }

    /// - Parameter bytes: The stream up to the end of the rejected request.
    private static func isKnownRejection(_ error: any Error, target: String, _ bytes: ArraySlice<UInt8>) -> Bool {
        let text = Array(Array(bytes).utf8Text.lowercased().utf8)
        // Only a chunked body has extensions and trailers.
        let chunked = text.firstRange(of: "chunked".utf8).map { text[$0.upperBound...] } ?? []
        func follows(_ parts: String...) -> Bool { parts.contains { chunked.contains($0.utf8) } }
        let hasTab = text.contains(UInt8(ascii: "\t"))
        switch error as? HTTPParserError {
        // llhttp allows fewer characters in an authority than RFC 3986.
        case .invalidURL: return target.hasPrefix("http")
        // It rejects a tab after a body length or transfer coding, and those headers among the trailers.
        case .invalidContentLength, .unexpectedContentLength, .unknown:
            return hasTab || follows("\ncontent-length:", "\ntransfer-encoding:")
        // It misses keep-alive before a tab, and obeys Proxy-Connection and a Connection trailer.
        case .closedConnection: return hasTab || text.contains("\nproxy-connection:".utf8) || follows("\nconnection:")
        // It rejects the optional whitespace in chunk extensions.
        case .invalidChunkSize, .strictModeAssertion: return follows(";") && follows(" ", "\t")
        default: return false
        }
    }

    private mutating func write(_ bytes: ArraySlice<UInt8>) {
        guard error == nil else { return }
        do {
            try channel.writeInbound(ByteBuffer(bytes: bytes))
        } catch {
            self.error = error
        }
        while let part = try? channel.readInbound(as: HTTPServerRequestPart.self) {
            switch part {
            case .head(let head): current = Self.request(head)
            case .body(let chunk): current?.body += chunk.readableBytesView
            case .end: if let request = current.take() { completed.append(request) }
            }
        }
    }

    /// Applies regdns's normalization: a lowercase scheme, and header values without trailing whitespace.
    private static func request(_ head: HTTPRequestHead) -> Request {
        let scheme = head.uri.hasPrefix("/") ? "" : head.uri.prefix { $0 != ":" }
        let headers = head.headers.map { name, value in
            var line = Array("\(name):\(value)".utf8)
            while line.last == UInt8(ascii: " ") || line.last == UInt8(ascii: "\t") { line.removeLast() }
            return line
        }
        return Request(
            method: head.method.rawValue, target: scheme.lowercased() + head.uri.dropFirst(scheme.count),
            isHTTP10: head.version == .http1_0, headers: headers)
    }
}
