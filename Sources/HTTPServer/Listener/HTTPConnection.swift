import Basics
import NIOCore

/// One HTTP/1.1 connection: collects a request, has it answered, sends the answer, and goes on with the next.
///
/// Small answers to requests that were read together are sent together, ahead of what the client takes; it must have
/// taken them all before a request that is read later is answered. Lives on the connection's event loop.
final class HTTPConnection: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// Bytes of an answer that are sent under one deadline.
    static let pieceBytes = 262_144
    /// Bytes of answers that are written before they are sent together; a system call for each would cost more than
    /// the rest of a small answer. One that does not fit is sent by itself, and the next request waits for it.
    static let aheadBytes = 65_536
    /// Bytes of answers without a body that are sent without a word from the socket that it has taken them: to hear of
    /// it costs as much as such an answer.
    private static let unheardBytes = 32_768
    /// What a head counts for among them.
    private static let headBytes = 512
    /// What is read while a request is answered; a client that sends more has to wait.
    private static let unreadBytes = 65_536

    private let connectionGuard: ConnectionGuard
    private let setup: ConnectionSetup
    /// What the first request is told, and then the connection ends.
    private let refusal: HTTPAnswer?
    private var state = HTTPConnectionState.idle
    private var requests: RequestReader
    /// The request under way, and what its head has led to.
    private var exchange = Exchange()
    private var request: PlannedRequest?
    /// What has come of its body.
    private var body: [UInt8] = []
    private var heldHere = 0

    private var writer = AnswerWriter()
    /// Answers that are written and not sent.
    private var output = ByteBuffer()
    /// Of the answers that have ended for us and that the client has not taken: their bytes, and those of `heldHere`
    /// among them.
    private var ahead = (bytes: 0, held: 0)
    /// Bytes that were sent since the socket was last heard to have taken all.
    private var unheard = 0
    /// The answers ahead are sent, and requests wait until the client has taken them.
    private var isHeldUp = false

    /// More of what was read from the socket may come before `channelReadComplete`.
    private var isReading = false
    /// Within the loop of `goOn`.
    private var isGoingOn = false
    /// Somebody wants to read, and was told to wait.
    private var owesRead = false
    private var inputClosed = false
    /// The connection has ended, as far as this handler knows; to ask the channel costs more.
    private var isClosed = false
    /// The server ends: what has come of requests is answered, and no more.
    private var isStopping = false
    /// This connection for other threads; nil once it has ended.
    private var bound: BoundTaker?
    private var origin = HTTPCall.Origin()
    private var healthCheck: Scheduled<Void>?
    /// Ends what makes the pieces of the answer under way, or the wait for one.
    private var whenGone: (@Sendable () -> Void)?
    private var endsAtStop = true

    /// - Parameter refusal: for a connection that is one too many.
    init(connectionGuard: ConnectionGuard, setup: ConnectionSetup, refusal: HTTPAnswer? = nil) {
        self.connectionGuard = connectionGuard
        self.setup = setup
        self.refusal = refusal
        requests = RequestReader(limits: setup.limits)
    }

    // MARK: The channel

    func handlerAdded(context: ChannelHandlerContext) {
        connectionGuard.whenQuiescing = { [weak self] in
            self?.isStopping = true
            if self?.endsAtStop == true { self?.whenGone?() }
        }
        connectionGuard.whenBodyIsLate = { [weak self] in
            guard let self, case .receiving = state else { return false }
            return refuse(.bodyTooSlow, context: context)
        }
        bound = BoundTaker(Taker(self, context), on: context.eventLoop)
        origin = setup.origin(of: context.channel)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        release(heldHere)
        whenGone?()
        whenGone = nil
        bound = nil
        healthCheck?.cancel()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        isReading = true
        guard state != .finished else { return }
        requests.append(unwrapInboundIn(data))
        goOn(context)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        isReading = false
        flushAhead(context)
        context.fireChannelReadComplete()
    }

    func channelInactive(context: ChannelHandlerContext) {
        isClosed = true
        context.fireChannelInactive()
    }

    func read(context: ChannelHandlerContext) {
        owesRead = requests.unread > Self.unreadBytes && (isHeldUp || state != .idle && state != .receiving)
        if !owesRead { context.read() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent {
            isStopping = true
            if case .idle = state, !requests.hasBegun, ahead.bytes == 0 { closeWhenTaken(context) }
        } else if event as? ChannelEvent == .inputClosed {
            inputClosed = true
            switch state {
            case .idle, .receiving:
                goOn(context)
                flushAhead(context)
            case .streaming, .answering: whenGone?()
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

    /// Ends the connection when the socket has taken all that was sent.
    private func closeWhenTaken(_ context: ChannelHandlerContext) {
        guard unheard > 0 else { return close(context) }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer())).assumeIsolated().whenComplete { _ in self.close(context) }
    }

    // MARK: Requests

    /// Has all requests answered that are there, one after the other.
    ///
    /// A request that is answered at once has its answer when the call inside returns; the loop goes on then, since
    /// calls within calls would fill the stack.
    private func goOn(_ context: ChannelHandlerContext) {
        guard !isGoingOn else { return }
        isGoingOn = true
        var hasAnswered = false
        while !isHeldUp, !isClosed {
            do throws(RequestError) {
                if case .idle = state {
                    guard let head = try requests.nextHead() else { break }
                    receive(head, context)
                } else if case .receiving = state {
                    guard try readBody(context) else { break }
                    dispatch(context)
                    hasAnswered = true
                } else {
                    break
                }
            } catch {
                refuse(error, context)
            }
        }
        isGoingOn = false
        requests.rest()
        guard !isHeldUp, !isClosed, state == .idle || state == .receiving else { return }
        if inputClosed { return endOfInput(context) }
        if hasAnswered, state == .idle { connectionGuard.enter(requests.hasBegun ? .head : .idle) }
        if owesRead { read(context: context) }
    }

    /// Whether requests may come, or have come and wait.
    private var hasMoreRequests: Bool { !inputClosed || requests.hasBegun }

    /// The client has sent all that it will send.
    private func endOfInput(_ context: ChannelHandlerContext) {
        if state == .receiving || requests.hasBegun {
            refuse(.malformed(expected: "a complete request"), context: context)
        } else if ahead.bytes == 0 {
            closeWhenTaken(context)
        }
    }

    private func refuse(_ error: RequestError, _ context: ChannelHandlerContext) {
        // What it was cannot be known.
        if case .idle = state { exchange = Exchange() }
        if let refusal { return last(refusal, context: context) }
        refuse(error.fault(setup.limits), context: context)
    }

    private func receive(_ head: RequestHead, _ context: ChannelHandlerContext) {
        exchange = Exchange(
            isHTTP10: head.isHTTP10, isHead: head.method == .head,
            // The client may go on in that protocol.
            keepsAlive: head.keepsAlive && !head.asksForUpgrade && head.method.text != "CONNECT")
        if let refusal { return last(refusal, context: context) }
        let (call, plan): (HTTPCall, HTTPPlan)
        switch setup.plan(head, from: origin) {
        case .refused(let fault, let refused):
            refuse(fault, of: refused, context: context)
            return
        case .taken(let taken, let itsPlan): (call, plan) = (taken, itsPlan)
        }
        let wantsContinue = head.wantsContinue && !head.isHTTP10 && call.bodyLength != .none
        if case .answer(let answer) = plan, !call.bodyLength.isReadAway(wantsContinue: wantsContinue) {
            return last(answer, context: context)
        }
        state = .receiving
        request = PlannedRequest(call: call, plan: plan)
        if call.bodyLength != .none { connectionGuard.enter(.body) }
        if wantsContinue {
            // Behind the answers to earlier requests.
            output.writeString(AnswerWriter.goOn)
        }
    }

    /// Takes what has come of the body. Whether that is all, and the request is still to be answered.
    private func readBody(_ context: ChannelHandlerContext) throws(RequestError) -> Bool {
        while let octets = try requests.nextOfBody() {
            guard case .read = request?.plan else { continue }
            let bound = setup.limits.bodyLimit(of: request?.call)
            guard body.count + octets.readableBytes <= bound else {
                refuse(.bodyTooLong(bound: bound), of: request?.call, context: context)
                return false
            }
            guard setup.held.reserve(octets.readableBytes) else {
                refuse(.noMemory(octets: octets.readableBytes), of: request?.call, context: context)
                return false
            }
            heldHere += octets.readableBytes
            body.append(contentsOf: octets.readableBytesView)
        }
        return requests.isWhole
    }

    private func dispatch(_ context: ChannelHandlerContext) {
        guard let bound, var request = request.take() else { return }
        state = .answering
        swap(&request.call.body, &body)
        switch request.plan {
        case .answer(let answer): return answered(answer, context: context)
        case .read(let handle): setup.submit(HTTPJob(call: request.call, handle: handle, taker: bound))
        }
        guard case .answering = state else { return }
        connectionGuard.enter(.answering)
        if setup.hangReport.covers(request.call.target) { checkHealth(context) }
    }

    /// Answers in the place of a server that hangs, to those who ask how it is.
    private func checkHealth(_ context: ChannelHandlerContext) {
        healthCheck?.cancel()
        healthCheck = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(setup.limits.healthTime)) {
            guard case .answering = self.state else { return }
            guard let answer = self.setup.hangReport.answer() else { return self.checkHealth(context) }
            self.last(answer, context: context)
        }
    }

    // MARK: Answers

    /// This connection, for those who make answers.
    private final class Taker: AnswerTaker {
        let connection: HTTPConnection
        let context: ChannelHandlerContext

        init(_ connection: HTTPConnection, _ context: ChannelHandlerContext) {
            self.connection = connection
            self.context = context
        }

        func wait(endsAtStop: Bool, whenGone: @escaping @Sendable () -> Void) {
            connection.wait(endsAtStop, context, whenGone)
        }
        func answered(_ answer: HTTPAnswer) { connection.answered(answer, context: context) }
        func stream(_ part: HTTPJob.Part, done: @escaping (Bool) -> Void) {
            connection.stream(part, context: context, done: done)
        }
    }

    private func wait(_ atStop: Bool, _ context: ChannelHandlerContext, _ whenGone: @escaping @Sendable () -> Void) {
        guard context.channel.isActive, !inputClosed, !isStopping || !atStop else { return whenGone() }
        switch state {
        case .answering, .streaming: (self.whenGone, self.endsAtStop) = (whenGone, atStop)
        case .idle, .receiving, .sending, .finished: whenGone()
        }
    }

    private func answered(_ answer: HTTPAnswer, context: ChannelHandlerContext) {
        guard case .answering = state, !isClosed, isGoingOn || context.channel.isActive else { return }
        whenGone = nil
        healthCheck?.cancel()
        healthCheck = nil
        // A HEAD gets the length and no more.
        let size = exchange.isHead ? 0 : answer.bytes.count
        // The request is done with.
        if heldHere > ahead.held { release(heldHere - ahead.held) }
        if size > 0 {
            guard setup.held.reserve(size) else {
                refuse(.noMemory(octets: size), context: context)
                return
            }
            heldHere += size
        }
        let keepsAlive = exchange.keepsAlive && hasMoreRequests && !isStopping
        guard keepsAlive, ahead.bytes + Self.headBytes + size <= Self.aheadBytes else {
            state = keepsAlive ? .sending : .finished
            return send(answer, keepsAlive: keepsAlive, context)
        }
        writer.write(answer, to: exchange, keepsAlive: true, into: &output)
        ahead = (ahead.bytes + Self.headBytes + size, ahead.held + size)
        state = .idle
        guard !isGoingOn else { return }
        connectionGuard.enter(.idle)
        goOn(context)
        if !isReading { flushAhead(context) }
    }

    /// Sends what is written ahead; a client that does not take it at once is waited for.
    private func flushAhead(_ context: ChannelHandlerContext) {
        guard output.readableBytes > 0 else { return }
        let (bytes, held) = ahead
        if held == 0, !isHeldUp, unheard + bytes <= Self.unheardBytes {
            unheard += bytes
            ahead.bytes = 0
            context.writeAndFlush(wrapOutboundOut(takeOutput()), promise: nil)
            if inputClosed, state == .idle { endOfInput(context) }
            return
        }
        let sent = context.eventLoop.makePromise(of: Void.self)
        sent.futureResult.assumeIsolated().whenSuccess { self.taken(bytes, held: held, context) }
        context.writeAndFlush(wrapOutboundOut(takeOutput()), promise: sent)
        guard ahead.bytes > 0, !isHeldUp else { return }
        isHeldUp = true
        connectionGuard.isSendingAhead = true
        connectionGuard.enter(.sending)
    }

    private func takeOutput() -> ByteBuffer {
        defer { output = ByteBuffer() }
        return output
    }

    /// The client has the answers ahead.
    private func taken(_ bytes: Int, held: Int, _ context: ChannelHandlerContext) {
        ahead = (ahead.bytes - bytes, ahead.held - held)
        unheard = 0
        release(held)
        guard ahead.bytes == 0 else { return }
        guard isHeldUp else {
            if inputClosed, state == .idle { endOfInput(context) }
            return
        }
        isHeldUp = false
        switch state {
        case .idle: connectionGuard.enter(requests.hasBegun ? .head : .idle)
        case .receiving: connectionGuard.enter(.body)
        case .answering: connectionGuard.enter(.answering)
        // What is sent now has a deadline of its own.
        case .sending, .streaming, .finished: break
        }
        connectionGuard.isSendingAhead = false
        goOn(context)
        if !isReading { flushAhead(context) }
    }

    private func stream(_ part: HTTPJob.Part, context: ChannelHandlerContext, done: @escaping (Bool) -> Void) {
        switch (part, state) {
        case (.head(let answer), .answering) where context.channel.isActive && !inputClosed:
            flushAhead(context)
            state = .streaming
            // HTTP/1.0 has no chunks: the end of the connection is the end of the body.
            if exchange.isHTTP10 { exchange.keepsAlive = false }
            writer.write(answer, to: exchange, keepsAlive: exchange.keepsAlive && !isStopping, into: &output)
            sendPiece(held: 0, context, done)
        case (.piece(let bytes), .streaming) where context.channel.isActive:
            if exchange.isHead || bytes.isEmpty { return done(true) }
            guard setup.held.reserve(bytes.count) else {
                setup.counters.count(.answerRefused)
                close(context)
                return done(false)
            }
            heldHere += bytes.count
            if exchange.isHTTP10 { output.writeBytes(bytes) } else { AnswerWriter.writeChunk(bytes, into: &output) }
            sendPiece(held: bytes.count, context, done)
        case (.end, .streaming):
            whenGone = nil
            if !exchange.isHead, !exchange.isHTTP10 { output.writeString(AnswerWriter.lastChunk) }
            state = exchange.keepsAlive ? .sending : .finished
            sendLastPiece(takeOutput(), keepsAlive: exchange.keepsAlive, context)
            done(true)
        case (.breakOff, .streaming):
            close(context)
            done(true)
        case (.head, _):
            // The client has gone before its wait began: nobody reads an answer.
            close(context)
            done(false)
        default:
            done(false)
        }
    }

    private func sendPiece(held: Int, _ context: ChannelHandlerContext, _ done: @escaping (Bool) -> Void) {
        connectionGuard.enter(.sending)
        context.writeAndFlush(wrapOutboundOut(takeOutput())).assumeIsolated().whenComplete { result in
            self.release(held)
            guard case .success = result else { return done(false) }
            if case .streaming = self.state { self.connectionGuard.enter(.answering) }
            done(true)
        }
    }

    /// Sends an answer by itself, behind those ahead.
    private func send(_ answer: HTTPAnswer, keepsAlive: Bool, _ context: ChannelHandlerContext) {
        flushAhead(context)
        connectionGuard.enter(.sending)
        writer.write(answer, to: exchange, keepsAlive: keepsAlive, withBody: false, into: &output)
        var piece = takeOutput()
        var rest = ByteBuffer(bytes: exchange.body(of: answer))
        while let next = rest.readSlice(length: min(Self.pieceBytes, rest.readableBytes)), next.readableBytes > 0 {
            let connectionGuard = connectionGuard
            context.write(wrapOutboundOut(piece)).assumeIsolated().whenSuccess { connectionGuard.enter(.sending) }
            piece = next
        }
        sendLastPiece(piece, keepsAlive: keepsAlive, context)
    }

    private func sendLastPiece(_ piece: ByteBuffer, keepsAlive: Bool, _ context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(piece)).assumeIsolated().whenComplete { _ in
            self.sent(keepsAlive: keepsAlive, context)
        }
    }

    /// The client has an answer that was sent by itself. Only now the next request is answered: a client that asks on
    /// without reading would have the server hold answer upon answer.
    private func sent(keepsAlive: Bool, _ context: ChannelHandlerContext) {
        release(heldHere - ahead.held)
        guard context.channel.isActive else { return }
        if isStopping { return close(context) }
        guard keepsAlive, hasMoreRequests else {
            state = .finished
            return connectionGuard.linger()
        }
        state = .idle
        connectionGuard.enter(.idle)
        goOn(context)
        if !isReading { flushAhead(context) }
    }

    private func release(_ bytes: Int) {
        // Nothing is left of it where the connection has ended meanwhile.
        let released = min(bytes, heldHere)
        guard released > 0 else { return }
        setup.held.release(released)
        heldHere -= released
    }

    // MARK: Refusals

    /// Refuses a request; the answer is the last of its connection.
    ///
    /// - Returns: false when there is nothing to say, and the connection is closed.
    @discardableResult
    private func refuse(_ fault: RequestFault, of call: HTTPCall? = nil, context: ChannelHandlerContext) -> Bool {
        setup.counters.count(fault)
        guard let answer = setup.response(to: fault, of: call) else {
            close(context)
            return false
        }
        last(answer, context: context)
        return true
    }

    /// Sends the last answer of the connection.
    private func last(_ answer: HTTPAnswer, context: ChannelHandlerContext) {
        state = .finished
        whenGone?()
        whenGone = nil
        request = nil
        body = []
        requests.drop()
        send(answer, keepsAlive: false, context)
    }
}
