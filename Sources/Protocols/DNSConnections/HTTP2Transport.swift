import DNSClient
import GRPC
import NIOCore
import NIOHTTP1

/// DNS over HTTPS on HTTP/2, with one stream for each query.
final class HTTP2Transport: QueryTransport {
    /// The limit that RFC 9113 §6.5.2 recommends as a minimum.
    private static let maxStreams = 100

    private let connection: UpstreamConnection
    private let endpoint: UpstreamAddress.HTTPSEndpoint
    private let client: HTTP2Client
    /// The open requests, by query number.
    private var requests: [Int: HTTP2Client.Request] = [:]
    /// A client has 2^30 stream IDs, and needs a new connection afterwards.
    private var remainingStreamCount = 1 << 29

    init(
        _ connection: UpstreamConnection, endpoint: UpstreamAddress.HTTPSEndpoint, channel: any Channel,
        position: ChannelPipeline.SynchronousOperations.Position
    ) throws {
        self.connection = connection
        self.endpoint = endpoint
        client = try HTTP2Client(channel, position: position) { event in
            switch event {
            case .draining: connection.drain(reason: .closed)
            case .failed(let reason): connection.close(Self.violation(reason))
            }
        }
    }

    var capacity: Int { max(1, min(client.maxStreams, Self.maxStreams)) }

    func send(_ query: PendingQuery) {
        remainingStreamCount -= 1
        if remainingStreamCount == 0 { connection.drain() }
        var exchange = HTTPExchange(query)
        let pseudoHeaders: HeaderFields = [
            (":method", "POST"), (":scheme", "https"), (":path", endpoint.path),
            (":authority", HTTPExchange.authority(of: endpoint)),
        ]
        requests[query.number] = client.send(pseudoHeaders + exchange.requestHeaders, body: exchange.requestBody) {
            guard let result = Self.receive($0, in: &exchange) else { return }
            self.abandon(query)
            if case .reset(let code) = $0, code == .refusedStream || code == .cancel, case .failure(let error) = result
            {
                self.connection.retry(query, after: error)
            } else {
                self.connection.complete(query, with: result)
            }
        }
    }

    func abandon(_ query: PendingQuery) {
        if let request = requests.removeValue(forKey: query.number) { client.cancel(request) }
    }

    /// Adds a part of the response, and returns the result once it is known.
    private static func receive(
        _ part: HTTP2Client.Part, in exchange: inout HTTPExchange
    ) -> Result<[UInt8], UpstreamError>? {
        switch part {
        case .head(let status, let fields):
            guard status.utf8.count == 3, let code = Int(status), code >= 100 else {
                return .failure(UpstreamError(.invalidResponse, "sent an invalid HTTP status"))
            }
            let headers = HTTPHeaders(fields.map { ($0.name, $0.value) })
            return exchange.receive(.head(.init(version: .http2, status: .init(statusCode: code), headers: headers)))
        case .body(let data): return exchange.receive(.body(data))
        case .end: return exchange.receive(.end(nil))
        case .reset(let code):
            return .failure(UpstreamError(.closed, "reset the HTTP/2 stream with error code \(code.rawValue)"))
        case .malformed: return .failure(violation("malformed response"))
        }
    }

    private static func violation(_ reason: String) -> UpstreamError {
        UpstreamError(.invalidResponse, "violated the HTTP/2 protocol (\(reason))")
    }
}
