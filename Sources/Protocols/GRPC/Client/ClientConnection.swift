import NIOCore

/// The channel handler for one client connection and its calls. Confined to the connection's event loop.
final class ClientConnection: HTTP2Connection {
    /// A call in flight.
    private final class Call: ConnectionStream {
        let stream: GRPCClientStream
        var reader: MessageReader
        var sendingFinished = false
        var deadline: Scheduled<Void>?

        init(id: HTTP2StreamID, stream: GRPCClientStream, reader: MessageReader) {
            self.stream = stream
            self.reader = reader
            super.init(id: id)
        }
    }

    private let configuration: GRPCClientConfiguration
    private let handshake: EventLoopPromise<Void>
    /// The HTTP/2 stream ID of each open `GRPCClientStream`.
    private var ids: [ObjectIdentifier: HTTP2StreamID] = [:]
    private var nextID = 1
    /// The status that new calls fail with, once the connection stops accepting them.
    private var rejectionStatus: GRPCStatus?
    private var isShutDown = false
    private var timer: Scheduled<Void>?
    private var pingSent: NIODeadline?
    private var idleFrames = IdleFrameLimit()

    /// - Parameter handshake: Succeeds when the server's first HTTP/2 frame arrives. Fails with a `GRPCStatus` if the
    ///   connection closes first.
    init(_ configuration: GRPCClientConfiguration, handshake: EventLoopPromise<Void>) {
        self.configuration = configuration
        self.handshake = handshake
        super.init(
            HTTP2Session.Limits(
                streamWindow: configuration.streamWindow, connectionWindow: 16_777_216, maxHeaderBytes: 65_536))
    }

    var isUsable: Bool { rejectionStatus == nil && context != nil }

    // MARK: Lifecycle

    override func started(_ context: ChannelHandlerContext) { scheduleTimer(context) }

    override func handshakeCompleted() { handshake.succeed() }

    override func disconnected() {
        shutDown(GRPCStatus(.unavailable, isHandshakeComplete ? "connection closed by the server" : earlyCloseMessage))
    }

    override func handlerRemoved(context: ChannelHandlerContext) {
        shutDown(GRPCStatus(.unavailable, "connection closed"))
        self.context = nil
    }

    override func transportFailed(_ error: any Error) {
        let reason =
            isHandshakeComplete
            ? "connection failed: \(error)" : ClientStatus.isReset(error) ? earlyCloseMessage : "\(error)"
        fail(GRPCStatus(.unavailable, reason))
    }

    override func failed(_ code: HTTP2ErrorCode, _ reason: String) {
        let text = isHandshakeComplete ? "HTTP/2 protocol error: \(reason)" : "the server does not support HTTP/2"
        fail(GRPCStatus(.unavailable, text))
    }

    /// The error message for a close before the handshake, which is how a TLS server typically rejects plaintext.
    private var earlyCloseMessage: String {
        "closed by the server before the HTTP/2 handshake"
            + (configuration.scheme == "https" ? "" : "; does it require TLS?")
    }

