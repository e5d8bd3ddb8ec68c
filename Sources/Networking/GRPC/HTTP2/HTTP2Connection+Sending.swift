import NIOCore

/// Sends frames subject to the peer's flow-control windows (RFC 9113 §5.2).
extension HTTP2Connection {
    /// Registers a stream and initializes its windows.
    func add(_ stream: ConnectionStream) {
        stream.sendWindow = initialWindow
        stream.receiveWindow = streamWindow
        streams[stream.id] = stream
    }

    /// Opens a client stream, or queues it if the server's concurrent stream limit is reached.
    func open(_ stream: ConnectionStream, _ fields: HeaderBlock) {
        add(stream)
        lastStreamID = stream.id
        stream.isOpen = unopened.isEmpty && streams.count <= maxStreams
        if !stream.isOpen { unopened.append(stream) }
        sendFields(fields, on: stream)
    }

    func openMore() {
        while let stream = unopened.first, streams.count - unopened.count < maxStreams {
            unopened.removeFirst()
            stream.isOpen = true
            advance(stream)
            queue(stream)
        }
    }

    func sendFields(_ fields: HeaderBlock, isLast: Bool = false, on stream: ConnectionStream) {
        guard !stream.isClosed else { return }
        if stream.pieces.isEmpty, stream.isOpen {
            write(fields, isLast: isLast, on: stream)
        } else {
            stream.wait(.init(fields: fields, isLast: isLast))
        }
    }

    /// - Parameter onWritten: Called with true when the data has been written to the socket, or false if it never will
    ///   be.
    func sendData(
        _ data: ByteBuffer, isLast: Bool = false, on stream: ConnectionStream, onWritten: ((Bool) -> Void)? = nil
    ) {
        guard !stream.isClosed, !isOver else { return onWritten?(false) ?? () }
        if isFree(stream, for: data.readableBytes) {
            if let onWritten { taken.append(onWritten) }
            return write(data, isLast: isLast, on: stream)
        }
        stream.wait(.init(data: data, isLast: isLast, onWritten: onWritten))
        queue(stream)
        sendRoundRobin()
    }

    /// Writes a one-byte and a four-byte prefix and the data as one frame. Returns false without writing if the frame
    /// would have to be queued.
    func trySendImmediately(_ octet: UInt8, _ number: UInt32, _ data: ByteBuffer, on stream: ConnectionStream) -> Bool {
        let count = 5 + data.readableBytes
        guard !stream.isClosed, !isOver, isFree(stream, for: count) else { return false }
        writeHead(.data, on: stream.id, length: count)
        output.writeInteger(octet)
        output.writeInteger(number)
        output.writeImmutableBuffer(data)
        wroteData(count, isLast: false, on: stream)
        return true
    }

    /// Whether `count` bytes can be sent immediately in one frame.
    private func isFree(_ stream: ConnectionStream, for count: Int) -> Bool {
        guard stream.pieces.isEmpty, stream.isOpen else { return false }
        return count == 0
            || turns.isEmpty && count <= min(Self.maxFrameBytes, stream.sendWindow, sendWindow)
                && context?.channel.isWritable == true
    }

    /// Resets a stream and drops its pending writes.
    func reset(_ stream: ConnectionStream, _ code: HTTP2Code) {
        guard !stream.isClosed else { return }
        // The peer does not know about a stream that is still queued.
        if stream.isOpen { writeReset(stream.id, code) }
        close(stream, code)
    }

    func writeReset(_ id: UInt32, _ code: HTTP2Code) {
        writeHead(.rstStream, on: id, length: 4)
        output.writeInteger(code.number)
        sentReset(code)
    }

    func close(_ stream: ConnectionStream, _ code: HTTP2Code?) {
        guard !stream.isClosed else { return }
        streams[stream.id] = nil
        leave(stream)
        if !stream.isOpen { unopened.removeAll { $0 === stream } }
        closed(stream, code)
        if !unopened.isEmpty { openMore() }
    }

    // MARK: Round-robin scheduling

    /// Adds a stream to the send queue if it has pending writes and an open window.
    func queue(_ stream: ConnectionStream) {
        guard !stream.isQueued, stream.isOpen, stream.sendWindow > 0, !stream.pieces.isEmpty else { return }
        stream.isQueued = true
        // Prune closed streams, which would otherwise accumulate while the connection window is exhausted.
        if turns.count > 2 * streams.count + 16 { turns.removeAll { $0.isClosed } }
        turns.append(stream)
    }

    /// Sends as much as flow control allows, one frame per stream in rotation.
    func sendRoundRobin() {
        while sendWindow > 0, context?.channel.isWritable == true, let stream = turns.popFirst() {
            stream.isQueued = false
            advance(stream)
            queue(stream)
        }
    }

    /// Sends at most one DATA frame, along with adjacent pending writes that need no window.
    private func advance(_ stream: ConnectionStream) {
        var hasSentData = false
        while let piece = stream.pieces.first, !isOver {
            let length = piece.data.readableBytes
            if length > 0 {
                let count = min(length, Self.maxFrameBytes, stream.sendWindow, sendWindow)
                guard !hasSentData, count > 0 else { return }
                hasSentData = true
                if count < length, let part = stream.pieces[0].data.readSlice(length: count) {
                    write(part, isLast: false, on: stream)
                    return
                }
            }
            stream.pieces.removeFirst()
            if let onWritten = piece.onWritten { taken.append(onWritten) }
            if let fields = piece.fields {
                write(fields, isLast: piece.isLast, on: stream)
            } else {
                write(piece.data, isLast: piece.isLast, on: stream)
            }
        }
    }

    // MARK: Frames

    private func write(_ data: ByteBuffer, isLast: Bool, on stream: ConnectionStream) {
        let count = data.readableBytes
        writeHead(.data, flags: isLast ? FrameHead.endStream : 0, on: stream.id, length: count)
        output.writeImmutableBuffer(data)
        wroteData(count, isLast: isLast, on: stream)
    }

    private func wroteData(_ count: Int, isLast: Bool, on stream: ConnectionStream) {
        stream.sendWindow -= count
        sendWindow -= count
        wrote(count, isLast: isLast, on: stream)
    }

    private func write(_ fields: HeaderBlock, isLast: Bool, on stream: ConnectionStream) {
        var bytes = fields.bytes[...]
        if needsTableSizeUpdate {
            // Start the block with a dynamic table size update to 0 (RFC 7541 §4.2, §6.3).
            bytes = [0x20] + bytes
            needsTableSizeUpdate = false
        }
        var kind = FrameKind.headers
        var flags = isLast ? FrameHead.endStream : 0
        repeat {
            let part = bytes.prefix(Self.maxFrameBytes)
            bytes = bytes.dropFirst(part.count)
            if bytes.isEmpty { flags |= FrameHead.endHeaders }
            writeHead(kind, flags: flags, on: stream.id, length: part.count)
            output.writeBytes(part)
            (kind, flags) = (.continuation, 0)
        } while !bytes.isEmpty
        wrote(0, isLast: isLast, on: stream)
    }

    private func wrote(_ count: Int, isLast: Bool, on stream: ConnectionStream) {
        stream.localEnded = isLast
        if count > 0 || isLast { sent(count, isLast: isLast, on: stream) }
        closeWhenDone(stream)
    }
}
