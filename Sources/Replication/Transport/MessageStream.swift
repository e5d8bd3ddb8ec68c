import Memberlist
import NIOCore

/// The channel handler for an inbound or outbound stream. It reads one message and writes one, then closes or becomes
/// an application stream.
///
/// Unless it has become an application stream, it closes at its deadline whatever the peer does. It is confined to the
/// event loop.
final class MessageStream: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The result of reading the message.
    enum Outcome {
        case message(StreamMessage)
        case unreadable(GossipWireError)
        /// The stream was closed by either side or timed out.
        case ended
    }

    private enum Phase {
        case reading
        /// The message is complete. Further input is discarded.
        case responding
        /// An application stream. All input is passed to the next handler.
        case application
        case closed
    }

    let peer: GossipAddress
    private let loop: GossipLoop
    private(set) var decoder: StreamDecoder
    private let isIncoming: Bool
    private var outcome: ((MessageStream, Outcome) -> Void)?
    private var phase = Phase.reading
    private var channel: (any Channel)?
    private var deadline: Scheduled<Void>?
    private var context: ChannelHandlerContext?
    /// The bytes that this stream has buffered, which count towards `TransportLimits.streamBytes`.
    private var bufferedBytes = 0
    private var isInputClosed = false
    private var isOutputClosed = false
    /// When the peer last sent something.
    private(set) var lastReadAt: Milliseconds

    /// - Parameter outcome: Called once, on the event loop.
    init(
        _ loop: GossipLoop, peer: GossipAddress, isIncoming: Bool, outcome: @escaping (MessageStream, Outcome) -> Void
    ) {
        self.loop = loop
        self.peer = peer
        self.isIncoming = isIncoming
        self.outcome = outcome
        lastReadAt = loop.clock()
        decoder = StreamDecoder(side: isIncoming ? .dialler : .answerer, security: loop.security)
    }

    var isReading: Bool { phase == .reading }

    /// Adds this handler to the channel's pipeline and schedules the deadline.
    func attach(to channel: any Channel, until time: Milliseconds) throws {
        self.channel = channel
        try channel.pipeline.syncOperations.addHandler(self)
        let wait = max(time - loop.clock(), 0)
        deadline = channel.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(wait)) { [weak self] in
            guard let self, self.phase != .application, self.phase != .closed else { return }
            self.loop.counters.streamsTimedOut += 1
            self.close()
        }
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    // MARK: Reading

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch phase {
        case .reading: read(unwrapInboundIn(data))
        case .application: context.fireChannelRead(data)
        case .responding, .closed: break
        }
    }

    private func read(_ buffer: ByteBuffer) {
        lastReadAt = loop.clock()
        loop.counters.streamBytesIn += buffer.readableBytes
        guard reserveBuffer(buffer.readableBytes) else {
            loop.counters.streamBytesBeyondLimit += 1
            return close()
        }
        do {
            guard let message = try decoder.append(buffer.readableBytesView) else { return }
            phase = .responding
            releaseBuffer()
            end(.message(message))
        } catch {
            phase = .responding
            releaseBuffer()
            end(.unreadable(error))
        }
    }

    /// Reserves buffer space for `count` more bytes. Returns false if that would exceed the shared limit.
    private func reserveBuffer(_ count: Int) -> Bool {
        let all = isIncoming ? loop.bufferedInboundBytes : loop.bufferedResponseBytes
        guard all + count <= loop.settings.limits.streamBytes else { return false }
        add(count)
        return true
    }

    private func releaseBuffer() { add(-bufferedBytes) }

    private func add(_ count: Int) {
        if isIncoming { loop.bufferedInboundBytes += count } else { loop.bufferedResponseBytes += count }
        bufferedBytes += count
    }

    private func end(_ result: Outcome) {
        let report = outcome
        outcome = nil
        report?(self, result)
    }

    // MARK: Writing

    func write(_ message: StreamMessage, promise: EventLoopPromise<Void>? = nil) throws(GossipWireError) {
        var bytes: [UInt8] = isIncoming ? [] : loop.markHeader(for: peer)
        if case .pushPull = message { bytes = [] }
        bytes += try loop.streamEncoder.encode(
            message, side: isIncoming ? .answerer : .dialler, random: &loop.nonces)
        loop.counters.streamBytesOut += bytes.count
        guard let context else {
            promise?.fail(GossipNodeError.stopped)
            return
        }
        // Write from this context, to bypass the frame encoder of an application stream.
        context.writeAndFlush(wrapOutboundOut(context.channel.allocator.buffer(bytes: bytes)), promise: promise)
    }

    /// Writes the response, then closes when the peer does or at the deadline.
    func respondAndClose(_ message: StreamMessage) {
        do {
            let promise = loop.eventLoop.makePromise(of: Void.self)
            promise.futureResult.assumeIsolated().whenComplete { [weak self] _ in self?.closeOutput() }
            try write(message, promise: promise)
        } catch {
            loop.counters.malformedStreams += 1
            close()
        }
    }

    // MARK: Closing

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if phase != .application, let event = event as? ChannelEvent, event == .inputClosed { return inputClosed() }
        context.fireUserInboundEventTriggered(event)
    }

    /// Half-closes after the response. A full close with unread input would send a reset, which can discard the
    /// response.
    private func closeOutput() {
        guard !isInputClosed else { return close() }
        isOutputClosed = true
        channel?.close(mode: .output, promise: nil)
    }

    /// Handles the peer's half-close. The peer can still read the response.
    private func inputClosed() {
        isInputClosed = true
        if phase == .reading || isOutputClosed { close() }
    }

    // MARK: Application streams

    /// Converts this to an application stream: all input after the first message is passed on as frames.
    func becomeApplicationStream() throws -> NIOAsyncChannel<ByteBuffer, ByteBuffer> {
        guard let channel, phase == .responding else { throw GossipNodeError.stopped }
        let limit = loop.settings.limits.frameBytes
        try channel.pipeline.syncOperations.addHandlers(
            ByteToMessageHandler(StreamFrameDecoder(limit: limit)),
            MessageToByteHandler(StreamFrameEncoder(limit: limit)))
        let frames = try NIOAsyncChannel<ByteBuffer, ByteBuffer>(
            wrappingChannelSynchronously: channel,
            configuration: .init(backPressureStrategy: .init(lowWatermark: 1, highWatermark: 4)))
        phase = .application
        deadline?.cancel()
        loop.forget(self)
        if !decoder.rest.isEmpty {
            context?.fireChannelRead(wrapInboundOut(channel.allocator.buffer(bytes: decoder.rest)))
            context?.fireChannelReadComplete()
        }
        return frames
    }

    func channelInactive(context: ChannelHandlerContext) {
        if phase == .application { context.fireChannelInactive() }
        close()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if phase == .application { return context.fireErrorCaught(error) }
        close()
    }

    func close() {
        guard phase != .closed else { return }
        phase = .closed
        deadline?.cancel()
        releaseBuffer()
        channel?.close(promise: nil)
        loop.forget(self)
        end(.ended)
    }
}