    override func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        if mode == .all { shutDown(GRPCStatus(.unavailable, "connection closed")) }
        context.close(mode: mode, promise: promise)
    }

    /// Fails all calls and closes the connection.
    func fail(_ status: GRPCStatus) {
        shutDown(status)
        context?.close(promise: nil)
    }

    /// Ends all calls. Calls `onClose` the first time, if the handshake had completed.
    private func shutDown(_ status: GRPCStatus) {
        timer?.cancel()
        timer = nil
        let isFirst = !isShutDown
        isShutDown = true
        let reason = rejectionStatus ?? status
        rejectionStatus = reason
        if !isHandshakeComplete { handshake.fail(reason) }
        ids = [:]
        for case let call as Call in takeStreams() {
            call.deadline?.cancel()
            call.stream.ended(reason)
        }
        if isFirst, isHandshakeComplete { configuration.onClose?(reason) }
    }

    // MARK: Keepalive

    private func scheduleTimer(_ context: ChannelHandlerContext) {
        guard let interval = configuration.keepaliveInterval, !isShutDown else { return }
        let now = context.eventLoop.now
        let wait =
            pingSent.map { $0 + TimeAmount(configuration.keepaliveDeadline) - now }
            ?? (lastRead + TimeAmount(interval) - now)
        // The interval may already have elapsed on a connection without calls. Check again after a full interval.
        let next = now + (wait > .zero ? wait : TimeAmount(interval))
        timer = context.eventLoop.assumeIsolated().scheduleTask(deadline: next) { self.timerFired(context) }
    }

    private func timerFired(_ context: ChannelHandlerContext) {
        guard let interval = configuration.keepaliveInterval, !isShutDown else { return }
        let now = context.eventLoop.now
        if let pingSent {
            if now >= pingSent + TimeAmount(configuration.keepaliveDeadline) {
                return fail(
                    GRPCStatus(.unavailable, "keepalive: no response within \(configuration.keepaliveDeadline)"))
            }
        } else if now >= lastRead + TimeAmount(interval), !streams.isEmpty || configuration.keepaliveWithoutCalls {
            pingSent = now
            writePing()
            flush()
        }
        scheduleTimer(context)
    }

    // MARK: Sending

    func begin(_ stream: GRPCClientStream, _ head: ClientCallHead, first: ByteBuffer?, isLast: Bool) {
        guard let context else { return stream.ended(rejectionStatus ?? GRPCStatus(.unavailable, "connection closed")) }
        if let rejectionStatus { return stream.ended(rejectionStatus) }
        guard !ids.keys.contains(ObjectIdentifier(stream)), !stream.hasEnded else { return }
        guard streams.count < configuration.maxCalls else {
            return stream.ended(
                GRPCStatus(.resourceExhausted, "\(streams.count) calls are already in flight on this connection"))
        }
        let id = HTTP2StreamID(nextID)
        // Stream IDs run out after 2^30 calls.
        nextID += 2
        if nextID > Int(HTTP2StreamID.max) {
            rejectionStatus = GRPCStatus(.unavailable, "connection has run out of stream IDs")
        }
        let call = Call(
            id: id, stream: stream, reader: MessageReader(maxBytes: configuration.maxMessageBytes, encoding: nil))
        if let timeout = head.timeout {
            call.deadline = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(timeout)) {
                self.end(stream, .deadlinePassed)
            }
        }
        ids[ObjectIdentifier(stream)] = id
        open(call, head.fields)
        if let first { send(first, isLast: isLast, on: call) }
        flushSoon()
    }

    private func call(of stream: GRPCClientStream) -> Call? {
        ids[ObjectIdentifier(stream)].flatMap { streams[$0] as? Call }
    }

    func send(_ message: ByteBuffer, on stream: GRPCClientStream) {
        guard let call = call(of: stream), !call.sendingFinished else { return }
        send(message, isLast: false, on: call)
        flushSoon()
    }

    private func send(_ message: ByteBuffer, isLast: Bool, on call: Call) {
        guard let context else { return }
        let (first, rest) = MessageFraming.frames(of: message, allocator: context.channel.allocator)
        call.sendingFinished = isLast
        sendData(first, isLast: isLast && rest == nil, on: call)
        if let rest { sendData(rest, isLast: isLast, on: call) }
    }

    func finishSending(on stream: GRPCClientStream) {
        guard let call = call(of: stream), !call.sendingFinished else { return }
        call.sendingFinished = true
        sendData(ByteBuffer(), isLast: true, on: call)
        flushSoon()
    }

    /// Ends a call locally and resets its stream.
    func end(_ stream: GRPCClientStream, _ status: GRPCStatus) {
        stream.ended(status)
        guard let call = call(of: stream) else { return }
        reset(call, .cancel)
        flushSoon()
    }

    override func closed(_ stream: ConnectionStream, _ code: HTTP2ErrorCode?) {
        guard let call = stream as? Call else { return }
        call.deadline?.cancel()
        ids[ObjectIdentifier(call.stream)] = nil
        if call.hasProtocolError, let code {
            call.stream.ended(GRPCStatus(.internalError, "invalid HTTP/2 response: \(code.name)"))
        }
        // A server that is shutting down refuses the streams it has not processed. A call that already has a status
        // ignores this one.
        if let code {
            call.stream.ended((code == .refusedStream ? rejectionStatus : nil) ?? ClientStatus.of(reset: code))
        }
        scheduleCloseIfDrained()
    }

    private func scheduleCloseIfDrained() {
        guard streams.isEmpty, rejectionStatus != nil, !isShutDown else { return }
        context?.eventLoop.assumeIsolated().execute { self.closeIfDrained() }
    }

    /// Closes a draining connection once its last call has ended.
    private func closeIfDrained() {
        guard streams.isEmpty, !isShutDown else { return }
        fail(rejectionStatus ?? GRPCStatus(.unavailable, "connection closed"))
    }

    // MARK: Reading

    override func receivedBytes() { pingSent = nil }

    override func receivedOverhead(isPing: Bool) {
        if !idleFrames.admit(at: lastRead, isWritable: isWritable) { goAway(.enhanceYourCalm, "too many empty frames") }
    }

    override func receivedGoAway(_ code: HTTP2ErrorCode, _ text: String) {
        let reason = text.isEmpty ? "" : " \(text)"
        rejectionStatus =
            rejectionStatus ?? GRPCStatus(.unavailable, "the server is closing the connection: \(code.name)\(reason)")
        scheduleCloseIfDrained()
    }

    override func received(_ block: HeaderBlock, isLast: Bool, on stream: ConnectionStream) {
        guard let call = stream as? Call else { return }
        if let http = block.status, block.fields.first(name: "grpc-status") == nil,
            http != "200" || CallHeaders.responseContentType(to: block.contentType) == nil
        {
            return refuse(call, ClientStatus.of(http: http, contentType: block.contentType))
        }
        guard isLast else { return }
        let status = ClientStatus.of(trailers: block.fields)
        let isTruncated = status == .ok && call.reader.bufferedBytes > 0
        conclude(
            call, isTruncated ? GRPCStatus(.internalError, "the response ended in the middle of a message") : status)
    }

    override func received(_ data: ByteBuffer, isLast: Bool, on stream: ConnectionStream) {
        guard let call = stream as? Call else { return }
        call.reader.append(data)
        do {
            while let message = try call.reader.next() { call.stream.received(message) }
        } catch {
            return refuse(call, error)
        }
        if isLast {
            conclude(call, GRPCStatus(.internalError, "the server ended the call without a status"))
        }
    }

    /// Ends a call whose response is invalid.
    private func refuse(_ call: Call, _ status: GRPCStatus) { conclude(call, status, reset: .cancel) }

    /// - Parameter code: The RST_STREAM code to send if either direction of the stream is still open.
    private func conclude(_ call: Call, _ status: GRPCStatus, reset code: HTTP2ErrorCode = .noError) {
        call.stream.ended(status)
        if !call.localEnded || !call.remoteEnded { reset(call, code) }
    }

    /// Applies backpressure: the window is replenished only while the reader keeps up.
    override func wantsMore(of stream: ConnectionStream) -> Bool { (stream as? Call)?.stream.hasBufferSpace ?? false }

    /// Replenishes the stream's window after its reader has caught up.
    func refill(_ stream: GRPCClientStream) {
        guard let call = call(of: stream) else { return }
        replenishWindow(to: call)
        flushSoon()
    }

    override func sent(_ bytes: Int, isLast: Bool, on stream: ConnectionStream) {
        if bytes > 0 { (stream as? Call)?.stream.sent(bytes) }
    }
}
