import NIOCore
import NIOHPACK
import NIOHTTP2

/// Dispatches the frames, events and errors of `NIOHTTP2Handler`, and replenishes the receive windows.
extension HTTP2Connection {
    /// The maximum number of entries in a SETTINGS frame, as in nghttp2. Each entry can visit every stream
    /// (CVE-2020-11080).
    private static let maxSettings = 32
    /// A discarded DATA frame below this length counts as overhead. Flow control already limits larger ones.
    private static let minDiscardedDataBytes = 64

    /// Processes one frame and charges it to the flood limits.
    ///
    /// - Parameter deliver: Passes the frame to `NIOHTTP2Handler`.
    func process(_ header: FrameHeader, deliver: () -> Void) {
        if header.type == .settings, header.length > Self.maxSettings * FrameHeader.settingSize,
            header.length <= FrameHeader.maxLength
        {
            return goAway(.enhanceYourCalm, "too many settings")
        }
        isFrameConsumed = false
        deliver()
        guard !isTerminated else { return }
        switch header.type {
        case .data:
            if !isFrameConsumed, header.length < Self.minDiscardedDataBytes { receivedOverhead(isPing: false) }
            consumeConnectionWindow(header.length)
        case .headers, .continuation, .pushPromise:
            isInHeaderBlock = !header.has(FrameHeader.endHeadersFlag)
            if !isFrameConsumed, !isInHeaderBlock { receivedOverhead(isPing: false) }
        case .rstStream:
            receivedReset()
        case .settings, .windowUpdate:
            sendBlockedData()
            receivedOverhead(isPing: false)
        case .ping, .priority, .goAway, nil:
            receivedOverhead(isPing: header.type == .ping)
        }
        if transport.needsFlush { flush() }
    }

    /// Handles a frame that `NIOHTTP2Handler` has accepted.
    func receive(_ frame: HTTP2Frame) {
        guard !isTerminated else { return }
        switch frame.payload {
        case .data(let payload):
            receive(payload, on: frame.streamID)
        case .headers(let payload):
            receive(payload, on: frame.streamID)
        case .rstStream(let code):
            if let stream = streams[frame.streamID] { close(stream, code) }
        case .windowUpdate(let increment):
            streams[frame.streamID]?.sendWindowOffset += increment
        case .settings(.settings(let settings)):
            receive(settings)
        case .goAway(let lastProcessedID, let code, let text):
            receivedGoAway(code, text.map { String(buffer: $0) } ?? "")
            if !isServer { refuseStreams(above: lastProcessedID) }
        case .pushPromise:
            goAway(.protocolError, "unexpected PUSH_PROMISE")
        case .settings(.ack), .ping, .priority, .alternativeService, .origin:
            break
        }
    }

    private func receive(_ payload: HTTP2Frame.FramePayload.Headers, on id: HTTP2StreamID) {
        if let stream = streams[id] {
            isFrameConsumed = true
            stream.remoteEnded = payload.endStream
            received(payload.headers, isLast: payload.endStream, on: stream)
        } else if isServer, id > lastStreamID {
            isFrameConsumed = true
            lastStreamID = id
            opened(id, payload.headers, isLast: payload.endStream)
        }
    }

    private func receive(_ payload: HTTP2Frame.FramePayload.Data, on id: HTTP2StreamID) {
        guard let stream = streams[id], case .byteBuffer(var data) = payload.data else { return }
        // A slice retains the decoder's whole buffer, so each small message that is queued would otherwise pin one.
        if data.storageCapacity > 4 * data.readableBytes { data = ByteBuffer(bytes: data.readableBytesView) }
        // Flow control does not limit empty frames, so they count as overhead.
        isFrameConsumed = data.readableBytes > 0 || payload.endStream
        // Padding and its length byte count against the window (RFC 9113 §6.1).
        stream.receiveWindow -= data.readableBytes + (payload.paddingBytes.map { $0 + 1 } ?? 0)
        stream.remoteEnded = payload.endStream
        received(data, isLast: payload.endStream, on: stream)
        replenishWindow(to: stream)
    }

    private func receive(_ settings: HTTP2Settings) {
        if let window = settings.last(where: { $0.parameter == .initialWindowSize }) {
            peerInitialWindow = window.value
            for stream in streams.values.filter(cannotEnd) { reset(stream, .flowControlError) }
        }
        guard !isHandshakeComplete else { return }
        isHandshakeComplete = true
        handshakeCompleted()
    }

    /// Ends the streams that the server will not process after GOAWAY.
    private func refuseStreams(above lastProcessedID: HTTP2StreamID) {
        for stream in Array(streams.values) {
            if stream.id > lastStreamID {
                // The stream is still queued behind the server's concurrency limit, and a reset dequeues it.
                reset(stream, .refusedStream)
            } else if stream.id > lastProcessedID {
                close(stream, .refusedStream)
            }
        }
    }

    // MARK: Receive windows

    private func consumeConnectionWindow(_ bytes: Int) {
        receiveWindow -= bytes
        guard !isTerminated, receiveWindow < connectionWindow / 2 else { return }
        let increment = connectionWindow - receiveWindow
        receiveWindow = connectionWindow
        write(.windowUpdate(windowSizeIncrement: increment), on: .rootStream)
    }

    /// Sends WINDOW_UPDATE for a stream once more than half of its window has been consumed.
    func replenishWindow(to stream: ConnectionStream) {
        guard !isTerminated, !stream.isClosed, !stream.remoteEnded, stream.receiveWindow < streamWindow / 2,
            wantsMore(of: stream)
        else { return }
        let increment = streamWindow - stream.receiveWindow
        stream.receiveWindow = streamWindow
        write(.windowUpdate(windowSizeIncrement: increment), on: stream.id)
    }

    // MARK: Events and errors

    func handle(event: Any, context: ChannelHandlerContext) {
        // Each call causes several of these events, and comparing types is much cheaper than a failing cast.
        let eventType = type(of: event)
        if eventType == NIOHTTP2WindowUpdatedEvent.self || eventType == NIOHTTP2StreamCreatedEvent.self { return }
        guard let event = event as? StreamClosedEvent else { return receivedEvent(event, context: context) }
        if let stream = streams[event.streamID] { close(stream, event.reason) }
    }

    func handle(error: any Error) {
        if let code = connectionErrorCode, !isTerminated {
            // Oversized headers are reported as a flood, like too many CONTINUATION frames.
            let isFlood = error is NIOHTTP2Errors.ExcessivelyLargeHeaderBlock
            return failAfterGoAway(isFlood ? .enhanceYourCalm : code, code.name)
        }
        switch error {
        case let error as NIOHTTP2Errors.StreamError:
            // An outgoing frame was rejected. That is harmless if the stream ended while the frame was queued.
            guard !(error.baseError is NIOHTTP2Errors.BadStreamStateTransition), let stream = streams[error.streamID]
            else { return }
            reset(stream, .internalError)
        case is NIOHTTP2Errors.UnableToSerializeFrame:
            // The HPACK encoder is now out of step with the peer.
            goAway(.internalError, "headers do not fit into one frame")
        case is any NIOHTTP2Error:
            // The peer violated the protocol on one stream, which has been reset. This counts as a reset by the peer,
            // because it wastes the same work (CVE-2025-8671).
            if !isTerminated { receivedReset() }
        default:
            transportFailed(error)
        }
    }
}
