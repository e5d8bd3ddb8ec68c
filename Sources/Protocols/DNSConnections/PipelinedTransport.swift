import DNSClient
import NIOCore

/// DNS over TCP or TLS. Queries are pipelined, and responses may arrive in any order (RFC 7766 §6.2.1.1).
final class PipelinedTransport: QueryTransport, ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    let capacity = 256
    private let connection: UpstreamConnection
    private let channel: any Channel
    private let isEncrypted: Bool
    /// The queries in flight, by the ID that they have on this connection. The callers' IDs may collide.
    private var queries: [UInt16: PendingQuery] = [:]
    /// IDs are consecutive, so the ID of a query that timed out is reused as late as possible.
    private var lastID = UInt16.random(in: .min ... .max)

    init(
        _ connection: UpstreamConnection, channel: any Channel, isEncrypted: Bool,
        position: ChannelPipeline.SynchronousOperations.Position
    ) throws {
        self.connection = connection
        self.channel = channel
        self.isEncrypted = isEncrypted
        try channel.pipeline.syncOperations.addHandler(ByteToMessageHandler(MessageFrameDecoder()), position: position)
        try channel.pipeline.syncOperations.addHandler(self, position: position)
    }

    func send(_ query: PendingQuery) {
        repeat { lastID &+= 1 } while queries[lastID] != nil
        queries[lastID] = query
        var frame = channel.allocator.buffer(capacity: query.message.length + 2)
        frame.writeInteger(UInt16(truncatingIfNeeded: query.message.length))
        query.message.write(id: lastID, to: &frame)
        channel.write(frame, promise: nil)
        // A flush ends the TLS record. dnsdist 1.7 reads only the first query of a record, and then waits for the next.
        if isEncrypted { channel.flush() }
    }

    func abandon(_ query: PendingQuery) {
        if let index = queries.firstIndex(where: { $0.value === query }) { queries.remove(at: index) }
    }

    /// Ignores a message that matches no query, such as a late response.
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let message = unwrapInboundIn(data)
        guard let id = message.peekInteger(as: UInt16.self), let query = queries[id],
            let response = query.message.response(from: message)
        else { return }
        queries[id] = nil
        connection.complete(query, with: .success(response))
    }

    /// Unsent queries would pile up behind a server that has stopped reading.
    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if !context.channel.isWritable { connection.drain() }
    }
}
