package import NIOCore

/// Sends plain requests with small bodies over one HTTP/2 connection. Confined to the connection's event loop.
///
/// The caller closes the channel, and handles its errors in a later handler. Requests that are open when it closes get
/// no further part.
package struct HTTP2Client {
    package enum Event {
        /// The server has sent GOAWAY, and accepts no more requests.
        case draining
        /// The server has violated the protocol, and the connection is unusable.
        case failed(reason: String)
    }

    /// A part of a response. Nothing follows `end`, `reset` or `malformed`.
    package enum Part {
        /// The status has not been validated.
        case head(status: String, HeaderFields)
        case body(ByteBuffer)
        case end
        case reset(HTTP2ErrorCode)
        case malformed
    }

    /// A request in flight.
    package struct Request {
        fileprivate let stream: RequestStream
    }

    private let connection: RequestConnection

    package init(
        _ channel: any Channel, position: ChannelPipeline.SynchronousOperations.Position,
        onEvent: @escaping (Event) -> Void
    ) throws {
        connection = RequestConnection(onEvent)
        try channel.pipeline.syncOperations.addHandler(connection, position: position)
    }

    /// The server's limit on concurrent requests. Further ones wait.
    package var maxStreams: Int { connection.session.peerMaxStreams }

    /// Sends a request at the end of this event loop tick. A connection has stream IDs for 2^30 - 1 requests.
    ///
    /// - Parameter fields: The headers, starting with the pseudo-headers.
    package func send(_ fields: HeaderFields, body: ByteBuffer, onPart: @escaping (Part) -> Void) -> Request {
        let stream = RequestStream(id: connection.nextID)
        guard !connection.isTerminated else { return Request(stream: stream) }
        connection.nextID += 2
        stream.onPart = onPart
        connection.open(stream, fields)
        connection.sendData(body, isLast: true, on: stream)
        connection.flushSoon()
        return Request(stream: stream)
    }

    /// Resets a request's stream unless its response is complete. No further part is reported.
    package func cancel(_ request: Request) {
        guard request.stream.onPart.take() != nil else { return }
        connection.reset(request.stream, .cancel)
        connection.flushSoon()
    }
}

private final class RequestStream: ConnectionStream {
    /// Nil after the last part.
    var onPart: ((HTTP2Client.Part) -> Void)?
}

private final class RequestConnection: HTTP2Connection {
    var nextID: HTTP2StreamID = 1
    private let onEvent: (HTTP2Client.Event) -> Void
    private var idleFrames = IdleFrameLimit()

    init(_ onEvent: @escaping (HTTP2Client.Event) -> Void) {
        self.onEvent = onEvent
        super.init(HTTP2Session.Limits(streamWindow: 65_535, connectionWindow: 1_048_576, maxHeaderBytes: 16_384))
    }

    override func received(_ block: HeaderBlock, isLast: Bool, on stream: ConnectionStream) {
        guard let stream = stream as? RequestStream else { return }
        if let status = block.status { stream.onPart?(.head(status: status, block.fields)) }
        if isLast { end(stream) }
    }

    override func received(_ data: ByteBuffer, isLast: Bool, on stream: ConnectionStream) {
        guard let stream = stream as? RequestStream else { return }
        stream.onPart?(.body(data))
        if isLast { end(stream) }
    }

    private func end(_ stream: RequestStream) {
        let onPart = stream.onPart.take()
        if !stream.localEnded { reset(stream, .cancel) }
        onPart?(.end)
    }

    override func closed(_ stream: ConnectionStream, _ code: HTTP2ErrorCode?) {
        guard let onPart = (stream as? RequestStream)?.onPart.take(), let code else { return }
        onPart(stream.hasProtocolError ? .malformed : .reset(code))
    }

    override func receivedOverhead(isPing: Bool) {
        if !idleFrames.admit(at: lastRead, isWritable: isWritable) { goAway(.enhanceYourCalm, "too many empty frames") }
    }

    override func receivedGoAway(_ code: HTTP2ErrorCode, _ text: String) { onEvent(.draining) }
    override func failed(_ code: HTTP2ErrorCode, _ reason: String) { onEvent(.failed(reason: reason)) }
    override func transportFailed(_ error: any Error) { context?.fireErrorCaught(error) }
    override func disconnected() { for case let stream as RequestStream in takeStreams() { stream.onPart = nil } }
}
