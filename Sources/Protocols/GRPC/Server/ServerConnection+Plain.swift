import Basics
import NIOCore
import NIOHPACK
import NIOHTTP2

/// Plain HTTP requests: the connection manages their streams, and `requests` produces the responses.
extension ServerConnection {
    /// How long a client may keep sending after the response is complete, before its stream is reset. Some clients,
    /// such as curl 7.88, discard a response that they read together with the reset.
    static let resetDelay = TimeAmount.milliseconds(100)

    /// Creates the stream for a plain request and passes it to `requests`.
    func begin(
        _ fields: RequestHeaders, _ headers: HPACKHeaders, isEnd: Bool, id: HTTP2StreamID,
        for requests: any HTTP2RequestHandlerFactory
    ) {
        var head = HTTP2Head(
            method: fields.method, scheme: fields.scheme, authority: fields.authority, path: fields.path, isWhole: isEnd
        )
        head.fields.reserveCapacity(headers.count)
        var bytes = PlainStream.overheadBytes
        for (name, value, _) in headers {
            bytes += name.utf8.count + value.utf8.count
            if name.utf8.first != UInt8(ascii: ":") { head.fields.append((name, value)) }
        }
        guard memory.reserve(bytes) else {
            metrics.count { $0.memoryOverLimit += 1 }
            return writeReset(id, .refusedStream)
        }
        let stream = PlainStream(id: id, connection: self, reservedBytes: bytes)
        stream.remoteEnded = isEnd
        let request = requests.request(on: stream)
        stream.request = request
        add(stream)
        request.begin(head)
    }

    func receive(_ data: ByteBuffer, isLast: Bool, on stream: PlainStream) {
        if data.readableBytes < Self.minFrameBytes, !isLast { chargeFloodLimit("too many small frames") }
        guard phase != .ended else { return }
        if data.readableBytes > 0 { stream.request?.received(Array(data.readableBytesView)) }
        if isLast { stream.request?.ended() }
    }

    // MARK: Responses

    func send(status: Int, _ fields: [(name: String, value: String)], isLast: Bool, on stream: PlainStream) {
        guard !stream.isFinished, stream.request != nil else { return }
        stream.isFinished = isLast
        var headers = HPACKHeaders()
        headers.reserveCapacity(fields.count + 1)
        // Status 200 is in the static table.
        headers.add(name: ":status", value: String(status), indexing: status == 200 ? .indexable : .nonIndexable)
        for (name, value) in fields { headers.add(name: name, value: value, indexing: indexing(name, value: value)) }
        sendHeaders(headers, isLast: isLast, on: stream)
        flushSoon()
    }

    /// Adds only the connection's first content type to the HPACK dynamic table. The client chooses the size of that
    /// table, so values that vary could make it grow without limit.
    private func indexing(_ name: String, value: String) -> HPACKIndexing {
        guard name == "content-type" else { return .nonIndexable }
        if indexedContentType == nil { indexedContentType = value }
        return value == indexedContentType ? .indexable : .nonIndexable
    }

    func send(_ bytes: [UInt8], isLast: Bool, on stream: PlainStream, onWritten: @escaping (Bool) -> Void) {
        guard !stream.isFinished, stream.request != nil, let context else { return onWritten(false) }
        stream.isFinished = isLast
        if stream.unsentBytes == 0 { stream.unsentSince = context.eventLoop.now }
        stream.unsentBytes += bytes.count
        sendData(ByteBuffer(bytes: bytes), isLast: isLast, on: stream, onWritten: onWritten)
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
        guard stream.unsentBytes > 0, now - stream.unsentSince > TimeAmount(configuration.sendingDeadline) else {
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

    func sent(_ count: Int, isLast: Bool, on stream: PlainStream) {
        guard let context else { return }
        stream.unsentBytes -= count
        stream.unsentSince = context.eventLoop.now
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
