import Basics
import NIOCore
import NIOHPACK

extension HTTP2Session {
    /// The result of processing one frame.
    enum Progress {
        case needsInput
        /// The frame did not complete a request.
        case frame
        case request(BufferedRequest)
    }

    /// Adds bytes from the client.
    func append(_ bytes: ByteBuffer) {
        guard input.readableBytes > 0 else { return input = bytes }
        if input.readerIndex > 0 { input.discardReadBytes() }
        input.writeImmutableBuffer(bytes)
    }

    /// Processes the next frame. After an error, the connection must be closed.
    func advance() throws(HTTP2Error) -> Progress {
        if phase == .preface {
            guard let start = input.readSlice(length: Self.preface.readableBytes) else { return .needsInput }
            guard start == Self.preface else { throw HTTP2Error(.protocolError, "invalid connection preface") }
            phase = .settings
        }
        guard let frame = try HTTP2Frame.read(from: &input) else {
            if input.readableBytes == 0 { input = ByteBuffer() }
            return .needsInput
        }
        try checkOrder(of: frame)
        switch frame.kind {
        case .headers: return try receiveHeaders(frame)
        case .continuation: return try receiveContinuation(frame)
        case .data: return try receiveData(frame)
        case .settings: try receiveSettings(frame)
        case .windowUpdate: try receiveWindowUpdate(frame)
        case .ping: try receivePing(frame)
        case .resetStream:
            try frame.requireSize(4)
            remove(frame.streamID)
        case .priority: try frame.requireSize(5)
        case .goAway: goAway(.noError)
        case .pushPromise: throw HTTP2Error(.protocolError, "a client must not send PUSH_PROMISE")
        case nil: break
        }
        return .frame
    }

    /// Checks that the frame may appear on its stream at this point.
    private func checkOrder(of frame: HTTP2Frame) throws(HTTP2Error) {
        guard phase == .frames || frame.kind == .settings else {
            throw HTTP2Error(.protocolError, "the first frame must be SETTINGS")
        }
        let id = frame.streamID
        guard partialHeaders?.streamID == (frame.kind == .continuation ? id : nil) else {
            throw HTTP2Error(.protocolError, "a header block must continue in consecutive CONTINUATION frames")
        }
        let hasBeenOpened = id % 2 == 1 && id <= lastStreamID
        let isValid =
            switch frame.kind {
            case .headers: id % 2 == 1
            case .data, .resetStream: hasBeenOpened
            case .windowUpdate: id == 0 || hasBeenOpened
            case .settings, .ping, .goAway: id == 0
            case .priority: id != 0
            case .continuation, .pushPromise, nil: true
            }
        guard isValid else { throw HTTP2Error(.protocolError, "the frame type is not allowed on stream \(id)") }
    }

    // MARK: Requests

    private func receiveHeaders(_ frame: HTTP2Frame) throws(HTTP2Error) -> Progress {
        var frame = frame
        try frame.trimPayload()
        let headers = PartialHeaders(
            streamID: frame.streamID, endsStream: frame.flags.contains(.endStream), block: frame.payload)
        if frame.flags.contains(.endHeaders) { return try receive(headers) }
        partialHeaders = headers
        return .frame
    }

    private func receiveContinuation(_ frame: HTTP2Frame) throws(HTTP2Error) -> Progress {
        guard var headers = partialHeaders.take() else { return .frame }
        guard headers.block.readableBytes + frame.payload.readableBytes <= limits.headerBytes else {
            throw HTTP2Error(.enhanceYourCalm, "the headers exceed \(limits.headerBytes) bytes")
        }
        headers.block.writeImmutableBuffer(frame.payload)
        if frame.flags.contains(.endHeaders) { return try receive(headers) }
        partialHeaders = headers
        return .frame
    }

    /// Handles a complete header block. Every block is decoded, because it may change the decoder's table.
    private func receive(_ complete: PartialHeaders) throws(HTTP2Error) -> Progress {
        var block = complete.block
        guard let headers = try? decoder.decodeHeaders(from: &block) else {
            throw HTTP2Error(.compression, "the headers are not valid HPACK, or exceed \(limits.headerBytes) bytes")
        }
        let id = complete.streamID
        guard id > lastStreamID else {
            // These are trailers, which are ignored but must end the request.
            if complete.endsStream { return receive(ByteBuffer(), on: id, endsStream: true) }
            reset(id, .protocolError)
            return .frame
        }
        lastStreamID = id
        guard !isGoingAway else { return refuse(id, .refusedStream, nil) }
        guard streams.count < limits.streams else { return refuse(id, .refusedStream, .streamOverLimit) }
        guard let request = BufferedRequest(streamID: id, headers: headers) else {
            return refuse(id, .protocolError, .malformedStream)
        }
        if complete.endsStream { return yield(request, on: Stream(isReceiving: false)) }
        return hold(request, on: Stream(isReceiving: true))
    }

