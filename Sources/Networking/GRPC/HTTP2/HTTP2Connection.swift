import NIOCore
import NIOHPACK

/// The base handler for either side of an HTTP/2 connection (RFC 9113). It handles frames, headers, streams and flow
/// control; subclasses give streams their meaning. Confined to the connection's event loop.
///
/// There are no child channels or frame objects. Frames are written into one buffer, which is flushed after a read has
/// been processed or at the end of the event loop tick.
///
/// Subclass hooks are called synchronously during frame processing. Anything they send is written immediately and may
/// close the stream reentrantly.
class HTTP2Connection: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = Never
    typealias OutboundOut = ByteBuffer

    static let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
    /// The protocol's default maximum frame size.
    static let maxFrameBytes = 16_384
    static let defaultWindow = 65_535
    static let maxWindow = 0x7fff_ffff
    /// The maximum number of CONTINUATION frames in one header block.
    static let maxContinuations = 5
    /// The size at which the output buffer is written to the channel.
    private static let maxBufferedOutputBytes = 65_536

    final let isServer: Bool
    /// The receive windows advertised to the peer.
    final let streamWindow: Int
    final let connectionWindow: Int
    private let settings: [(SettingName, Int)]

    final var context: ChannelHandlerContext?
    final var streams: [UInt32: ConnectionStream] = [:]
    /// The highest stream ID opened so far.
    final var lastStreamID: UInt32 = 0
    /// True after an error GOAWAY or after the channel has closed. No more frames are processed.
    final var isOver = false

    // Reading.
    final var unread: ByteBuffer?
    final var hasPreface: Bool
    /// Whether the peer's initial SETTINGS frame (§3.4) has arrived.
    final var hasBegun = false
    final var decoder: HPACKDecoder
    /// The most recently decoded header block, reused if the next one is identical.
    final var last: ReceivedHeaders?
    /// A header block that is waiting for CONTINUATION frames.
    final var block: (stream: UInt32, isLast: Bool, bytes: ByteBuffer, frames: Int)?
    final var receiveWindow: Int
    final var isReading = false
    private var isReadHeldBack = false
    final var lastRead = NIODeadline.distantPast
    final var unwritableSince: NIODeadline?

    // Sending.
    final var sendWindow = defaultWindow
    final var initialWindow = defaultWindow
    final var maxStreams = Int.max
    /// Whether the peer reduced its HPACK table size, so the next header block must start with a size update.
    final var needsTableSizeUpdate = false
    /// The round-robin queue of streams that are ready to send.
    final var turns = CircularBuffer<ConnectionStream>()
    /// Streams queued behind the peer's concurrent stream limit.
    final var unopened: [ConnectionStream] = []
    final var output = ByteBuffer()
    final var taken: [(Bool) -> Void] = []
    /// The last stream ID sent in a GOAWAY frame.
    private var lastTaken = UInt32.max
    private var usualBytes = 256
    /// Whether the channel has writes that have not been flushed.
    final private(set) var isUnflushed = false
    private var isFlushScheduled = false
    private var hasStarted = false

    init(isServer: Bool, streamWindow: Int, connectionWindow: Int, fieldBytesMax: Int, settings: [(SettingName, Int)]) {
        self.isServer = isServer
        // The peer may use the whole default window before it receives our SETTINGS.
        self.streamWindow = max(streamWindow, Self.defaultWindow)
        self.connectionWindow = connectionWindow
        self.settings = settings + [(.initialWindowSize, self.streamWindow), (.maxHeaderListSize, fieldBytesMax)]
        hasPreface = !isServer
        receiveWindow = connectionWindow
        decoder = HPACKDecoder(
            allocator: ByteBufferAllocator(), maxDynamicTableSize: HPACKDecoder.maxDynamicTableSize,
            maxHeaderListSize: fieldBytesMax)
    }

    // MARK: For subclasses

    /// Called when the channel becomes active.
    func started(_ context: ChannelHandlerContext) {}
    /// Called when the peer's initial SETTINGS frame arrives.
    func begun() {}
    /// Called when a client opens a stream.
    func opened(_ id: UInt32, _ fields: ReceivedHeaders, isLast: Bool) {}
    func received(_ fields: HPACKHeaders, isLast: Bool, on stream: ConnectionStream) {}
    func received(_ data: ByteBuffer, isLast: Bool, on stream: ConnectionStream) {}
    /// Called for a control frame, or with nil for an unknown or useless frame.
    func received(_ kind: FrameKind?) {}
    func receivedReset() {}
    func receivedGoAway(_ code: HTTP2Code, _ text: String) {}
    /// Returns whether to replenish the stream's receive window.
    func wantsMore(of stream: ConnectionStream) -> Bool { true }
    /// Called when data or END_STREAM has passed flow control.
    func sent(_ bytes: Int, isLast: Bool, on stream: ConnectionStream) {}
    func sentReset(_ code: HTTP2Code) {}
    /// Called when a stream closes.
    ///
    /// - Parameter code: The reset code, or nil if both sides sent END_STREAM.
    func closed(_ stream: ConnectionStream, _ code: HTTP2Code?) {}
    /// Called after GOAWAY has been sent for a connection error.
    func failed(_ code: HTTP2Code, _ reason: String) {}
    /// Called when all frames of a read have been processed.
    func finishedReading() {}
    /// Called after a flush, to run work that was deferred to avoid reentrancy.
    func settle() {}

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
        if !isServer { output.writeBytes(Self.preface) }
        writeHead(.settings, length: 6 * settings.count)
        for (name, value) in settings {
            output.writeMultipleIntegers(name.rawValue, UInt32(truncatingIfNeeded: value))
        }
        writeWindowUpdate(connectionWindow - Self.defaultWindow, on: 0)
        flush()
        started(context)
    }

    func channelInactive(context: ChannelHandlerContext) { context.fireChannelInactive() }
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        context.fireUserInboundEventTriggered(event)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        context.close(mode: mode, promise: promise)
    }

    /// Sends GOAWAY and fails the connection immediately.
    final func goAway(_ code: HTTP2Code, _ reason: String) {
        guard !isOver else { return }
        writeGoAway(code, reason)
        flush()
        isOver = true
        failed(code, reason)
    }

    /// Removes and returns all streams when the connection closes.
    final func takeStreams() -> [ConnectionStream] {
        isOver = true
        unread = nil
        block = nil
        turns.removeAll()
        unopened = []
        let all = Array(streams.values)
        streams = [:]
        for stream in all { leave(stream) }
        let told = taken
        taken = []
        for tell in told { tell(false) }
        return all
    }

    /// Marks a stream as closed and fails its pending writes.
    final func leave(_ stream: ConnectionStream) {
        stream.isClosed = true
        let pieces = stream.pieces
        stream.pieces = []
        for piece in pieces { piece.onWritten?(false) }
    }

    // MARK: Reading

    /// A server stops reading while the channel is unwritable, because responses would pile up. A client always reads;
    /// otherwise the two sides could deadlock.
    func read(context: ChannelHandlerContext) {
        if !isServer || context.channel.isWritable { context.read() } else { isReadHeldBack = true }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable {
            unwritableSince = nil
            sendRoundRobin()
            takeRest()
            if isReadHeldBack {
                isReadHeldBack = false
                read(context: context)
            }
        } else {
            unwritableSince = context.eventLoop.now
        }
        context.fireChannelWritabilityChanged()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isOver else { return }
        if !isReading {
            isReading = true
            lastRead = context.eventLoop.now
        }
        receive(unwrapInboundIn(data))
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

    /// Processes the frames that were buffered while the channel was unwritable.
    private func takeRest() {
        let isWithinRead = isReading
        isReading = true
        if unread != nil { receive(ByteBuffer()) }
        if !isWithinRead { finishReading() }
    }

    // MARK: Writing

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
        settle()
    }

    final func flush() {
        handOver()
        guard isUnflushed else { return }
        isUnflushed = false
        context?.flush()
    }

    /// Writes the output buffer to the channel without flushing.
    private func handOver() {
        guard output.readableBytes > 0, let context else { return }
        let bytes = output
        output = ByteBuffer()
        usualBytes = min(4096, max(256, bytes.readableBytes))
        isUnflushed = true
        guard !taken.isEmpty else { return context.write(wrapOutboundOut(bytes), promise: nil) }
        let told = taken
        taken = []
        let sent = context.eventLoop.makePromise(of: Void.self)
        sent.futureResult.assumeIsolated().whenComplete { result in
            let isSent = if case .success = result { true } else { false }
            for tell in told { tell(isSent) }
        }
        context.write(wrapOutboundOut(bytes), promise: sent)
    }

    final func writeHead(_ kind: FrameKind, flags: UInt8 = 0, on stream: UInt32 = 0, length: Int) {
        if output.readableBytes == 0 {
            output.reserveCapacity(usualBytes)
        } else if output.readableBytes >= Self.maxBufferedOutputBytes {
            handOver()
        }
        // Two integer writes cost half as much as writing each field separately.
        let start = UInt64(length) << 40 | UInt64(kind.rawValue) << 32 | UInt64(flags) << 24 | UInt64(stream >> 8)
        output.writeInteger(start)
        output.writeInteger(UInt8(truncatingIfNeeded: stream))
    }

    final func writeWindowUpdate(_ bytes: Int, on stream: UInt32) {
        writeHead(.windowUpdate, on: stream, length: 4)
        output.writeInteger(UInt32(truncatingIfNeeded: bytes))
    }

    final func writeGoAway(_ code: HTTP2Code, _ reason: String = "") {
        writeHead(.goAway, length: 8 + reason.utf8.count)
        // The last stream ID must never increase (§6.8).
        lastTaken = min(lastTaken, isServer ? lastStreamID : 0)
        output.writeMultipleIntegers(lastTaken, code.number)
        output.writeString(reason)
    }

    final func writePing(_ content: UInt64, isAck: Bool = false) {
        writeHead(.ping, flags: isAck ? FrameHead.ack : 0, length: 8)
        output.writeInteger(content)
    }
}
