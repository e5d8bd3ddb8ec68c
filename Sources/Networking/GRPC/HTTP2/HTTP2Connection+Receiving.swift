import NIOCore
import NIOHPACK

/// Handles incoming frames (RFC 9113 §4 and §6) and stream states (§5).
extension HTTP2Connection {
    /// Processes all complete frames and buffers the rest. A server pauses while the channel is unwritable, because a
    /// small frame can trigger a large response.
    func receive(_ read: ByteBuffer) {
        var bytes = read
        if var before = unread {
            // Drop the second reference to avoid a copy on write.
            unread = nil
            before.writeBuffer(&bytes)
            bytes = before
        }
        if !hasPreface {
            let start = bytes.readableBytesView.prefix(Self.preface.count)
            guard Self.preface.starts(with: start) else {
                return goAway(.protocolError, "invalid HTTP/2 connection preface")
            }
            hasPreface = start.count == Self.preface.count
            if hasPreface { bytes.moveReaderIndex(forwardBy: start.count) }
        }
        while hasPreface, !isOver, !isServer || context?.channel.isWritable != false, let head = FrameHead(bytes) {
            guard head.length <= Self.maxFrameBytes else {
                return goAway(.frameSizeError, "frame too large: \(head.length) bytes")
            }
            guard bytes.readableBytes >= FrameHead.bytes + head.length else { break }
            bytes.moveReaderIndex(forwardBy: FrameHead.bytes)
            guard let payload = bytes.readSlice(length: head.length) else { break }
            receive(head, payload)
            if isUnflushed { flush() }
        }
        // Copy the remainder so that it does not retain the whole read buffer.
        if !isOver, bytes.readableBytes > 0 { unread = ByteBuffer(bytes: bytes.readableBytesView) }
    }

    private func receive(_ head: FrameHead, _ payload: ByteBuffer) {
        if let block, head.kind != .continuation || head.stream != block.stream {
            return goAway(.protocolError, "expected a CONTINUATION frame")
        }
        guard hasBegun || head.kind == .settings && !head.has(FrameHead.ack) else {
            return goAway(.protocolError, "the first frame must be SETTINGS")
        }
        switch head.kind {
        case .data: receiveData(head, payload)
        case .headers: receiveHeaders(head, payload)
        case .continuation: receiveContinuation(head, payload)
        case .rstStream: receiveReset(head, payload)
        case .settings: receiveSettings(head, payload)
        case .ping: receivePing(head, payload)
        case .goAway: receiveGoAway(head, payload)
        case .windowUpdate: receiveWindowUpdate(head, payload)
        case .priority:
            guard head.stream != 0 else { return goAway(.protocolError, "PRIORITY on stream 0") }
            if head.length != 5 { breakOff(head.stream, .frameSizeError) }
            received(.priority)
        case .pushPromise: goAway(.protocolError, "unexpected PUSH_PROMISE")
        case nil: received(nil)
        }
    }

    /// Resets a stream after a protocol violation by the peer. This counts as a reset by the peer, because it wastes
    /// the same work (CVE-2025-8671).
    private func breakOff(_ id: UInt32, _ code: HTTP2Code) {
        if let stream = streams[id] { reset(stream, code) } else { writeReset(id, code) }
        received(nil)
        receivedReset()
    }

    /// Returns the payload without padding (§6.1), or nil if the padding is longer than the frame.
    private func withoutPadding(_ head: FrameHead, _ payload: ByteBuffer) -> ByteBuffer? {
        guard head.has(FrameHead.padded) else { return payload }
        var rest = payload
        guard let padding = rest.readInteger(as: UInt8.self) else { return nil }
        return rest.readSlice(length: rest.readableBytes - Int(padding))
    }

    // MARK: Data

    private func receiveData(_ head: FrameHead, _ payload: ByteBuffer) {
        guard head.stream != 0, let data = withoutPadding(head, payload) else {
            return goAway(.protocolError, "DATA on stream 0 or with invalid padding")
        }
        receiveWindow -= head.length
        guard receiveWindow >= 0 else { return goAway(.flowControlError, "connection flow-control window exceeded") }
        // Flow control does not limit empty frames, so count them as control frames.
        if data.readableBytes == 0, !head.has(FrameHead.endStream) { received(nil) }
        if let stream = streams[head.stream] {
            receive(data, isLast: head.has(FrameHead.endStream), of: head.length, on: stream)
        } else if head.stream > lastStreamID {
            return goAway(.protocolError, "DATA on an idle stream")
        } else if head.length < 64 {
            // The stream closed while this frame was in flight. Flow control already limits large frames.
            received(nil)
        }
        guard !isOver, receiveWindow < connectionWindow / 2 else { return }
        writeWindowUpdate(connectionWindow - receiveWindow, on: 0)
        receiveWindow = connectionWindow
    }

