import NIOCore
import NIOHPACK
import NIOHTTP2

/// The base handler for either side of an HTTP/2 connection. It follows `NIOHTTP2Handler`, which implements the
/// protocol, and dispatches frames to streams; subclasses give the streams their meaning. Confined to the connection's
/// event loop.
///
/// There are no child channels. Output is flushed after a read has been processed or at the end of the event loop tick.
///
/// Subclass hooks are called synchronously during frame processing. Anything they send is written immediately and may
/// close the stream reentrantly.
class HTTP2Connection: ChannelDuplexHandler {
    typealias InboundIn = HTTP2Frame
    typealias OutboundIn = Never
    typealias OutboundOut = HTTP2Frame

    /// The protocol's initial flow-control window.
    static let defaultWindow = 65_535

    final let isServer: Bool
    /// The receive windows advertised to the peer.
    final let streamWindow: Int
    final let connectionWindow: Int
    private let settings: HTTP2Settings

    final let transport: HTTP2Transport
    final var context: ChannelHandlerContext?
    final var streams: [HTTP2StreamID: ConnectionStream] = [:]
    /// The highest stream ID opened so far.
    final var lastStreamID = HTTP2StreamID.rootStream
    /// True after an error GOAWAY or after the channel has closed. No more frames are processed.
    final var isTerminated = false
    /// The code of the GOAWAY frame that `NIOHTTP2Handler` sent for a connection error.
    final var connectionErrorCode: HTTP2ErrorCode?

    // Reading.
    /// Whether the peer's initial SETTINGS frame has arrived.
    final var isHandshakeComplete = false
    final var receiveWindow: Int
    /// Whether the frame being processed has reached a stream.
    final var isFrameConsumed = false
    /// Whether the next frame must be CONTINUATION.
    final var isInHeaderBlock = false
    private var isReading = false
    /// Whether a `read` was suppressed for backpressure and must be issued later.
    private var isReadHeldBack = false
    final private(set) var lastRead = NIODeadline.distantPast
    final private(set) var unwritableSince: NIODeadline?

    // Sending.
    final var peerInitialWindow = defaultWindow
    /// Streams whose blocked data has been sent, so that their coalesced data is next.
    final var drainedStreams: [ConnectionStream] = []
    /// The number of streams that closed with blocked data since data was last sent.
    final var abandonedStreamCount = 0
    /// The last stream ID sent in a GOAWAY frame.
    private var goAwayStreamID = HTTP2StreamID.maxID
    private var isFlushScheduled = false
    private var hasStarted = false

    init(isServer: Bool, streamWindow: Int, connectionWindow: Int, maxHeaderBytes: Int, settings: HTTP2Settings) {
        self.isServer = isServer
        // The peer may use the whole default window before it receives our SETTINGS.
        self.streamWindow = max(streamWindow, Self.defaultWindow)
        self.connectionWindow = connectionWindow
        self.settings =
            settings + [
                HTTP2Setting(parameter: .initialWindowSize, value: self.streamWindow),
                HTTP2Setting(parameter: .maxHeaderListSize, value: maxHeaderBytes),
            ]
        transport = HTTP2Transport(isServer: isServer)
        receiveWindow = connectionWindow
    }

    /// Appends the transport, `NIOHTTP2Handler` and this handler to a channel's pipeline.
    final func addHandlers(to channel: any Channel) throws {
        var configuration = NIOHTTP2Handler.Configuration()
        configuration.connection.initialSettings = settings
        // Frames still in flight for these streams are ignored. For older streams they are a connection error.
        configuration.connection.maximumRecentlyResetStreams = 1023
        // Response headers count as control frames while the channel is unwritable.
        configuration.connection.maximumBufferedControlFrames = 65_536
        // The subclasses limit floods themselves. SwiftNIO's fixed rates would disconnect gRPC clients, which send a
        // ping for each response and cancel calls routinely.
        configuration.connection.maximumSequentialEmptyDataFrames = .max
        configuration.connection.maximumConnectionGlitches = .max
        configuration.connection.controlFrameRateLimit.windowLength = .zero
        configuration.stream.streamResetFrameRateLimit.windowLength = .zero
        configuration.stream.streamErrorRateLimit.windowLength = .zero
        let codec = NIOHTTP2Handler(
            mode: isServer ? .server : .client, frameDelegate: self,
            connectionConfiguration: configuration.connection, streamConfiguration: configuration.stream)
        try channel.pipeline.syncOperations.addHandlers(transport, codec, self)
    }

    // MARK: For subclasses

