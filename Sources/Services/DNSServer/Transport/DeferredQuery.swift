import DNSWire

/// A query that left the hot path, with the return path to its client.
package struct DeferredQuery: Sendable {
    package enum Path: Sendable {
        case udp(DatagramSocket.ReturnPath)
        /// The connection's addresses, and a callback for the response. An empty array means that there is none.
        case tcp(MessageEndpoints, @Sendable ([UInt8]) -> Void)

        var endpoints: MessageEndpoints {
            switch self {
            case .udp(let path): path.endpoints
            case .tcp(let endpoints, _): endpoints
            }
        }
    }

    /// Decides which of the last steps are applied to the response.
    enum Origin: Sendable {
        /// The response is finished (see `ResponseProtection`) and passed to the query taps.
        case client
        /// A `ResponseStream` has already finished the response, which may be signed and must not change.
        case responseStream
        /// A `MessageHandler` made the query, and finishes its own response. The query taps see only that one.
        case handler
    }

    package let bytes: [UInt8]
    let parsed: ParsedQuery
    var deferral: AnswerEngine.Deferral
    let transport: AnswerEngine.Transport
    let path: Path
    let client: IPAddress
    /// Set once the query has turned out to be slow: it is then always composed on the slow-query thread.
    var slowLane: SlowQueryQueue.Lane?
    /// Writes the messages of a `MessageHandler` to the TCP connection. Nil for other queries.
    var streamWriter: ResponseStream.Writer?
    var origin = Origin.client
    private let start = ContinuousClock.now

    package init(bytes: [UInt8], deferral: AnswerEngine.Deferral, transport: AnswerEngine.Transport, path: Path) {
        self.bytes = bytes
        parsed = QueryParser.parse(bytes.span.octets, length: bytes.count)
        self.deferral = deferral
        self.transport = transport
        self.path = path
        client = path.endpoints.client
    }

    /// The time since the query was deferred.
    var age: Duration { start.duration(to: .now) }

    /// The lowercased query name in wire format, or the root if the message has no question.
    var name: [UInt8] {
        guard parsed.hasQuestion else { return [0] }
        return TreeName.folded(Array(bytes.dropFirst(WireFormat.headerSize).prefix(parsed.nameLength)))
    }
}