    private func receive(_ data: ByteBuffer, isLast: Bool, of length: Int, on stream: ConnectionStream) {
        guard !stream.remoteEnded else { return breakOff(stream.id, .streamClosed) }
        stream.receiveWindow -= length
        guard stream.receiveWindow >= 0 else { return breakOff(stream.id, .flowControlError) }
        if let left = stream.bodyLeft {
            let rest = left - data.readableBytes
            guard rest >= 0, rest == 0 || !isLast else { return breakOff(stream.id, .protocolError) }
            stream.bodyLeft = rest
        }
        stream.remoteEnded = isLast
        received(data, isLast: isLast, on: stream)
        closeWhenDone(stream)
        replenishWindow(to: stream)
    }

    /// Sends WINDOW_UPDATE for a stream once more than half of its window has been consumed.
    func replenishWindow(to stream: ConnectionStream) {
        guard !isOver, !stream.isClosed, !stream.remoteEnded, stream.receiveWindow < streamWindow / 2,
            wantsMore(of: stream)
        else { return }
        writeWindowUpdate(streamWindow - stream.receiveWindow, on: stream.id)
        stream.receiveWindow = streamWindow
    }

    func closeWhenDone(_ stream: ConnectionStream) {
        if stream.localEnded, stream.remoteEnded { close(stream, nil) }
    }

    // MARK: Headers

    private func receiveHeaders(_ head: FrameHead, _ payload: ByteBuffer) {
        guard head.stream != 0, var bytes = withoutPadding(head, payload),
            !head.has(FrameHead.priority) || bytes.readSlice(length: 5) != nil
        else { return goAway(.protocolError, "HEADERS on stream 0 or truncated") }
        let isLast = head.has(FrameHead.endStream)
        guard head.has(FrameHead.endHeaders) else {
            return block = (head.stream, isLast, ByteBuffer(bytes: bytes.readableBytesView), 0)
        }
        receive(&bytes, isLast: isLast, on: head.stream)
    }

    private func receiveContinuation(_ head: FrameHead, _ payload: ByteBuffer) {
        guard var block else { return goAway(.protocolError, "CONTINUATION without HEADERS") }
        self.block = nil
        block.frames += 1
        // The header list limit counts decoded size plus overhead, so it also serves as a limit on the encoded block.
        guard block.frames <= Self.maxContinuations,
            block.bytes.readableBytes + payload.readableBytes <= decoder.maxHeaderListSize
        else { return goAway(.enhanceYourCalm, "too many CONTINUATION frames") }
        block.bytes.writeImmutableBuffer(payload)
        guard head.has(FrameHead.endHeaders) else { return self.block = block }
        receive(&block.bytes, isLast: block.isLast, on: block.stream)
    }

    /// Handles a complete header block. Blocks for closed streams are decoded too, because they update the HPACK
    /// dynamic table.
    private func receive(_ bytes: inout ByteBuffer, isLast: Bool, on id: UInt32) {
        guard let block = read(&bytes) else { return }
        let fields = block.fields
        if let stream = streams[id] {
            // A second header block in a request must be trailers that end the stream (§8.1).
            let isInOrder = !isServer || isLast && !fields.contains { $0.name.utf8.first == UInt8(ascii: ":") }
            guard !stream.remoteEnded else { return breakOff(id, .streamClosed) }
            guard isInOrder, !isLast || (stream.bodyLeft ?? 0) == 0 else { return breakOff(id, .protocolError) }
            stream.remoteEnded = isLast
            received(fields, isLast: isLast, on: stream)
            closeWhenDone(stream)
        } else if id <= lastStreamID {
            // The stream closed while this block was in flight.
            received(nil)
        } else if isServer, id % 2 == 1 {
            lastStreamID = id
            opened(id, block, isLast: isLast)
        } else {
            goAway(.protocolError, "invalid ID for a new stream")
        }
    }

    /// Decodes a header block. On failure, sends GOAWAY and returns nil.
    private func read(_ bytes: inout ByteBuffer) -> ReceivedHeaders? {
        if let last, last.isSame(as: bytes) { return last }
        let octets = bytes
        do {
            let block = ReceivedHeaders(try decoder.decodeHeaders(from: &bytes), from: octets)
            last = block
            return block
        } catch is NIOHPACKErrors.MaxHeaderListSizeViolation {
            goAway(.enhanceYourCalm, "more than \(decoder.maxHeaderListSize) bytes of headers")
        } catch {
            goAway(.compressionError, "invalid HPACK header block")
        }
        return nil
    }

    // MARK: Control frames