    /// Called when the channel becomes active.
    func started(_ context: ChannelHandlerContext) {}
    /// Called when the peer's initial SETTINGS frame arrives.
    func handshakeCompleted() {}
    /// Called when any bytes arrive.
    func receivedBytes() {}
    /// Called when a client opens a stream.
    func opened(_ id: HTTP2StreamID, _ fields: HPACKHeaders, isLast: Bool) {}
    func received(_ fields: HPACKHeaders, isLast: Bool, on stream: ConnectionStream) {}
    func received(_ data: ByteBuffer, isLast: Bool, on stream: ConnectionStream) {}
    /// Called for each frame that advances no stream: control frames, extension frames and discarded frames.
    func receivedOverhead(isPing: Bool) {}
    /// Called when the peer resets a stream or provokes a reset.
    func receivedReset() {}
    func receivedGoAway(_ code: HTTP2ErrorCode, _ text: String) {}
    /// Called for a user event that does not come from `NIOHTTP2Handler`.
    func receivedEvent(_ event: Any, context: ChannelHandlerContext) { context.fireUserInboundEventTriggered(event) }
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
        transport.connection = self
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
        write(.windowUpdate(windowSizeIncrement: connectionWindow - Self.defaultWindow), on: .rootStream)
        flush()
        started(context)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { receive(unwrapInboundIn(data)) }
    func errorCaught(context: ChannelHandlerContext, error: any Error) { handle(error: error) }
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        handle(event: event, context: context)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        context.close(mode: mode, promise: promise)
    }

    /// Writes GOAWAY. The connection stays open.
    final func writeGoAway(_ code: HTTP2ErrorCode, _ reason: String = "") {
        // The last stream ID must never increase (RFC 9113 §6.8).
        goAwayStreamID = min(goAwayStreamID, isServer ? lastStreamID : .rootStream)
        transport.appendGoAway(lastStreamID: goAwayStreamID, code: code, reason: reason)
    }

    /// Sends GOAWAY and fails the connection immediately.
    final func goAway(_ code: HTTP2ErrorCode, _ reason: String) {
        guard !isTerminated else { return }
        writeGoAway(code, reason)
        failAfterGoAway(code, reason)
    }

    final func failAfterGoAway(_ code: HTTP2ErrorCode, _ reason: String) {
        isTerminated = true
        transport.flushToSocket()
        failed(code, reason)
    }

    /// Removes and returns all streams when the connection closes.
    final func takeStreams() -> [ConnectionStream] {
        isTerminated = true
        transport.shutDown()
        drainedStreams = []
        let all = Array(streams.values)
        streams = [:]
        for stream in all { stream.isClosed = true }
        // The channel may stay open for a while. These resets are never sent; they make `NIOHTTP2Handler` release the
        // blocked data now.
        for stream in all where stream.hasBlockedData {
            stream.coalescedData = nil
            if context?.channel.isActive == true { write(.rstStream(.cancel), on: stream.id) }
        }
        return all
    }

    // MARK: Backpressure

    /// A server stops reading while the channel is unwritable, because responses would pile up. A client always reads;
    /// otherwise the two sides could deadlock.
    private var isReadPaused: Bool { isServer && context?.channel.isWritable == false }

    /// Whether to process the next frame. A pause also applies to frames that have already been read, because a small
    /// frame can trigger a large response.
    final var acceptsFrames: Bool { !isTerminated && !isReadPaused }

    func read(context: ChannelHandlerContext) {
        if isReadPaused || transport.hasCompleteFrame && !isTerminated { isReadHeldBack = true } else { context.read() }
    }

    /// Called by the transport before `NIOHTTP2Handler` sees the change, because that handler may fill the channel
    /// again immediately.
    final func writabilityChanged(context: ChannelHandlerContext) {
        guard context.channel.isWritable else { return unwritableSince = context.eventLoop.now }
        unwritableSince = nil
        // This event usually fires during a flush, so the rest is deferred to avoid reentrancy.
        context.eventLoop.assumeIsolated().execute { self.resumeReading() }
    }

    /// Sends blocked data and processes the frames that were buffered while the channel was unwritable.
    private func resumeReading() {
        isReading = true
        flush()
        transport.deliverFrames()
        finishReading()
        if isReadHeldBack, let context {
            isReadHeldBack = false
            read(context: context)
        }
    }

    /// Called by the transport when bytes arrive.
    final func beginRead() {
        receivedBytes()
        guard !isReading, let context else { return }
        isReading = true
        lastRead = context.eventLoop.now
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
        transport.flushToSocket()
    }
}