    private func receiveData(_ frame: HTTP2Frame) throws(HTTP2Error) -> Progress {
        receivedBytes += frame.payload.readableBytes
        if receivedBytes >= Self.receiveWindow / 2 {
            writeWindowUpdate(receivedBytes)
            receivedBytes = 0
        }
        var frame = frame
        try frame.trimPayload()
        return receive(frame.payload, on: frame.streamID, endsStream: frame.flags.contains(.endStream))
    }

    /// Adds to a request's body. Data for a closed stream may have been sent before the reset, and is ignored.
    private func receive(_ data: ByteBuffer, on id: UInt32, endsStream: Bool) -> Progress {
        guard streams[id]?.isReceiving == true else {
            reset(id, .streamClosed)
            return .frame
        }
        guard var stream = streams.removeValue(forKey: id) else { return .frame }
        stream.isReceiving = !endsStream
        guard var request = stream.request.take() else {
            // The body was too large. Its error response has been sent, unless it is blocked.
            if stream.isReceiving || stream.blocked != nil { streams[id] = stream }
            return .frame
        }
        incompleteBytes -= request.size
        budget.release(request.size)
        if endsStream, request.body.readableBytes == 0 {
            request.body = data
        } else {
            request.body.writeImmutableBuffer(data)
        }
        let isComplete = endsStream || request.body.readableBytes > limits.bodyBytes
        return isComplete ? yield(request, on: stream) : hold(request, on: stream)
    }

    /// Stores a request until the rest of its body arrives.
    private func hold(_ request: BufferedRequest, on stream: Stream) -> Progress {
        guard incompleteBytes + request.size <= limits.incompleteBytes, budget.reserve(request.size) else {
            return refuse(request.streamID, .refusedStream, .streamOverLimit)
        }
        incompleteBytes += request.size
        var stream = stream
        stream.request = request
        streams[request.streamID] = stream
        return .frame
    }

    private func yield(_ request: BufferedRequest, on stream: Stream) -> Progress {
        if !stream.isReceiving, let length = request.contentLength, length != request.body.readableBytes {
            return refuse(request.streamID, .protocolError, .malformedStream)
        }
        streams[request.streamID] = stream
        return .request(request)
    }

    /// Resets a stream that is not in `streams`.
    private func refuse(_ id: UInt32, _ code: HTTP2Error.Code, _ event: DoHCounters.Event?) -> Progress {
        if let event { counters.count(event) }
        writeReset(id, code)
        return .frame
    }

    // MARK: Control frames

    private func receiveSettings(_ frame: HTTP2Frame) throws(HTTP2Error) {
        if frame.flags.contains(.acknowledgement) { return try frame.requireSize(0) }
        var payload = frame.payload
        while let (parameter, value) = payload.readMultipleIntegers(as: (UInt16, UInt32).self) {
            switch HTTP2Frame.Setting(rawValue: parameter) {
            case .headerTableSize: mustSetTableSize = true
            case .initialWindowSize:
                guard value <= HTTP2Frame.maxNumber else { throw HTTP2Error(.flowControl, "the window is too large") }
                initialStreamWindow = Int(value)
            case .enablePush where value > 1,
                .maxFrameSize where !(HTTP2Frame.maxPayloadSize..<1 << 24).contains(Int(value)):
                throw HTTP2Error(.protocolError, "\(value) is not a valid value of setting \(parameter)")
            default: break
            }
        }
        guard payload.readableBytes == 0 else { throw HTTP2Error(.frameSize, "SETTINGS has an incomplete entry") }
        phase = .frames
        output.writeFrameHeader(.settings, .acknowledgement, length: 0)
        sendBlockedResponses()
    }

    private func receiveWindowUpdate(_ frame: HTTP2Frame) throws(HTTP2Error) {
        try frame.requireSize(4)
        let increment = Int((frame.payload.peekInteger(as: UInt32.self) ?? 0) & HTTP2Frame.maxNumber)
        guard increment > 0 else { throw HTTP2Error(.protocolError, "WINDOW_UPDATE has an increment of 0") }
        if frame.streamID == 0 {
            sendWindow += increment
            guard sendWindow <= HTTP2Frame.maxNumber else { throw HTTP2Error(.flowControl, "the window is too large") }
        } else if let offset = streams[frame.streamID]?.windowOffset {
            guard initialStreamWindow + offset + increment <= HTTP2Frame.maxNumber else {
                return reset(frame.streamID, .flowControl)
            }
            streams[frame.streamID]?.windowOffset += increment
        }
        sendBlockedResponses()
    }

    private func receivePing(_ frame: HTTP2Frame) throws(HTTP2Error) {
        try frame.requireSize(8)
        guard !frame.flags.contains(.acknowledgement) else { return }
        output.writeFrameHeader(.ping, .acknowledgement, length: 8)
        output.writeImmutableBuffer(frame.payload)
    }
}
