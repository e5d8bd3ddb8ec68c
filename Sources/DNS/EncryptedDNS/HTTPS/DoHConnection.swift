import Basics
import DNSServer
import HTTPServer
import NIOCore
import TLS

/// The channel handler for an HTTP/2 connection to the `--dns-https` port. Confined to its event loop.
///
/// It answers valid queries itself, with one write for each read. Requests that are invalid or need the Origin, Host or
/// proxy checks go to the HTTP listener, which passes them to `DoHResponder` as it does HTTP/1.1 requests.
final class DoHConnection: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The output size at which it is written even though the read has not ended.
    private static let maxBatchBytes = 64 << 10
    /// How long a client may keep sending after its response, before the stream is reset. Some clients, such as curl
    /// 7.88, discard a response that they read together with the reset.
    private static let resetDelay = TimeAmount.milliseconds(100)

    private let session: HTTP2Session
    /// Nil if all requests go to the listener.
    private let resolver: MessageResolver?
    private let endpoints: MessageEndpoints
    private let listener: any HTTP2RequestHandlerFactory
    private let idleTimeout: TimeAmount
    private let closeGracefully: (any Channel) -> Void
    /// Nil once the connection is closing.
    private var context: ChannelHandlerContext?

    /// The queries that wait for an upstream, and the requests that the listener is handling. They count against the
    /// stream limit even if the client has reset their streams.
    private var deferredCount = 0
    private var delegated: [UInt32: any HTTP2Request] = [:]
    /// The memory for the current response, which is reused.
    private var headers = HeaderBlock()
    private var response = ByteBuffer()
    private var date = HTTPDateField()
    /// Whether the session's output holds a response.
    private var hasUnwrittenResponse = false

    /// Whether a read is in progress, so `channelReadComplete` will follow.
    private var isReading = false
    private var isProcessing = false
    /// Whether a `read` was suppressed for backpressure and must be issued later.
    private var hasPendingRead = false
    private var isInputClosed = false
    /// When the last request arrived. Other frames do not keep the connection open.
    private var lastRequest = NIODeadline.uptimeNanoseconds(0)
    private var idleTimer: Scheduled<Void>?

    init(
        session: HTTP2Session, resolver: MessageResolver?, endpoints: MessageEndpoints,
        listener: any HTTP2RequestHandlerFactory, idleTimeout: TimeAmount,
        closeGracefully: @escaping (any Channel) -> Void
    ) {
        self.session = session
        self.resolver = resolver
        self.endpoints = endpoints
        self.listener = listener
        self.idleTimeout = idleTimeout
        self.closeGracefully = closeGracefully
    }

    // MARK: Channel events

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        lastRequest = context.eventLoop.now
        scheduleIdleTimer(context)
    }

    func handlerRemoved(context: ChannelHandlerContext) { stop() }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard self.context != nil else { return }
        isReading = true
        session.append(unwrapInboundIn(data))
        processFrames(context)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        isReading = false
        flush()
        context.fireChannelReadComplete()
    }

    func read(context: ChannelHandlerContext) {
        hasPendingRead = self.context != nil && !context.channel.isWritable
        if !hasPendingRead { context.read() }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable {
            processFrames(context)
            flush()
            if hasPendingRead { read(context: context) }
        }
        context.fireChannelWritabilityChanged()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent {
            session.goAway(.noError)
        } else if event as? ChannelEvent == .inputClosed {
            isInputClosed = true
        } else {
            return context.fireUserInboundEventTriggered(event)
        }
        flush()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        stop()
        context.close(promise: nil)
    }

    // MARK: Requests

    /// Processes the buffered frames for as long as the client reads the output.
    private func processFrames(_ context: ChannelHandlerContext) {
        guard !isProcessing else { return }
        isProcessing = true
        defer { isProcessing = false }
        var hasRequests = false
        frames: while self.context != nil, context.channel.isWritable {
            do throws(HTTP2Error) {
                switch try session.advance() {
                case .needsInput: break frames
                case .frame: break
                case .request(let request):
                    hasRequests = true
                    handle(request, context)
                }
            } catch {
                session.counters.count(.protocolError)
                session.goAway(error.code, reason: error.reason)
                close(context)
            }
            if session.output.readableBytes >= Self.maxBatchBytes { writeOutput(context) }
        }
        if hasRequests { lastRequest = context.eventLoop.now }
    }

    private func handle(_ request: BufferedRequest, _ context: ChannelHandlerContext) {
        let id = request.streamID
        guard deferredCount + delegated.count < session.limits.streams else {
            session.counters.count(.streamOverLimit)
            return session.reset(id, .refusedStream)
        }
        guard let resolver, !request.isFromBrowserOrProxy, let query = DoHRequest.query(in: request) else {
            return delegate(request, context)
        }
        response.clear()
        let outcome = resolver.answer(query, endpoints: endpoints, into: &response) {
            deferredCount += 1
            let loop = context.eventLoop
            let connection = NIOLoopBound(self, eventLoop: loop)
            return { bytes in loop.execute { connection.value.deliver(bytes, on: id) } }
        }
        switch outcome {
        case .answered: send(response, on: id)
        case .dropped: send(.notAQuery, on: id)
        case .deferred: break
        }
    }

    /// Passes a request to the HTTP listener.
    private func delegate(_ request: BufferedRequest, _ context: ChannelHandlerContext) {
        let id = request.streamID
        let exchange = listener.request(on: DelegatedStream { self.finishDelegated(id, response: $0) })
        delegated[id] = exchange
        exchange.begin(request.head)
        if delegated[id] != nil, request.body.readableBytes > 0 {
            exchange.received(Array(buffer: request.body))
            if delegated[id] != nil { exchange.ended() }
        }
        guard request.body.readableBytes > session.limits.bodyBytes else { return }
        // Stop a client that is still sending after the response is complete (RFC 9113 §8.1).
        context.eventLoop.assumeIsolated().scheduleTask(in: Self.resetDelay) {
            self.session.reset(id, .noError)
            self.flush()
        }
    }

    // MARK: Responses

    private func send(_ message: ByteBuffer, on id: UInt32) {
        headers.begin(status: 200)
        headers.add(.contentType, DoHRequest.mediaType)
        headers.add(.contentLength, number: message.readableBytes)
        headers.add(.cacheControl, prefix: "max-age=", number: CacheLifetime.seconds(of: message))
        headers.add(.date, date.value)
        respond(on: id, headers: headers, body: message)
    }

    private func send(_ error: DoHError, on id: UInt32) {
        session.counters.count(error)
        let body = ByteBuffer(bytes: error.response.bytes)
        headers.begin(status: error.status.code)
        headers.add(.contentType, DoHError.mediaType)
        headers.add(.contentLength, number: body.readableBytes)
        headers.add(.date, date.value)
        respond(on: id, headers: headers, body: body)
    }

    /// Sends a deferred response. `message` is empty if there is none.
    private func deliver(_ message: [UInt8], on id: UInt32) {
        deferredCount -= 1
        guard context != nil else { return }
        if message.isEmpty { send(.noResponse, on: id) } else { send(ByteBuffer(bytes: message), on: id) }
        flush()
    }

    /// - Parameter response: Nil if the listener aborted the request.
    private func finishDelegated(_ id: UInt32, response: DelegatedStream.Response?) {
        guard let exchange = delegated.removeValue(forKey: id) else { return }
        if let response {
            respond(on: id, headers: response.headers, body: response.body)
        } else {
            session.reset(id, .internalError)
        }
        exchange.closed(isUnread: false)
        flush()
    }

    /// Gives each response its own TLS record, because some clients, such as dnsperf 2.10, lose all but one of the
    /// responses in a record. The records still share one write to the socket.
    private func respond(on id: UInt32, headers: HeaderBlock, body: ByteBuffer) {
        if hasUnwrittenResponse, let context, let bytes = session.takeOutput() {
            context.write(wrapOutboundOut(bytes), promise: nil)
            context.triggerUserOutboundEvent(TLSRecordBoundary(), promise: nil)
        }
        hasUnwrittenResponse = true
        session.respond(on: id, headers: headers, body: body)
    }

    /// Writes the output, and closes the connection if nothing is left to do. During a read, this waits for its end.
    private func flush() {
        guard let context, !isReading, !isProcessing else { return }
        writeOutput(context)
        // While the channel is not writable, there may be frames that have not been processed.
        let isInputDone = isInputClosed && deferredCount == 0 && delegated.isEmpty && context.channel.isWritable
        if isInputDone || session.isGoingAway && session.streams.isEmpty { close(context) }
    }

    private func writeOutput(_ context: ChannelHandlerContext) {
        hasUnwrittenResponse = false
        if let bytes = session.takeOutput() { context.write(wrapOutboundOut(bytes), promise: nil) }
        context.flush()
    }

    // MARK: Closing

    /// Closes the connection after its output has been sent.
    private func close(_ context: ChannelHandlerContext) {
        guard self.context != nil else { return }
        stop()
        writeOutput(context)
        closeGracefully(context.channel)
        if hasPendingRead { read(context: context) }
    }

    private func stop() {
        context = nil
        idleTimer?.cancel()
        idleTimer = nil
        let exchanges = delegated.values
        delegated = [:]
        for exchange in exchanges { exchange.closed(isUnread: false) }
    }

    /// To avoid rescheduling on every request, the timer compares against `lastRequest` when it fires.
    private func scheduleIdleTimer(_ context: ChannelHandlerContext) {
        idleTimer = context.eventLoop.assumeIsolated().scheduleTask(deadline: lastRequest + idleTimeout) {
            guard context.eventLoop.now >= self.lastRequest + self.idleTimeout else {
                return self.scheduleIdleTimer(context)
            }
            self.session.counters.count(.idle)
            self.session.goAway(.noError)
            self.close(context)
        }
    }
}
