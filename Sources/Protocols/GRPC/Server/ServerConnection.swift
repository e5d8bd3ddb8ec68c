import Basics
import NIOCore

/// The channel handler for one server connection and its calls. Confined to the connection's event loop.
///
/// The responses to one read are sent in one write.
final class ServerConnection: HTTP2Connection {
    enum Phase {
        case serving
        /// GOAWAY has been sent, and calls in flight may finish.
        case draining
        /// The last frame has been written.
        case ended
    }

    /// DATA frames smaller than this count against the flood limit, unless they start a message or end the stream.
    static let minFrameBytes = 64
    /// The total of unsent bytes at which all streams of the connection become unwritable.
    static let connectionUnsentHigh = 4_194_304

    let server: GRPCServer
    var configuration: GRPCServerConfiguration { server.configuration }
    var metrics: GRPCMetrics { server.metrics }
    let peer: String
    /// The local address that the client connected to.
    let localAddress: SocketAddress?
    /// Closes the channel gracefully after the last frame has been flushed.
    private let closeChannel: (any Channel) -> Void

    private(set) var phase = Phase.serving
    /// Handles requests that are not gRPC calls. If nil, they are rejected.
    let requests: (any HTTP2RequestHandlerFactory)?
    var memory: ConnectionMemoryBudget
    var unsentBytes = 0
    /// Whether a stream became unwritable because of the connection-wide limit on unsent bytes.
    var isConnectionBlocked = false
    private var controlBudget: ControlBudget
    private var resets = 0
    private var resetsSince: NIODeadline

    // Work that is discovered during a read or write and deferred to avoid reentrancy.
    /// Calls with a complete request, held until the end of the read because END_STREAM may still follow.
    var ready: [ServerStream] = []
    /// Calls whose response is complete while the client is still sending.
    private var ended: [ServerStream] = []
    /// Calls whose handlers are due a `becameWritable` call.
    private var unblocked: [ServerStream] = []
    /// Handlers that are due a `closed` call.
    private var closing: [any GRPCStreamHandler] = []

    // Timeouts; see `ServerConnection+Deadlines`.
    var pingSent: NIODeadline?
    var deadlineTimer: Scheduled<Void>?

    init(
        server: GRPCServer, channel: any Channel, requests: (any HTTP2RequestHandlerFactory)?,
        closeChannel: @escaping (any Channel) -> Void
    ) {
        self.server = server
        self.requests = requests
        self.closeChannel = closeChannel
        peer = channel.remoteAddress.map { "\($0.ipAddress ?? "?"):\($0.port ?? 0)" } ?? ""
        localAddress = channel.localAddress
        memory = ConnectionMemoryBudget(shared: server.memoryBudget, limit: server.configuration.maxConnectionBytes)
        let now = channel.eventLoop.now
        resetsSince = now
        controlBudget = ControlBudget(
            limit: server.configuration.maxControlFrames, perSecond: server.configuration.controlFramesPerSecond,
            now: now)
        super.init(
            HTTP2Session.Limits(
                maxStreams: server.configuration.maxStreams, streamWindow: 262_144, connectionWindow: 1_048_576,
                maxHeaderBytes: server.configuration.headerBytesMax))
    }

    // MARK: Lifecycle

    override func started(_ context: ChannelHandlerContext) { startChecking(context) }

    override func disconnected() { end() }

    override func handlerRemoved(context: ChannelHandlerContext) {
        end()
        self.context = nil
    }

    /// Closes all streams and releases their resources. Idempotent.
    private func end() {
        phase = .ended
        deadlineTimer?.cancel()
        deadlineTimer = nil
        for stream in takeStreams() { closed(stream, nil) }
        memory.releaseAll()
        ready = []
        ended = []
        unblocked = []
        callClosed()
    }

