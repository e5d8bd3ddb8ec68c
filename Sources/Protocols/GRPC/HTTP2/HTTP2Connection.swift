import DequeModule
import NIOCore

/// The base channel handler for either side of an HTTP/2 connection. It passes one frame at a time to the session,
/// which implements the protocol, and dispatches it to a stream; subclasses give the streams their meaning. Confined to
/// the connection's event loop.
///
/// There are no child channels. Output is flushed after a read has been processed or at the end of the event loop tick.
///
/// Subclass hooks are called synchronously during frame processing. Anything they send is written immediately and may
/// close the stream reentrantly.
class HTTP2Connection: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = Never
    typealias OutboundOut = ByteBuffer

    /// The length of the string that starts a client's connection preface (RFC 9113 §3.4).
    private static let clientMagicBytes = 24
    /// The size at which the output is written to the channel.
    private static let maxBufferedOutputBytes = 65_536
    /// A larger output buffer is not reused, so that idle connections hold little memory.
    private static let maxReusedOutputBytes = 1024

    final let isServer: Bool
    final let session: HTTP2Session
    final var context: ChannelHandlerContext?
    final var streams: [HTTP2StreamID: ConnectionStream] = [:]
    /// The highest ID of a stream that has been opened, and of one that has been reset.
    final var lastStreamID: HTTP2StreamID = 0
    final var lastResetID: HTTP2StreamID = 0
    /// True after an error GOAWAY or after the channel has closed. No more frames are processed.
    final private(set) var isTerminated = false

    // Reading.
    /// Whether the peer's initial SETTINGS frame has arrived.
    final var isHandshakeComplete = false
    final var hasPeerSettingsAck = false
    final var incompleteHeaders: IncompleteHeaders?
    private var unprocessed: ByteBuffer?
    private var remainingMagicBytes: Int
    private var isProcessing = false
    private var isReading = false
    /// Whether a `read` was suppressed for backpressure and must be issued later.
    private var isReadHeldBack = false
    final private(set) var lastRead = NIODeadline.distantPast

    // Sending.
    final private(set) var unwritableSince: NIODeadline?
    /// The streams with blocked data, except those that are known to be waiting for their own window.
    final var sendQueue: Deque<ConnectionStream> = []
    /// A client's streams that are waiting for the server's concurrency limit, with their request headers.
    final var unopened: Deque<(stream: ConnectionStream, fields: HeaderFields)> = []
    /// The `onWritten` callbacks of the data in the session's output.
    final var outputCallbacks: [(Bool) -> Void] = []
    /// The last stream ID sent in a GOAWAY frame.
    private var goAwayStreamID = HTTP2StreamID.max
    /// Whether the channel has writes that have not been flushed.
    private var needsFlush = false
    private var isFlushScheduled = false
    private var hasStarted = false

    init(_ limits: HTTP2Session.Limits) {
        isServer = limits.maxStreams != nil
        session = HTTP2Session(limits)
        remainingMagicBytes = isServer ? Self.clientMagicBytes : 0
    }

    // MARK: For subclasses

    /// Called when the channel becomes active.
    func started(_ context: ChannelHandlerContext) {}
    /// Called when the peer's initial SETTINGS frame arrives.
    func handshakeCompleted() {}
    /// Called when any bytes arrive.
    func receivedBytes() {}
    /// Called when a client opens a stream.
    func opened(_ id: HTTP2StreamID, _ head: HeaderBlock, isLast: Bool) {}
    /// Called for the head of a response, and for trailers.
    func received(_ block: HeaderBlock, isLast: Bool, on stream: ConnectionStream) {}
    /// - Parameter data: A slice of the read buffer.
    func received(_ data: ByteBuffer, isLast: Bool, on stream: ConnectionStream) {}
    /// Called for each frame that advances no stream: control frames, extension frames and discarded frames.
    func receivedOverhead(isPing: Bool) {}
    /// Called when the peer resets a stream or provokes a reset.
    func receivedReset() {}
    func receivedGoAway(_ code: HTTP2ErrorCode, _ text: String) {}
    /// Returns whether to replenish the stream's receive window.
    func wantsMore(of stream: ConnectionStream) -> Bool { true }
    /// Called when data or END_STREAM has passed flow control. Must not write.
    func sent(_ bytes: Int, isLast: Bool, on stream: ConnectionStream) {}
    /// Called when RST_STREAM is sent. Must not write.
    func sentReset(_ code: HTTP2ErrorCode) {}
    /// Called when a stream closes.
    ///
    /// - Parameter code: The reset code, or nil if both sides sent END_STREAM.
    func closed(_ stream: ConnectionStream, _ code: HTTP2ErrorCode?) {}
    /// Called after GOAWAY has been sent for a connection error.
    func failed(_ code: HTTP2ErrorCode, _ reason: String) {}
    /// Called for an error of the socket or of TLS.
    func transportFailed(_ error: any Error) { context?.close(promise: nil) }
    /// Called when the channel becomes inactive.
    func disconnected() {}
    /// Called when all frames of a read have been processed.
    func finishedReading() {}
    /// Called after a flush, to run work that was deferred to avoid reentrancy.
    func runDeferredWork() {}

    // MARK: Lifecycle

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        if context.channel.isActive { start(context) }
    }

    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func channelActive(context: ChannelHandlerContext) {
        start(context)
        context.fireChannelActive()
    }

    private func start(_ context: ChannelHandlerContext) {
        guard !hasStarted else { return }
        hasStarted = true
        lastRead = context.eventLoop.now
        flush()
        started(context)
    }

    func channelInactive(context: ChannelHandlerContext) {
        disconnected()
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { transportFailed(error) }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        context.fireUserInboundEventTriggered(event)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        context.close(mode: mode, promise: promise)
    }

    /// Writes GOAWAY. The connection stays open.
    final func writeGoAway(_ code: HTTP2ErrorCode, _ reason: String = "") {
        // The last stream ID must never increase (RFC 9113 §6.8).
        goAwayStreamID = min(goAwayStreamID, isServer ? lastStreamID : 0)
        session.sendGoAway(lastStreamID: goAwayStreamID, code: code, reason: reason)
    }

    /// Sends GOAWAY and fails the connection immediately.
    final func goAway(_ code: HTTP2ErrorCode, _ reason: String) {
        guard !isTerminated else { return }
        writeGoAway(code, reason)
        isTerminated = true
        flush()
        failed(code, reason)
    }

    /// Removes and returns all streams when the connection closes.
    final func takeStreams() -> [ConnectionStream] {
        isTerminated = true
        unprocessed = nil
        session.output = ByteBuffer()
        sendQueue = []
        unopened = []
        let all = Array(streams.values)
        streams = [:]
        for stream in all { stream.isClosed = true }
        for callback in exchange(&outputCallbacks, with: []) { callback(false) }
        for stream in all { stream.dropBlockedWrites() }
        return all
    }

    // MARK: Reading

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isTerminated else { return }
        receivedBytes()
        if !isReading { lastRead = context.eventLoop.now }
        isReading = true
        unprocessed.setOrWriteImmutableBuffer(unwrapInboundIn(data))
        processFrames()
    }

    /// Processes complete frames and buffers the rest. A pause also applies to frames that have already been read,
    /// because a small frame can trigger a large response.
    private func processFrames() {
        guard !isProcessing else { return }
        isProcessing = true
        defer { isProcessing = false }
        if remainingMagicBytes > 0, let available = unprocessed?.readableBytes,
            let magic = unprocessed?.readSlice(length: min(available, remainingMagicBytes))
        {
            remainingMagicBytes -= magic.readableBytes
            if case .connectionError(let code, let reason) = session.receive(magic) { goAway(code, reason) }
        }
        while !isTerminated, !isReadPaused, let header = unprocessed.flatMap(FrameHeader.init) {
            // An oversized frame is rejected by its header, so its payload is never buffered.
            let length = header.length > FrameHeader.maxLength ? 0 : header.length
            guard let bytes = unprocessed?.readSlice(length: FrameHeader.size + length) else { break }
            process(HTTP2Frame(header: header, bytes: bytes))
            writeOutputIfFull()
            if needsFlush { flush() }
        }
        // Copy the remainder so that it does not retain the whole read buffer.
        if let rest = unprocessed, rest.readerIndex > 0 || rest.storageCapacity > 2 * rest.readableBytes {
            unprocessed = rest.readableBytes > 0 ? ByteBuffer(bytes: rest.readableBytesView) : nil
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        finishReading()
        context.fireChannelReadComplete()
    }

    private func finishReading() {
        finishedReading()
        isReading = false
        flushNow()
    }

    // MARK: Backpressure

    final var isWritable: Bool { unwritableSince == nil }

    /// A server stops reading while the channel is unwritable, because responses would pile up. A client always reads;
    /// otherwise the two sides could deadlock.
    private var isReadPaused: Bool { isServer && !isWritable }

    /// Whether a frame is waiting because reading paused.
    private var hasCompleteFrame: Bool {
        guard let unprocessed, let header = FrameHeader(unprocessed) else { return false }
        return unprocessed.readableBytes >= FrameHeader.size + header.length
    }

    func read(context: ChannelHandlerContext) {
        if isReadPaused || hasCompleteFrame && !isTerminated { isReadHeldBack = true } else { context.read() }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        defer { context.fireChannelWritabilityChanged() }
        guard context.channel.isWritable else { return unwritableSince = context.eventLoop.now }
        unwritableSince = nil
        // This event usually fires during a flush, so the rest is deferred to avoid reentrancy.
        context.eventLoop.assumeIsolated().execute { self.resumeReading() }
    }

    /// Sends blocked data and processes the frames that were buffered while the channel was unwritable.
    private func resumeReading() {
        isReading = true
        flush()
        processFrames()
        finishReading()
        if isReadHeldBack, let context {
            isReadHeldBack = false
            read(context: context)
        }
    }

    // MARK: Flushing

    /// Schedules a flush for the end of this event loop tick, so that writes are coalesced.
    final func flushSoon() {
        guard !isReading, !isFlushScheduled, let context else { return }
        isFlushScheduled = true
        context.eventLoop.assumeIsolated().execute {
            self.isFlushScheduled = false
            self.flushNow()
        }
    }

    final func flushNow() {
        flush()
        runDeferredWork()
    }

    final func flush() {
        sendBlockedData()
        var written: ByteBuffer? = writeOutput()
        if exchange(&needsFlush, with: false) { context?.flush() }
        // The socket has usually taken the bytes by now, and clearing the buffer then allocates nothing.
        guard var buffer = written.take(), buffer.capacity <= Self.maxReusedOutputBytes,
            session.output.readableBytes == 0
        else { return }
        buffer.clear()
        session.output = buffer
    }

    /// Passes a large output to the channel, so that its writability limits what follows.
    final func writeOutputIfFull() {
        if session.output.readableBytes >= Self.maxBufferedOutputBytes { _ = writeOutput() }
    }

    /// Writes the session's output to the channel without flushing, and returns it.
    private func writeOutput() -> ByteBuffer? {
        guard session.output.readableBytes > 0, hasStarted, let context else { return nil }
        let bytes = exchange(&session.output, with: ByteBuffer())
        var promise: EventLoopPromise<Void>?
        if !outputCallbacks.isEmpty {
            let callbacks = exchange(&outputCallbacks, with: [])
            promise = context.eventLoop.makePromise()
            promise?.futureResult.assumeIsolated().whenComplete { result in
                let isWritten = if case .success = result { true } else { false }
                for callback in callbacks { callback(isWritten) }
            }
        }
        needsFlush = true
        context.write(wrapOutboundOut(bytes), promise: promise)
        return bytes
    }
}
