import NIOCore
import NIOHPACK
import NIOHTTP2

/// Writes frames to `NIOHTTP2Handler`, which applies the peer's flow-control windows and its stream limit.
extension HTTP2Connection {
    /// The number of streams that may close with blocked data while no data is sent. `NIOHTTP2Handler` retains their
    /// IDs until the connection window opens.
    static let maxAbandonedStreams = 8192

    /// Registers a stream and initializes its receive window.
    func add(_ stream: ConnectionStream) {
        stream.receiveWindow = streamWindow
        streams[stream.id] = stream
    }

    func sendHeaders(_ headers: HPACKHeaders, isLast: Bool = false, on stream: ConnectionStream) {
        guard !stream.isClosed, !isTerminated else { return }
        writeCoalescedData(of: stream)
        write(.headers(.init(headers: headers, endStream: isLast)), on: stream.id)
    }

    /// - Parameter onWritten: Called with true when the data has been written to the socket, or false if it never will
    ///   be.
    func sendData(
        _ data: ByteBuffer, isLast: Bool = false, on stream: ConnectionStream, onWritten: ((Bool) -> Void)? = nil
    ) {
        guard !stream.isClosed, !isTerminated, let context else { return onWritten?(false) ?? () }
        if stream.hasBlockedData, !isLast, onWritten == nil, data.readableBytes < FrameHeader.maxLength {
            stream.coalescedData.setOrWriteImmutableBuffer(data)
            if (stream.coalescedData?.readableBytes ?? 0) >= FrameHeader.maxLength { writeCoalescedData(of: stream) }
            return
        }
        let promise = onWritten.map { onWritten in
            let promise = context.eventLoop.makePromise(of: Void.self)
            promise.futureResult.assumeIsolated().whenComplete { result in
                if case .success = result { onWritten(true) } else { onWritten(false) }
            }
            return promise
        }
        writeCoalescedData(of: stream)
        if data.readableBytes == 0 {
            guard isLast else { return transport.append(data, promise: promise) }
            stream.endsWithEmptyFrame = true
            if cannotEnd(stream) { reset(stream, .flowControlError) }
            guard !stream.isClosed else { return promise?.fail(ChannelError.outputClosed) ?? () }
        }
        stream.blockedBytes += data.readableBytes
        write(.data(.init(data: .byteBuffer(data), endStream: isLast)), on: stream.id, promise: promise)
        sendBlockedData()
    }

    /// Whether the stream's next frame is an empty DATA frame while its send window is negative. swift-nio-http2 1.46
    /// traps on such a frame, so the stream must be reset. A window becomes negative only if the peer lowers
    /// SETTINGS_INITIAL_WINDOW_SIZE in the middle of a transfer.
    func cannotEnd(_ stream: ConnectionStream) -> Bool {
        stream.endsWithEmptyFrame && !stream.localEnded && stream.blockedBytes == 0
            && peerInitialWindow + stream.sendWindowOffset < 0
    }

    private func writeCoalescedData(of stream: ConnectionStream) {
        guard let data = stream.coalescedData.take() else { return }
        stream.blockedBytes += data.readableBytes
        write(.data(.init(data: .byteBuffer(data))), on: stream.id)
    }

    /// Moves as much data to the transport's buffer as flow control allows.
    func sendBlockedData() {
        guard !isTerminated else { return }
        context?.flush()
        while let stream = drainedStreams.popLast() {
            writeCoalescedData(of: stream)
            context?.flush()
        }
    }

    func writePing() { write(.ping(HTTP2PingData(withInteger: 1), ack: false), on: .rootStream) }

    func writeReset(_ id: HTTP2StreamID, _ code: HTTP2ErrorCode) { write(.rstStream(code), on: id) }

    func write(_ payload: HTTP2Frame.FramePayload, on id: HTTP2StreamID, promise: EventLoopPromise<Void>? = nil) {
        guard let context else { return promise?.fail(ChannelError.ioOnClosedChannel) ?? () }
        context.write(wrapOutboundOut(HTTP2Frame(streamID: id, payload: payload)), promise: promise)
    }

    // MARK: Closing streams

    /// Resets a stream and drops its pending writes.
    func reset(_ stream: ConnectionStream, _ code: HTTP2ErrorCode) {
        guard remove(stream) else { return }
        writeReset(stream.id, code)
        finishClosing(stream, code)
    }

    /// Handles a stream that has closed in `NIOHTTP2Handler`.
    func close(_ stream: ConnectionStream, _ code: HTTP2ErrorCode?) {
        if remove(stream) { finishClosing(stream, code) }
    }

    /// Returns false if the stream was already closed.
    private func remove(_ stream: ConnectionStream) -> Bool {
        guard !stream.isClosed else { return false }
        stream.isClosed = true
        stream.coalescedData = nil
        streams[stream.id] = nil
        return true
    }

    private func finishClosing(_ stream: ConnectionStream, _ code: HTTP2ErrorCode?) {
        closed(stream, code)
        guard isServer, stream.blockedBytes > 0 || stream.endsWithEmptyFrame && !stream.localEnded else { return }
        abandonedStreamCount += 1
        if abandonedStreamCount > Self.maxAbandonedStreams { goAway(.enhanceYourCalm, "too many unread responses") }
    }
}

extension HTTP2Connection: NIOHTTP2FrameDelegate {
    /// Tracks the frames that are actually sent. Called while `NIOHTTP2Handler` encodes a frame, so it must not write.
    func wroteFrame(_ frame: HTTP2Frame) {
        guard !isTerminated else { return }
        switch frame.payload {
        case .data(let payload):
            abandonedStreamCount = 0
            wrote(payload.data.readableBytes, isLast: payload.endStream, on: frame.streamID)
        case .headers(let payload):
            if !isServer { lastStreamID = max(lastStreamID, frame.streamID) }
            if payload.endStream { wrote(0, isLast: true, on: frame.streamID) }
        case .rstStream(let code):
            // `reset` removes a stream first, so this frame comes from `NIOHTTP2Handler` if the stream still exists.
            streams[frame.streamID]?.hasProtocolError = true
            sentReset(code)
        case .goAway(_, let code, _):
            connectionErrorCode = code
        default:
            break
        }
    }

    private func wrote(_ bytes: Int, isLast: Bool, on id: HTTP2StreamID) {
        guard let stream = streams[id] else { return }
        stream.localEnded = isLast
        stream.blockedBytes -= bytes
        stream.sendWindowOffset -= bytes
        if stream.blockedBytes == 0, stream.coalescedData != nil { drainedStreams.append(stream) }
        sent(bytes, isLast: isLast, on: stream)
    }
}