    override func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent {
            drain()
        } else if event as? ChannelEvent == .inputClosed {
            context.close(promise: nil)
        } else {
            context.fireUserInboundEventTriggered(event)
        }
    }

    /// Starts a graceful shutdown: refuses new calls, lets unary calls finish, and ends streaming calls with
    /// `drainStatus`.
    private func drain() {
        guard phase == .serving else { return }
        phase = .draining
        writeGoAway(.noError)
        for stream in Array(streams.values) {
            if let stream = stream as? ServerStream {
                if case .streaming = stream.work { finish(stream, configuration.drainStatus) }
            } else if let stream = stream as? PlainStream {
                stream.request?.serverWillStop()
            }
        }
        flushNow()
    }

    override func failed(_ code: HTTP2ErrorCode, _ reason: String) {
        metrics.count { counters in
            switch code {
            case .noError: break
            case .enhanceYourCalm: counters.connectionsFlooding += 1
            default: counters.connectionsMalformed += 1
            }
        }
        closeGracefully()
    }

    private func closeGracefully() {
        guard phase != .ended, let context else { return }
        end()
        closeChannel(context.channel)
    }

    // MARK: Reading

    override func receivedBytes() { pingSent = nil }

    override func finishedReading() {
        guard !ready.isEmpty else { return }
        for stream in ready { respond(to: stream) }
        ready.removeAll(keepingCapacity: true)
    }

    override func receivedOverhead(isPing: Bool) {
        // gRPC clients recognize this text and ping less often.
        chargeFloodLimit(isPing ? "too_many_pings" : "too many control frames")
    }

    /// Charges one frame to the flood limit. If the limit is exceeded, fails the connection with `reason`.
    func chargeFloodLimit(_ reason: String) {
        guard let context, !controlBudget.spend(now: context.eventLoop.now) else { return }
        goAway(.enhanceYourCalm, reason)
    }

    override func receivedReset() {
        if lastRead - resetsSince > .seconds(10) { (resets, resetsSince) = (0, lastRead) }
        resets += 1
        if resets > configuration.maxResets { goAway(.enhanceYourCalm, "too many resets") }
    }

    override func opened(_ id: HTTP2StreamID, _ head: HeaderBlock, isLast: Bool) {
        guard phase == .serving else { return writeReset(id, .refusedStream) }
        begin(head, isEnd: isLast, id: id)
    }

    override func received(_ block: HeaderBlock, isLast: Bool, on stream: ConnectionStream) { requestEnded(stream) }

    override func received(_ data: ByteBuffer, isLast: Bool, on stream: ConnectionStream) {
        guard let call = stream as? ServerStream else {
            if let request = stream as? PlainStream { receive(data, isLast: isLast, on: request) }
            return
        }
        if data.readableBytes < Self.minFrameBytes, !isLast, !call.isFinished {
            // A small whole message is not charged, because it advances the call. Fragments are.
            let completes = call.reader.bufferedBytes == 0 && data.readableBytes >= MessageFraming.prefixBytes
            if !completes { chargeFloodLimit("too many small frames") }
            guard phase != .ended else { return }
        }
        receive(data, on: call)
        if isLast { requestEnded(call) }
    }

    private func requestEnded(_ stream: ConnectionStream) {
        if let call = stream as? ServerStream { requestEnded(call) }
        if let request = stream as? PlainStream { request.request?.ended() }
    }

    /// Returns whether the rest of the request is still needed.
    override func wantsMore(of stream: ConnectionStream) -> Bool {
        if let call = stream as? ServerStream { return !call.isFinished }
        return (stream as? PlainStream)?.isFinished == false
    }

    // MARK: Writing

    override func sent(_ bytes: Int, isLast: Bool, on stream: ConnectionStream) {
        // Tiny frames forced by a small window earn no tokens, so the client pays for each window update.
        if isLast || bytes >= Self.minFrameBytes || !stream.hasBlockedData { controlBudget.sentFrame() }
        guard let call = stream as? ServerStream else {
            if let request = stream as? PlainStream { sentFrame(isLast: isLast, on: request) }
            return
        }
        if isLast, !call.remoteEnded { ended.append(call) }
        guard bytes > 0 else { return }
        call.unsentBytes -= bytes
        unsentBytes -= bytes
        memory.release(bytes)
        if call.unsentBytes > 0, let context { call.unsentSince = context.eventLoop.now }
        if call.isBlocked, call.unsentBytes <= configuration.unsentBytesLow { unblocked.append(call) }
    }

    override func sentReset(_ code: HTTP2ErrorCode) {
        if code != .noError { metrics.count { $0.streamsReset += 1 } }
    }

    /// Runs the work that was deferred during writes.
    override func runDeferredWork() {
        guard phase != .ended else { return }
        if isConnectionBlocked, unsentBytes <= Self.connectionUnsentHigh / 2 {
            isConnectionBlocked = false
            unblocked += streams.values.compactMap { $0 as? ServerStream }
                .filter { $0.isBlocked && $0.unsentBytes <= configuration.unsentBytesLow }
        }
        while !(ended.isEmpty && unblocked.isEmpty && closing.isEmpty) {
            let (finished, unblocked) = (ended, unblocked)
            ended = []
            self.unblocked = []
            // Stop clients that are still sending after the response is complete (RFC 9113 §8.1).
            for stream in finished where !stream.remoteEnded { reset(stream, .noError) }
            for stream in unblocked where stream.isBlocked && !stream.isFinished {
                stream.isBlocked = false
                stream.handler?.becameWritable()
            }
            callClosed()
            flush()
        }
        if phase == .draining && streams.isEmpty { closeGracefully() }
    }

    private func callClosed() {
        while !closing.isEmpty {
            let handlers = closing
            closing = []
            for handler in handlers { handler.closed() }
        }
    }

    override func closed(_ stream: ConnectionStream, _ code: HTTP2ErrorCode?) {
        guard let stream = stream as? ServerStream else {
            if let request = stream as? PlainStream { closed(request) }
            return
        }
        stream.deadline?.cancel()
        if case .responding(let task) = stream.work { task.cancel() }
        stream.work = .finished
        unsentBytes -= stream.unsentBytes
        memory.release(stream.overheadBytes + stream.unsentBytes + stream.reservedRequestBytes)
        stream.unsentBytes = 0
        stream.reservedRequestBytes = 0
        stream.reader.drop()
        stream.request = nil
        if let handler = stream.handler {
            stream.handler = nil
            closing.append(handler)
            flushSoon()
        }
        let status = stream.status ?? .cancelled
        metrics.count { counters in
            counters.callsOpen -= 1
            counters.calls[status, default: 0] += 1
        }
        if phase == .draining { flushSoon() }
    }
}