    private func receiveReset(_ head: FrameHead, _ payload: ByteBuffer) {
        guard head.length == 4, let code = payload.getInteger(at: payload.readerIndex, as: UInt32.self) else {
            return goAway(.frameSizeError, "RST_STREAM of \(head.length) bytes")
        }
        guard head.stream != 0, head.stream <= lastStreamID else {
            return goAway(.protocolError, "RST_STREAM on an idle stream")
        }
        if let stream = streams[head.stream] { close(stream, HTTP2Code(number: code)) }
        receivedReset()
    }

    private func receiveSettings(_ head: FrameHead, _ payload: ByteBuffer) {
        guard head.stream == 0 else { return goAway(.protocolError, "SETTINGS on a stream other than 0") }
        let isAck = head.has(FrameHead.ack)
        guard isAck ? head.length == 0 : head.length % 6 == 0 else {
            return goAway(.frameSizeError, "SETTINGS of \(head.length) bytes")
        }
        var rest = payload
        let window = initialWindow
        while let (number, value) = rest.readMultipleIntegers(as: (UInt16, UInt32).self) {
            guard take(SettingName(rawValue: number), Int(value)) else { return }
        }
        // Apply only the final value, because this visits every stream.
        if initialWindow != window { widenAll(by: initialWindow - window) }
        guard !isOver else { return }
        if !isAck { writeHead(.settings, flags: FrameHead.ack, length: 0) }
        if !hasBegun {
            hasBegun = true
            begun()
        }
        received(.settings)
    }

    /// Applies one setting. Returns false if that caused a connection error.
    private func take(_ name: SettingName?, _ value: Int) -> Bool {
        switch name {
        case .headerTableSize: needsTableSizeUpdate = needsTableSizeUpdate || value < HPACKDecoder.maxDynamicTableSize
        case .enablePush where value > 1, .maxFrameSize where value < Self.maxFrameBytes || value > 0xff_ffff:
            goAway(.protocolError, "invalid setting value \(value)")
        case .maxConcurrentStreams:
            maxStreams = value
            openMore()
        case .initialWindowSize:
            guard value <= Self.maxWindow else {
                goAway(.flowControlError, "invalid initial window size \(value)")
                return false
            }
            initialWindow = value
        default: break
        }
        return !isOver
    }

    private func receivePing(_ head: FrameHead, _ payload: ByteBuffer) {
        guard head.stream == 0 else { return goAway(.protocolError, "PING on a stream other than 0") }
        guard head.length == 8, let content = payload.getInteger(at: payload.readerIndex, as: UInt64.self) else {
            return goAway(.frameSizeError, "PING of \(head.length) bytes")
        }
        if !head.has(FrameHead.ack) { writePing(content, isAck: true) }
        received(.ping)
    }

    private func receiveGoAway(_ head: FrameHead, _ payload: ByteBuffer) {
        var rest = payload
        guard head.stream == 0, let (last, code) = rest.readMultipleIntegers(as: (UInt32, UInt32).self) else {
            return goAway(.protocolError, "GOAWAY on a stream other than 0 or truncated")
        }
        received(.goAway)
        receivedGoAway(HTTP2Code(number: code), String(buffer: rest))
        // The server will not process streams above the last stream ID.
        guard !isServer else { return }
        for stream in Array(streams.values) where stream.id > last & 0x7fff_ffff { close(stream, .refusedStream) }
    }

    private func receiveWindowUpdate(_ head: FrameHead, _ payload: ByteBuffer) {
        guard head.length == 4, let more = payload.getInteger(at: payload.readerIndex, as: UInt32.self) else {
            return goAway(.frameSizeError, "WINDOW_UPDATE of \(head.length) bytes")
        }
        let bytes = Int(more & 0x7fff_ffff)
        if head.stream == 0 {
            guard bytes > 0 else { return goAway(.protocolError, "WINDOW_UPDATE with an increment of 0") }
            sendWindow += bytes
            guard sendWindow <= Self.maxWindow else { return goAway(.flowControlError, "flow-control window overflow") }
        } else if let stream = streams[head.stream] {
            if bytes > 0 { widen(stream, by: bytes) } else { breakOff(stream.id, .protocolError) }
        } else if head.stream > lastStreamID {
            return goAway(.protocolError, "WINDOW_UPDATE on an idle stream")
        }
        sendRoundRobin()
        received(.windowUpdate)
    }

    private func widenAll(by bytes: Int) {
        guard !streams.values.contains(where: { $0.sendWindow + bytes > Self.maxWindow }) else {
            return goAway(.flowControlError, "flow-control window overflow")
        }
        for stream in streams.values {
            stream.sendWindow += bytes
            queue(stream)
        }
        sendRoundRobin()
    }

    private func widen(_ stream: ConnectionStream, by bytes: Int) {
        stream.sendWindow += bytes
        guard stream.sendWindow <= Self.maxWindow else { return breakOff(stream.id, .flowControlError) }
        queue(stream)
    }
}
