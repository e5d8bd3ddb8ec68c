import DNSServer
import NIOCore
import RegistryStore

/// Answers single messages with an event loop's engine, for a transport that has its own framing. Confined to that
/// event loop.
final class MessageResolver {
    enum Outcome {
        case answered
        /// The message gets no response, for example because it is not a query.
        case dropped
        /// The response follows through the callback.
        case deferred
    }

    /// Takes the response to a deferred query, on any thread. The array is empty if there is no response.
    typealias Callback = @Sendable ([UInt8]) -> Void

    private let engine: EngineBox
    private let server: TCPServer
    /// The current query with its length prefix. The memory is reused.
    private var framed = ByteBuffer()

    /// Returns nil if the caller is not on an event loop of `server`.
    init?(_ server: TCPServer) {
        guard let engine = server.currentEngine else { return nil }
        (self.engine, self.server) = (engine, server)
    }

    /// Answers a query. A `MessageHandler` can send only one response to it, which rules out zone transfers of several
    /// messages.
    ///
    /// - Parameters:
    ///   - response: The buffer that an immediate response is appended to.
    ///   - makeCallback: Called only if the query is deferred.
    func answer(
        _ query: ByteBuffer, endpoints: MessageEndpoints, into response: inout ByteBuffer, makeCallback: () -> Callback
    ) -> Outcome {
        guard let length = UInt16(exactly: query.readableBytes) else { return .dropped }
        framed.clear()
        framed.writeInteger(length)
        framed.writeImmutableBuffer(query)
        var isDeferred = false
        let done = engine.answer(stream: &framed, endpoints: endpoints, clock: server.clock) { bytes, deferral in
            isDeferred = true
            server.deferred.submit(
                DeferredQuery(
                    bytes: bytes, deferral: deferral, transport: endpoints.streamTransport,
                    path: .tcp(endpoints, makeCallback())))
            return false
        }
        engine.flush(to: server.totals)
        server.counters.countQueries(done.queryCount, over: endpoints)
        guard done.byteCount > 0 else { return isDeferred ? .deferred : .dropped }
        engine.copyResponses(done, skipping: 2, to: &response)
        engine.recordLatency(done)
        return .answered
    }
}

extension MessageEndpoints {
    /// Returns the endpoints of a DNS over HTTPS connection.
    static func https(client: SocketAddress?, server: SocketAddress?) -> MessageEndpoints {
        var endpoints = MessageEndpoints(client: client, server: server)
        endpoints.encryption = .https
        return endpoints
    }
}
