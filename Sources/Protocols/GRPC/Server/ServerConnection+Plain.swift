import Basics
import NIOCore

/// Plain HTTP requests: the connection manages their streams, and `requests` produces the responses.
extension ServerConnection {
    /// How long a client may keep sending after the response is complete, before its stream is reset. Some clients,
    /// such as curl 7.88, discard a response that they read together with the reset.
    static let resetDelay = TimeAmount.milliseconds(100)

    /// Creates the stream for a plain request and passes it to `requests`.
    func begin(_ head: HeaderBlock, isEnd: Bool, id: HTTP2StreamID, for requests: any HTTP2RequestHandlerFactory) {
        let bytes = PlainStream.overheadBytes + head.textBytes
        guard memory.reserve(bytes) else {
            metrics.count { $0.memoryOverLimit += 1 }
            return writeReset(id, .refusedStream)
        }
        let stream = PlainStream(id: id, connection: self, reservedBytes: bytes)
        let request = requests.request(on: stream)
        stream.request = request
        add(stream, head: head, isLast: isEnd)
        request.begin(
            HTTP2Head(
                method: head.method ?? "", scheme: head.scheme ?? "", authority: head.authority, path: head.path ?? "",
                fields: head.fields, isWhole: isEnd))
    }

    func receive(_ data: ByteBuffer, isLast: Bool, on stream: PlainStream) {
        if data.readableBytes < Self.minFrameBytes, !isLast { chargeFloodLimit("too many small frames") }
        guard phase != .ended else { return }
        if data.readableBytes > 0 { stream.request?.received(Array(buffer: data)) }
        if isLast { stream.request?.ended() }
    }

    // MARK: Responses

    func send(status: Int, _ fields: HeaderFields, isLast: Bool, on stream: PlainStream) {
        guard !stream.isFinished, stream.request != nil else { return }
        stream.isFinished = isLast
        sendHeaders(status: status, fields, isLast: isLast, on: stream)
        flushSoon()
    }

    func send(_ bytes: [UInt8], isLast: Bool, on stream: PlainStream, onWritten: @escaping (Bool) -> Void) {
        guard !stream.isFinished, stream.request != nil, let context else { return onWritten(false) }
        stream.isFinished = isLast
        let wasBlocked = stream.hasBlockedData
        sendData(ByteBuffer(bytes: bytes), isLast: isLast, on: stream, onWritten: onWritten)
        if !wasBlocked, stream.hasBlockedData { stream.unsentSince = context.eventLoop.now }
        flushSoon()
    }

    /// Resets a stream and drops the rest of its response.
    func abort(_ stream: PlainStream, _ code: HTTP2ErrorCode) {
        stream.isFinished = true
        reset(stream, code)
        flushSoon()
    }

    // MARK: Closing

    func checkDeadline(of stream: PlainStream, now: NIODeadline) {
        guard stream.hasBlockedData, now - stream.unsentSince > TimeAmount(configuration.sendingDeadline) else {
            return
        }
        metrics.count { $0.deadlinesSending += 1 }
        stream.isUnread = true
        abort(stream, .enhanceYourCalm)
    }

    func closed(_ stream: PlainStream) {
        memory.release(stream.reservedBytes)
        let request = stream.request
        stream.request = nil
        request?.closed(isUnread: stream.isUnread)
    }

    func sentFrame(isLast: Bool, on stream: PlainStream) {
        guard let context else { return }
        if stream.hasBlockedData { stream.unsentSince = context.eventLoop.now }
        guard isLast, !stream.remoteEnded else { return }
        context.eventLoop.assumeIsolated().scheduleTask(in: Self.resetDelay) { self.endRequest(of: stream) }
    }

    /// Stops a client that is still sending after the response is complete (RFC 9113 §8.1).
    private func endRequest(of stream: PlainStream) {
        guard !stream.remoteEnded else { return }
        reset(stream, .noError)
        flushNow()
    }
}
