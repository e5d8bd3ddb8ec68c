import DequeModule
import NIOCore

/// Passes frames through the session, dispatches them to streams, and charges them to the flood limits.
extension HTTP2Connection {
    /// A discarded DATA frame below this length counts as overhead. Flow control already limits larger ones.
    private static let minDiscardedDataBytes = 64

    func process(_ frame: HTTP2Frame) {
        let header = frame.header
        var isAccepted = false
        switch screen(frame) ?? session.receive(frame.bytes) {
        case .accepted: isAccepted = true
        case .ignored: break
        case .connectionError(let code, let reason): goAway(code, reason)
        // An initial window size that overflows a stream's window is a connection error (RFC 9113 §6.9.2).
        case .streamError(let code) where header.streamID == 0: goAway(code, code.name)
        case .streamError(let code):
            wroteReset(header.streamID, code)
            closeAfterViolation(streams[header.streamID], code)
        }
        guard !isTerminated else { return }
        switch header.type {
        case .data:
            let isConsumed = isAccepted && receive(data: frame)
            if !isConsumed, header.length < Self.minDiscardedDataBytes { receivedOverhead(isPing: false) }
            if !isTerminated { session.replenishWindow(of: 0) }
        case .headers, .continuation:
            guard header.has(FrameHeader.endHeadersFlag), let isLast = incompleteHeaders.take()?.isLast else { return }
            let block = session.takeHeaders()
            if !isAccepted || !receive(block, isLast: isLast, on: header.streamID) { receivedOverhead(isPing: false) }
        case .rstStream:
            lastResetID = max(lastResetID, header.streamID)
            if let stream = streams[header.streamID] { close(stream, frame.errorCode) }
            receivedReset()
        case .settings, .windowUpdate, .goAway, .ping, .priority, .pushPromise, nil:
            if isAccepted { receive(control: frame) }
            receivedOverhead(isPing: header.type == .ping)
        }
    }

    private func receive(control frame: HTTP2Frame) {
        switch frame.header.type {
        case .settings:
            if !isHandshakeComplete { completeHandshake() }
            for stream in streams.values { enqueue(stream) }
        case .windowUpdate:
            // Data is sent after the read, so that small updates add up to large frames.
            if let stream = streams[frame.header.streamID] { enqueue(stream) }
        case .goAway:
            receivedGoAway(frame.errorCode, frame.reason)
            let lastProcessedID = min(frame.firstNumber, lastStreamID)
            unopened.removeAll()
            for stream in streams.values.filter({ $0.id > lastProcessedID }) { close(stream, .refusedStream) }
        default:
            break
        }
    }

    private func completeHandshake() {
        isHandshakeComplete = true
        // Apply the local limits now, even if the peer never acknowledges them.
        _ = session.receive(FrameHeader.connectionFrame(.settings, flags: FrameHeader.ackFlag))
        handshakeCompleted()
    }

    /// Returns whether the headers advanced a stream.
    private func receive(_ block: HeaderBlock, isLast: Bool, on id: HTTP2StreamID) -> Bool {
        if isServer, id > lastStreamID {
            lastStreamID = id
            guard block.isRequest, !isLast || block.contentLength ?? 0 == 0 else {
                writeReset(id, .protocolError)
                receivedReset()
                return false
            }
            opened(id, block, isLast: isLast)
            return true
        }
        guard let stream = streams[id] else { return false }
        let isValid: Bool
        if stream.hasPeerHead {
            isValid = block.isTrailers && isLast
        } else {
            // Skip informational responses (RFC 9110 §15.2).
            if block.isResponse, block.isInformational, !isLast { return false }
            isValid = block.isResponse && !block.isInformational
            stream.hasPeerHead = true
            stream.expectedBytes = block.contentLength
        }
        guard isValid, !isLast || stream.expectedBytes ?? 0 == 0 else {
            reject(stream)
            return false
        }
        stream.remoteEnded = isLast
        received(block, isLast: isLast, on: stream)
        closeIfEnded(stream)
        return true
    }

    /// Returns whether the frame advanced a stream. An empty one does not, and flow control does not limit those.
    private func receive(data frame: HTTP2Frame) -> Bool {
        guard let stream = streams[frame.header.streamID] else { return false }
        let (data, isLast) = (frame.data, frame.header.has(FrameHeader.endStreamFlag))
        stream.expectedBytes? -= data.readableBytes
        if let expected = stream.expectedBytes, expected < 0 || isLast && expected > 0 {
            reject(stream)
            return false
        }
        stream.remoteEnded = isLast
        received(data, isLast: isLast, on: stream)
        closeIfEnded(stream)
        replenishWindow(to: stream)
        return data.readableBytes > 0 || isLast
    }

    /// Sends WINDOW_UPDATE for a stream once more than half of its window has been consumed.
    func replenishWindow(to stream: ConnectionStream) {
        guard !isTerminated, !stream.isClosed, !stream.remoteEnded else { return }
        session.replenishWindow(of: stream.id, if: wantsMore(of: stream))
    }

    // MARK: Stream errors

    /// Resets a stream on which the peer has violated the protocol.
    func reject(_ stream: ConnectionStream) {
        writeReset(stream.id, .protocolError)
        closeAfterViolation(stream, .protocolError)
    }

    private func closeAfterViolation(_ stream: ConnectionStream?, _ code: HTTP2ErrorCode) {
        if let stream {
            stream.hasProtocolError = true
            close(stream, code)
        }
        // This counts as a reset by the peer, because it wastes the same work (CVE-2025-8671).
        receivedReset()
    }
}
