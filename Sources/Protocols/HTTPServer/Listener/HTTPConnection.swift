import Basics
import NIOCore

/// The channel handler for one HTTP/1.1 connection: it reads requests, runs their handlers and writes the responses.
///
/// Small responses to pipelined requests are batched into one write. If the client is slow to read a batch, later
/// requests wait. Confined to the connection's event loop.
final class HTTPConnection: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let connectionGuard: ConnectionGuard
    private let setup: ConnectionSetup
    /// If set, the response to the first request, after which the connection closes.
    private let rejectionResponse: HTTPResponse?
    private var state = HTTPConnectionState.idle
    private var requests: RequestReader
    /// The current request. `exchange` holds what affects its response, and `request` holds the call and its plan.
    private var exchange = Exchange()
    private var request: PlannedRequest?
    /// The body received so far.
    private var body: [UInt8] = []
    private var reservedBytes = 0

    private var writer = HTTP1ResponseWriter()
    /// Responses that have been serialized but not yet written to the channel.
    private var output = ByteBuffer()
    /// The batched responses that the socket has not accepted yet: their size, and their share of `reservedBytes`.
    private var batch = (bytes: 0, reserved: 0)
    /// The part of `batch` that has been flushed.
    private var flushed = (bytes: 0, reserved: 0)
    /// The bytes written without a promise since the last confirmed write.
    private var unconfirmedBytes = 0
    /// Whether request processing is paused until the flushed batch has been written.
    private var isWaitingForWrite = false

    /// Whether a read is in progress, so `channelReadComplete` will follow.
    private var isReading = false
    /// Whether the request processing loop is running. Prevents reentrancy.
    private var isProcessing = false
    /// Whether a `read` was suppressed for backpressure and must be issued later.
    private var hasPendingRead = false
    private var inputClosed = false
    /// Whether the connection is known to be closed. Cached because querying the channel costs more.
    private var isClosed = false
    /// Whether the server is shutting down, so the connection closes after the requests already received.
    private var isStopping = false
    /// A handle to this connection for other threads. Nil after the handler is removed.
    private var loopBoundSink: LoopBoundSink?
    private var origin = HTTPCall.Origin()
    private var hangCheck: Scheduled<Void>?
    /// Cancels the task that is producing or streaming the current response.
    private var cancelWork: (@Sendable () -> Void)?
    private var cancelsOnShutdown = true

    /// - Parameter refusal: The error response for a connection that is over the limit or lacks required TLS.
    init(connectionGuard: ConnectionGuard, setup: ConnectionSetup, rejectionResponse: HTTPResponse? = nil) {
        self.connectionGuard = connectionGuard
        self.setup = setup
        self.rejectionResponse = rejectionResponse
        requests = RequestReader(limits: setup.limits)
    }

    // MARK: Channel events

    func handlerAdded(context: ChannelHandlerContext) {
        connectionGuard.onQuiesce = { [weak self] in
            self?.isStopping = true
            if self?.cancelsOnShutdown == true { self?.cancelWork?() }
        }
        connectionGuard.onBodyTimeout = { [weak self] in
            guard let self, case .receiving = state else { return false }
            return reject(.bodyTooSlow, context: context)
        }
        loopBoundSink = LoopBoundSink(Sink(self, context), on: context.eventLoop)
        origin = setup.origin(of: context.channel)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        release(reservedBytes)
        cancelWork?()
        cancelWork = nil
        loopBoundSink = nil
        hangCheck?.cancel()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        isReading = true
        guard state != .finished else { return }
        requests.append(unwrapInboundIn(data))
        processRequests(context)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        isReading = false
        flushBatch(context)
        context.fireChannelReadComplete()
    }

    func channelInactive(context: ChannelHandlerContext) {
        isClosed = true
        context.fireChannelInactive()
    }

    func read(context: ChannelHandlerContext) {
        let maxUnread = connectionGuard.charge?.maxUnreadBytes ?? Self.maxUnreadBytes
        hasPendingRead = requests.unread > maxUnread && (isWaitingForWrite || state != .idle && state != .receiving)
        if !hasPendingRead { context.read() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent {
            isStopping = true
            if case .idle = state, !requests.hasBegun, batch.bytes == 0 { closeAfterWrites(context) }
        } else if event as? ChannelEvent == .inputClosed {
            inputClosed = true
            switch state {
            case .idle, .receiving:
                processRequests(context)
                flushBatch(context)
            case .streaming, .handling: cancelWork?()
            case .sending, .finished: break
            }
        } else {
            context.fireUserInboundEventTriggered(event)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { close(context) }

    private func close(_ context: ChannelHandlerContext) {
        isClosed = true
        context.close(promise: nil)
    }

    /// Closes the connection after all pending writes have completed.
    private func closeAfterWrites(_ context: ChannelHandlerContext) {
        guard unconfirmedBytes > 0 else { return close(context) }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer())).assumeIsolated().whenComplete { _ in self.close(context) }
    }

    // MARK: Requests

    /// Processes the buffered requests in order. This loops because recursion would overflow the stack on a long
    /// pipeline of synchronous responses.
    private func processRequests(_ context: ChannelHandlerContext) {
        guard !isProcessing else { return }
        isProcessing = true
        var hasResponded = false
        while !isWaitingForWrite, !isClosed {
            do throws(RequestError) {
                if case .idle = state {
                    guard let head = try requests.nextHead() else { break }
                    receive(head, context)
                } else if case .receiving = state {
                    guard try readBody(context) else { break }
                    dispatch(context)
                    hasResponded = true
                } else {
                    break
                }
            } catch {
                reject(error, context)
            }
        }
        isProcessing = false
        requests.releaseBufferIfEmpty()
        guard !isWaitingForWrite, !isClosed, state == .idle || state == .receiving else { return }
        if inputClosed { return endOfInput(context) }
        guard connectionGuard.charge?.holdHead(capacity: requests.capacity) ?? true else {
            reject(.noMemory(bytes: requests.capacity), context: context)
            return
        }
        if hasResponded, state == .idle { connectionGuard.enter(requests.hasBegun ? .head : .idle) }
        if hasPendingRead { read(context: context) }
    }

    /// Whether more requests are buffered or may still arrive.
    private var hasMoreRequests: Bool { !inputClosed || requests.hasBegun }

    /// Handles the client's half-close.
    private func endOfInput(_ context: ChannelHandlerContext) {
        if state == .receiving || requests.hasBegun {
            reject(.malformed(expected: "a complete request"), context: context)
        } else if batch.bytes == 0 {
            closeAfterWrites(context)
        }
    }

    private func reject(_ error: RequestError, _ context: ChannelHandlerContext) {
        // The head could not be parsed, so its version and method are unknown.
        if case .idle = state { exchange = Exchange() }
        if let rejectionResponse { return sendAndClose(rejectionResponse, context: context) }
        reject(error.rejection(setup.limits), context: context)
    }

    private func receive(_ head: RequestHead, _ context: ChannelHandlerContext) {
        // After an upgrade request or CONNECT, the client may continue in another protocol.
        let staysHTTP: Bool = !head.requestsUpgrade && head.method.text != "CONNECT"
        exchange = Exchange(
            isHTTP10: head.isHTTP10, isHead: head.method == .head, keepAlive: head.keepAlive && staysHTTP)
        if let rejectionResponse { return sendAndClose(rejectionResponse, context: context) }
        let (call, plan): (HTTPCall, HTTPPlan)
        switch setup.plan(head, from: origin) {
        case .refused(let rejection, let rejected):
            reject(rejection, of: rejected, context: context)
            return
        case .accepted(let accepted, let acceptedPlan): (call, plan) = (accepted, acceptedPlan)
        }
        let wantsContinue = head.wantsContinue && !head.isHTTP10 && call.bodyLength != .none
        if case .respond(let response) = plan, !call.bodyLength.shouldDiscard(wantsContinue: wantsContinue) {
            return sendAndClose(response, context: context)
        }
        state = .receiving
        request = PlannedRequest(call: call, plan: plan)
        if call.bodyLength != .none { connectionGuard.enter(.body) }
        if wantsContinue {
            // Queue it after the responses to earlier requests.
            output.writeString(HTTP1ResponseWriter.continueResponse)
        }
    }

    /// Consumes the available body bytes. Returns true if the body is complete and the request has not been rejected.
    private func readBody(_ context: ChannelHandlerContext) throws(RequestError) -> Bool {
        while let chunk = try requests.nextBodyChunk() {
            guard case .read = request?.plan else { continue }
            let limit = setup.limits.bodyLimit(of: request?.call)
            guard body.count + chunk.readableBytes <= limit else {
                reject(.bodyTooLong(limit: limit), of: request?.call, context: context)
                return false
            }
            guard setup.budget.reserve(chunk.readableBytes) else {
                reject(.noMemory(bytes: chunk.readableBytes), of: request?.call, context: context)
                return false
            }
            reservedBytes += chunk.readableBytes
            body.append(contentsOf: chunk.readableBytesView)
        }
        return requests.isBodyComplete
    }

    private func dispatch(_ context: ChannelHandlerContext) {
        guard let loopBoundSink, var request = request.take() else { return }
        state = .handling
        swap(&request.call.body, &body)
        switch request.plan {
        case .respond(let response): return respond(response, context: context)
        case .read(let handle): setup.submit(HTTPJob(call: request.call, handle: handle, sink: loopBoundSink))
        }
        guard case .handling = state else { return }
        connectionGuard.enter(.handling)
        if setup.hangReport.covers(request.call.target) { scheduleHangCheck(context) }
    }

    /// Sends the hang report if a status request is still pending after `hangCheckDelay` and the server has hung.
    private func scheduleHangCheck(_ context: ChannelHandlerContext) {
        hangCheck?.cancel()
        hangCheck = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(setup.limits.hangCheckDelay)) {
            guard case .handling = self.state else { return }
            guard let response = self.setup.hangReport.response() else { return self.scheduleHangCheck(context) }
            self.sendAndClose(response, context: context)
        }
    }

    // MARK: Responses

    func onClose(_ orStop: Bool, _ context: ChannelHandlerContext, _ cancel: @escaping @Sendable () -> Void) {
        guard context.channel.isActive, !inputClosed, !isStopping || !orStop else { return cancel() }
        switch state {
        case .handling, .streaming: (self.cancelWork, self.cancelsOnShutdown) = (cancel, orStop)
        case .idle, .receiving, .sending, .finished: cancel()
        }
    }

    func respond(_ response: HTTPResponse, context: ChannelHandlerContext) {
        guard case .handling = state, !isClosed, isProcessing || context.channel.isActive else { return }
        cancelWork = nil
        hangCheck?.cancel()
        hangCheck = nil
        // A response to HEAD has no body.
        let size = exchange.isHead ? 0 : response.bytes.count
        // Release the request body's memory.
        if reservedBytes > batch.reserved { release(reservedBytes - batch.reserved) }
        if size > 0 {
            guard setup.budget.reserve(size) else {
                reject(.noMemory(bytes: size), context: context)
                return
            }
            reservedBytes += size
        }
        let keepAlive = exchange.keepAlive && hasMoreRequests && !isStopping
        guard keepAlive, batch.bytes + Self.estimatedHeadBytes + size <= Self.maxBatchBytes else {
            state = keepAlive ? .sending : .finished
            return send(response, keepAlive: keepAlive, context)
        }
        writer.write(response, to: exchange, keepAlive: true, into: &output)
        batch = (batch.bytes + Self.estimatedHeadBytes + size, batch.reserved + size)
        state = .idle
        guard !isProcessing else { return }
        connectionGuard.enter(.idle)
        processRequests(context)
        if !isReading { flushBatch(context) }
    }

    /// Flushes the batched responses. If the socket does not accept them immediately, pauses request processing.
    private func flushBatch(_ context: ChannelHandlerContext) {
        guard output.readableBytes > 0 else { return }
        let (bytes, reserved) = (batch.bytes - flushed.bytes, batch.reserved - flushed.reserved)
        if reserved == 0, !isWaitingForWrite, unconfirmedBytes + bytes <= Self.maxUnconfirmedBytes {
            unconfirmedBytes += bytes
            batch.bytes = 0
            context.writeAndFlush(wrapOutboundOut(takeOutput()), promise: nil)
            if inputClosed, state == .idle { endOfInput(context) }
            return
        }
        flushed = batch
        let sent = context.eventLoop.makePromise(of: Void.self)
        sent.futureResult.assumeIsolated().whenSuccess { self.batchWritten(bytes, reserved: reserved, context) }
        context.writeAndFlush(wrapOutboundOut(takeOutput()), promise: sent)
        guard batch.bytes > 0, !isWaitingForWrite else { return }
        isWaitingForWrite = true
        connectionGuard.isSendingBatch = true
        connectionGuard.enter(.sending)
    }

    private func takeOutput() -> ByteBuffer {
        defer { output = ByteBuffer() }
        return output
    }

    /// Handles the completed write of a batch.
    private func batchWritten(_ bytes: Int, reserved: Int, _ context: ChannelHandlerContext) {
        batch = (batch.bytes - bytes, batch.reserved - reserved)
        flushed = (flushed.bytes - bytes, flushed.reserved - reserved)
        unconfirmedBytes = 0
        release(reserved)
        guard batch.bytes == 0 else { return }
        guard isWaitingForWrite else {
            if inputClosed, state == .idle { endOfInput(context) }
            return
        }
        isWaitingForWrite = false
        switch state {
        case .idle: connectionGuard.enter(requests.hasBegun ? .head : .idle)
        case .receiving: connectionGuard.enter(.body)
        case .handling: connectionGuard.enter(.handling)
        // These states manage their own timeout.
        case .sending, .streaming, .finished: break
        }
        connectionGuard.isSendingBatch = false
        processRequests(context)
        if !isReading { flushBatch(context) }
    }

    func stream(_ part: HTTPJob.Part, context: ChannelHandlerContext, done: @escaping (Bool) -> Void) {
        switch (part, state) {
        case (.head(let response), .handling) where context.channel.isActive && !inputClosed:
            flushBatch(context)
            state = .streaming
            // HTTP/1.0 has no chunked encoding, so closing the connection ends the body.
            if exchange.isHTTP10 { exchange.keepAlive = false }
            writer.write(response, to: exchange, keepAlive: exchange.keepAlive && !isStopping, into: &output)
            sendChunk(reserved: 0, context, done)
        case (.chunk(let bytes), .streaming) where context.channel.isActive:
            if exchange.isHead || bytes.isEmpty { return done(true) }
            guard setup.budget.reserve(bytes.count) else {
                setup.counters.count(.answerRefused)
                close(context)
                return done(false)
            }
            reservedBytes += bytes.count
            if exchange.isHTTP10 {
                output.writeBytes(bytes)
            } else {
                HTTP1ResponseWriter.writeChunk(bytes, into: &output)
            }
            sendChunk(reserved: bytes.count, context, done)
        case (.end, .streaming):
            cancelWork = nil
            if !exchange.isHead, !exchange.isHTTP10 { output.writeString(HTTP1ResponseWriter.lastChunk) }
            state = exchange.keepAlive ? .sending : .finished
            sendLastChunk(takeOutput(), keepAlive: exchange.keepAlive, context)
            done(true)
        case (.abort, .streaming):
            close(context)
            done(true)
        case (.head, _):
            // The client disconnected before the stream started.
            close(context)
            done(false)
        default:
            done(false)
        }
    }

    private func sendChunk(reserved: Int, _ context: ChannelHandlerContext, _ done: @escaping (Bool) -> Void) {
        connectionGuard.enter(.sending)
        context.writeAndFlush(wrapOutboundOut(takeOutput())).assumeIsolated().whenComplete { result in
            self.release(reserved)
            guard case .success = result else { return done(false) }
            if case .streaming = self.state { self.connectionGuard.enter(.handling) }
            done(true)
        }
    }

    /// Sends a response on its own, after any batched ones.
    private func send(_ response: HTTPResponse, keepAlive: Bool, _ context: ChannelHandlerContext) {
        flushBatch(context)
        connectionGuard.enter(.sending)
        let isShort: Bool = response.bytes.count <= Self.maxBatchBytes
        writer.write(response, to: exchange, keepAlive: keepAlive, withBody: isShort, into: &output)
        var chunk = takeOutput()
        if isShort { return sendLastChunk(chunk, keepAlive: keepAlive, context) }
        var rest = ByteBuffer(bytes: exchange.body(of: response))
        while let next = rest.readSlice(length: min(Self.writeChunkBytes, rest.readableBytes)), next.readableBytes > 0 {
            let connectionGuard = connectionGuard
            context.write(wrapOutboundOut(chunk)).assumeIsolated().whenSuccess { connectionGuard.enter(.sending) }
            chunk = next
        }
        sendLastChunk(chunk, keepAlive: keepAlive, context)
    }

    private func sendLastChunk(_ chunk: ByteBuffer, keepAlive: Bool, _ context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(chunk)).assumeIsolated().whenComplete { _ in
            self.responseWritten(keepAlive: keepAlive, context)
        }
    }

    /// Handles the completed write of an unbatched response. Only now is the next request processed, so that a client
    /// that pipelines without reading cannot make responses pile up.
    private func responseWritten(keepAlive: Bool, _ context: ChannelHandlerContext) {
        release(reservedBytes - batch.reserved)
        guard context.channel.isActive else { return }
        if isStopping { return close(context) }
        guard keepAlive, hasMoreRequests else {
            state = .finished
            // Even a client that has announced its last request may still send a blank line (RFC 9112 §2.2, §9.6).
            return connectionGuard.linger()
        }
        state = .idle
        connectionGuard.enter(.idle)
        processRequests(context)
        if !isReading { flushBatch(context) }
    }

    private func release(_ bytes: Int) {
        // The memory was already released if the connection has closed.
        let released = min(bytes, reservedBytes)
        guard released > 0 else { return }
        setup.budget.release(released)
        reservedBytes -= released
    }

    // MARK: Errors

    /// Sends an error response and then closes the connection. Returns false, and closes it immediately, if the
    /// responder has no such response.
    @discardableResult
    private func reject(_ reason: RequestRejection, of call: HTTPCall? = nil, context: ChannelHandlerContext) -> Bool {
        setup.counters.count(reason)
        guard let response = setup.response(to: reason, of: call) else {
            close(context)
            return false
        }
        sendAndClose(response, context: context)
        return true
    }

    /// Sends a response and then closes the connection.
    private func sendAndClose(_ response: HTTPResponse, context: ChannelHandlerContext) {
        state = .finished
        cancelWork?()
        cancelWork = nil
        request = nil
        body = []
        requests.discardInput()
        send(response, keepAlive: false, context)
    }
}
