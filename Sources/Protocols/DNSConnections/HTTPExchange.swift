import Basics
import DNSClient
import DNSWire
import NIOCore
import NIOHTTP1

/// One DNS over HTTPS request and its response (RFC 8484 §4), in any HTTP version.
struct HTTPExchange {
    private static let mediaType = "application/dns-message"
    private static let maxBodyBytes = Int(UInt16.max)

    let query: PendingQuery
    private var head: HTTPResponseHead?
    private var body = ByteBuffer()
    /// Whether the whole response has arrived and the server leaves the connection open.
    private(set) var isConnectionReusable = false

    init(_ query: PendingQuery) { self.query = query }

    static func authority(of endpoint: UpstreamAddress.HTTPSEndpoint) -> String {
        // An IPv6 zone has no meaning for the server.
        let authority = HostPort.text((endpoint.serverName ?? endpoint.host).prefix { $0 != "%" }, endpoint.port)
        return endpoint.port == 443 ? String(authority.dropLast(":443".count)) : authority
    }

    /// The headers of the request, except the one for the authority.
    var requestHeaders: [(name: String, value: String)] {
        [
            ("accept", Self.mediaType), ("content-type", Self.mediaType),
            ("content-length", String(query.message.length)),
        ]
    }

    var requestBody: ByteBuffer {
        var body = ByteBufferAllocator().buffer(capacity: query.message.length)
        query.message.write(id: 0, to: &body)
        return body
    }

    /// Adds a part of the response, and returns the result once it is known.
    mutating func receive(_ part: HTTPClientResponsePart) -> Result<[UInt8], UpstreamError>? {
        switch part {
        case .head(let head):
            self.head = head
            return nil
        case .body(let chunk):
            body.writeImmutableBuffer(chunk)
            guard body.readableBytes > Self.maxBodyBytes else { return nil }
            let tooLong = UpstreamError(.invalidResponse, "sent a response of more than \(Self.maxBodyBytes) bytes")
            return .failure(headError ?? tooLong)
        case .end:
            isConnectionReusable = head?.isKeepAlive == true
            if let headError { return .failure(headError) }
            guard let response = query.message.response(from: body) else {
                return .failure(UpstreamError(.invalidResponse, "sent a response that does not match the query"))
            }
            let age = head?.headers.first(name: "age").flatMap { UInt64($0) } ?? 0
            return .success(age == 0 ? response : Self.subtracting(age: UInt32(clamping: age), from: response))
        }
    }

    private var headError: UpstreamError? {
        guard let head else { return .closed }
        guard 200..<300 ~= head.status.code else {
            return UpstreamError(.httpStatus, "responded with HTTP status \(head.status.code)")
        }
        let type = head.headers.first(name: "content-type") ?? ""
        guard type.prefix(while: { $0 != ";" && $0 != " " }).lowercased() != Self.mediaType else { return nil }
        let shown = String(type.prefix(100).filter { $0 >= " " && $0 <= "~" })
        return UpstreamError(.invalidResponse, "responded with content type '\(shown)' instead of \(Self.mediaType)")
    }

    /// Reduces each TTL by the time that the response has spent in an HTTP cache (RFC 8484 §5.1). A malformed record
    /// is left for the caller to reject.
    private static func subtracting(age: UInt32, from response: [UInt8]) -> [UInt8] {
        guard var reader = try? MessageReader(response) else { return response }
        var buffer = ByteBuffer(bytes: response)
        while let located = try? reader.nextRecord() {
            guard located.record.type != .opt else { continue }
            buffer.setInteger(located.record.ttl - min(age, located.record.ttl), at: located.ttlOffset)
        }
        return Array(buffer.readableBytesView)
    }
}
