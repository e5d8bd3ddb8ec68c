import DequeModule
import NIOCore

/// Sends frames as far as the peer's windows, its stream limit and the socket allow, and queues the rest.
extension HTTP2Connection {
    /// Registers a stream that the client has opened with `head`.
    func add(_ stream: ConnectionStream, head: HeaderBlock, isLast: Bool) {
        stream.hasPeerHead = true
        stream.expectedBytes = head.contentLength
        stream.remoteEnded = isLast
        streams[stream.id] = stream
    }

    /// Starts a request with a body, as soon as the server's stream limit allows.
    func open(_ stream: ConnectionStream, _ fields: HeaderFields) {
        streams[stream.id] = stream
        unopened.append((stream, fields))
        openStreams()
    }

    private func openStreams() {
        while !unopened.isEmpty, streams.count - unopened.count < session.peerMaxStreams {
            let (stream, fields) = unopened.removeFirst()
            lastStreamID = stream.id
            if session.open(stream.id, fields) { enqueue(stream) } else { close(stream, .internalError) }
        }
    }

    /// Sends the head of a response, or trailers if `status` is nil.
    func sendHeaders(status: Int?, _ fields: HeaderFields, isLast: Bool, on stream: ConnectionStream) {
        guard !stream.isClosed, !isTerminated else { return }
        guard !stream.hasBlockedData else { return stream.blockedTrailers = fields }
        let status: String? = status == 200 ? "200" : status.map { String($0) }
        guard session.sendHeaders(status: status, fields, isLast: isLast, on: stream.id) else {
            return reset(stream, .internalError)
        }
        if isLast { wrote(0, isLast: true, on: stream) }
    }

    /// - Parameter onWritten: Called with true when the data has been written to the socket, or false if it never will
    ///   be.
    func sendData(
        _ data: ByteBuffer, isLast: Bool = false, on stream: ConnectionStream, onWritten: ((Bool) -> Void)? = nil
    ) {
        guard !stream.isClosed, !isTerminated else { return onWritten?(false) ?? () }
        guard data.readableBytes > 0 || isLast else { return onWritten?(true) ?? () }
        let write = ConnectionStream.Write(data: data, isLast: isLast, onWritten: onWritten)
        if !stream.hasBlockedData, sendQueue.isEmpty, isWritable, max(1, data.readableBytes) <= frameBytes(for: stream)
        {
            return sendFrame(write, on: stream)
        }
        stream.block(write)
        enqueue(stream)
        sendBlockedData()
    }

    /// Gives a stream a turn at sending its blocked data. Must be called whenever its window may have opened.
    func enqueue(_ stream: ConnectionStream) {
        guard stream.hasBlockedData, !stream.isQueued else { return }
        stream.isQueued = true
        sendQueue.append(stream)
    }

    /// Sends as much as flow control allows. The streams take turns, one frame at a time.
    func sendBlockedData() {
        guard !isTerminated else { return }
        openStreams()
        while !sendQueue.isEmpty, isWritable, session.connectionSendWindow > 0 {
            let stream = sendQueue.removeFirst()
            stream.isQueued = false
            let maxBytes = frameBytes(for: stream)
            guard maxBytes > 0 else { continue }
            sendFrame(stream.takeBlocked(maxBytes: maxBytes), on: stream)
            if stream.hasBlockedData {
                enqueue(stream)
            } else if let trailers = stream.blockedTrailers.take() {
                sendHeaders(status: nil, trailers, isLast: true, on: stream)
            }
        }
    }

    private func frameBytes(for stream: ConnectionStream) -> Int {
        min(FrameHeader.maxLength, session.sendWindow(of: stream.id))
    }

    private func sendFrame(_ write: ConnectionStream.Write, on stream: ConnectionStream) {
        guard session.sendData(write.data, isLast: write.isLast, on: stream.id) else {
            reset(stream, .internalError)
            return write.onWritten?(false) ?? ()
        }
        if let onWritten = write.onWritten { outputCallbacks.append(onWritten) }
        wrote(write.data.readableBytes, isLast: write.isLast, on: stream)
    }

    private func wrote(_ bytes: Int, isLast: Bool, on stream: ConnectionStream) {
        stream.localEnded = isLast
        sent(bytes, isLast: isLast, on: stream)
        closeIfEnded(stream)
        writeOutputIfFull()
    }

    func writePing() { if !isTerminated { session.sendPing() } }

    func writeReset(_ id: HTTP2StreamID, _ code: HTTP2ErrorCode) {
        guard !isTerminated else { return }
        session.sendReset(code, on: id)
        wroteReset(id, code)
    }

    func wroteReset(_ id: HTTP2StreamID, _ code: HTTP2ErrorCode) {
        lastResetID = max(lastResetID, id)
        sentReset(code)
    }

    // MARK: Closing streams

    /// Resets a stream and drops its pending writes.
    func reset(_ stream: ConnectionStream, _ code: HTTP2ErrorCode) {
        if !stream.isClosed, stream.id <= lastStreamID { writeReset(stream.id, code) }
        close(stream, code)
    }

    func closeIfEnded(_ stream: ConnectionStream) { if stream.localEnded, stream.remoteEnded { close(stream, nil) } }

    /// Removes a stream that has closed in the session, or was never opened there.
    func close(_ stream: ConnectionStream, _ code: HTTP2ErrorCode?) {
        guard !stream.isClosed else { return }
        stream.isClosed = true
        streams[stream.id] = nil
        if stream.isQueued, let index = sendQueue.firstIndex(where: { $0 === stream }) { sendQueue.remove(at: index) }
        if stream.id > lastStreamID, let index = unopened.firstIndex(where: { $0.stream === stream }) {
            unopened.remove(at: index)
        }
        stream.dropBlockedWrites()
        closed(stream, code)
    }
}
