import NIOCore

/// TLS in a channel's pipeline: octets of TLS towards the socket, text towards everybody else.
///
/// Text that was not flushed waits until there is a record's worth, so that small writes share records; then it becomes
/// octets that the channel counts, so that `isWritable` and promises mean what they mean without TLS.
final class TLSHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum State {
        case waits, shakesHands, isOpen
        /// The last octets are on their way, or were.
        case isClosed
    }

    /// What fits into a record (RFC 8446 §5.1).
    private static let recordOctets = 1 << 14
    /// How much text is encrypted at once, so that a great write does not need its length a second time.
    private static let pieceOctets = 1 << 18
    /// How much text may wait for the end of the handshake.
    static let waitingOctetsMax = 1 << 20
    /// How long the last octets may take when a connection is closed.
    private static let closingLimit = TimeAmount.milliseconds(500)

    /// How long the other side may take to read why it was refused.
    private static let refusalLimit = TimeAmount.seconds(1)
    /// How much of TLS's own words may wait for a peer that does not read, and yet asks for more.
    private static let unreadWordsMax = 1 << 16

    /// Nil until the handshake is over.
    private(set) var agreement: TLSAgreement?

    private let session: TLSSession
    /// Of a client, whom it has asked for.
    private let host: String?
    private let handshakeLimit: TimeAmount?
    private var state = State.waits
    private var timer: Scheduled<Void>?

    private var text = ByteBuffer()
    private var promise: EventLoopPromise<Void>?
    /// What was asked for within the handshake.
    private var waitingFlush = false
    private var waitingEnd: (isAsked: Bool, promise: EventLoopPromise<Void>?) = (false, nil)

    private var hasSentEnd = false
    private var hasReceivedEnd = false
    private var hasToldEnd = false
    /// Whether somebody has asked for text and got none since.
    private var wantsText = false
    /// The last word is an alert; what still comes is dropped.
    private var isRefusing = false
    /// Octets of TLS's own words since the peer was last known to read.
    private var unreadWords = 0

    private init(_ session: TLSSession, host: String?, handshakeLimit: TimeAmount?) {
        self.session = session
        self.host = host
        self.handshakeLimit = handshakeLimit
    }

    /// Puts TLS into a channel's pipeline.
    static func secure(
        _ channel: any Channel, _ context: TLSContext, host: String?, handshakeLimit: TimeAmount?,
        position: ChannelPipeline.SynchronousOperations.Position = .last
    ) throws {
        let session: TLSSession
        do {
            session = try TLSSession(context, host: host.map { TLSHost($0) })
        } catch {
            throw TLSFault(error, context, host: host)
        }
        let handler = TLSHandler(session, host: host, handshakeLimit: handshakeLimit)
        try channel.pipeline.syncOperations.addHandler(handler, position: position)
    }

    // MARK: The handshake

    func handlerAdded(context: ChannelHandlerContext) {
        if context.channel.isActive { begin(context) }
    }

    func channelActive(context: ChannelHandlerContext) {
        begin(context)
        context.fireChannelActive()
    }

    private func begin(_ context: ChannelHandlerContext) {
        guard state == .waits else { return }
        state = .shakesHands
        if let handshakeLimit {
            timer = context.eventLoop.assumeIsolated().scheduleTask(in: handshakeLimit) {
                self.fail(context, TLSFault("no TLS handshake within \(handshakeLimit.nanoseconds / 1_000_000) ms"))
            }
        }
        advance(context)
        // Without automatic reading nobody else asks for the other side's part.
        context.read()
    }

    /// Does what can be done with the octets that have come.
    private func advance(_ context: ChannelHandlerContext) {
        if state == .shakesHands {
            do {
                guard try session.handshake() else {
                    send(context)
                    return
                }
            } catch {
                return fail(context, TLSFault(error, session.context, host: host))
            }
            send(context)
            open(context)
        }
        guard state == .isOpen else { return }
        var text = context.channel.allocator.buffer(capacity: 0)
        let reading = session.read(into: &text)
        let words = send(context)
        unreadWords = context.channel.isWritable ? 0 : unreadWords + words
        guard unreadWords <= Self.unreadWordsMax else {
            return fail(context, TLSFault("the peer keeps sending TLS control messages without reading the replies"))
        }
        if text.readableBytes > 0 {
            wantsText = false
            context.fireChannelRead(wrapInboundOut(text))
        }
        switch reading {
        case .waits: return
        case .ended: hasReceivedEnd = true
        case .failed(let failure): fail(context, TLSFault(failure, session.context, host: host))
        }
    }

    private func open(_ context: ChannelHandlerContext) {
        timer?.cancel()
        state = .isOpen
        let agreement = session.agreement
        self.agreement = agreement
        context.fireUserInboundEventTriggered(agreement)
        if waitingFlush { flush(context: context) }
        if waitingEnd.isAsked {
            let promise = waitingEnd.promise
            waitingEnd.promise = nil
            close(context: context, mode: .output, promise: promise)
        }
    }

    // MARK: Reading

    func read(context: ChannelHandlerContext) {
        wantsText = true
        context.read()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard state == .shakesHands || state == .isOpen, !hasReceivedEnd else { return }
        do {
            try session.receive(unwrapInboundIn(data))
        } catch {
            return fail(context, TLSFault(error, session.context, host: host))
        }
        advance(context)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        // Octets that made no text yet do not answer who has asked for some.
        if state == .shakesHands || isRefusing || wantsText, !hasReceivedEnd { context.read() }
        context.fireChannelReadComplete()
        // After that, since others flush their answers when they have read everything.
        if hasReceivedEnd, !hasToldEnd { tellEnd(context) }
    }

    /// The other side sends nothing more, and has said so.
    private func tellEnd(_ context: ChannelHandlerContext) {
        hasToldEnd = true
        let staysOpen = try? context.channel.syncOptions?.getOption(.allowRemoteHalfClosure)
        if staysOpen == true, !hasSentEnd {
            context.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        } else {
            close(context: context, mode: .all, promise: nil)
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event as? ChannelEvent == .inputClosed else { return context.fireUserInboundEventTriggered(event) }
        if isRefusing { return context.close(promise: nil) }
        // The socket's end says nothing new after that of TLS, and is a cut without it.
        cut(context)
    }

    func channelInactive(context: ChannelHandlerContext) {
        cut(context)
        stop(ChannelError.ioOnClosedChannel)
        context.fireChannelInactive()
    }

    func handlerRemoved(context: ChannelHandlerContext) { stop(ChannelError.ioOnClosedChannel) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // A reset within the handshake says no more than its end does.
        if state == .shakesHands, error is IOError { cut(context) } else { context.fireErrorCaught(error) }
    }

    private func cut(_ context: ChannelHandlerContext) {
        guard !hasReceivedEnd else { return }
        switch state {
        case .shakesHands: fail(context, .cutHandshake(session.context))
        case .isOpen: fail(context, .truncated(session.context))
        case .waits, .isClosed: return
        }
    }

    // MARK: Writing

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard state != .isClosed, !hasSentEnd, !waitingEnd.isAsked else {
            promise?.fail(state == .isClosed ? ChannelError.ioOnClosedChannel : ChannelError.outputClosed)
            return
        }
        var added = unwrapOutboundIn(data)
        self.promise.setOrCascade(to: promise)
        if text.readableBytes == 0 { text = added } else { text.writeBuffer(&added) }
        if state == .isOpen {
            if text.readableBytes >= Self.recordOctets { encrypt(context) }
        } else if text.readableBytes > Self.waitingOctetsMax {
            fail(
                context,
                TLSFault("more than \(Self.waitingOctetsMax) bytes were queued before the TLS handshake completed"))
        }
    }

    func flush(context: ChannelHandlerContext) {
        guard state == .isOpen else {
            waitingFlush = true
            return
        }
        encrypt(context)
        context.flush()
    }

    /// Gives the waiting text to the channel, as octets of TLS.
    private func encrypt(_ context: ChannelHandlerContext) {
        var text = ByteBuffer()
        swap(&text, &self.text)
        let promise = promise
        self.promise = nil
        while let piece = text.readSlice(length: min(text.readableBytes, Self.pieceOctets)), piece.readableBytes > 0 {
            do {
                try session.write(piece)
            } catch {
                let fault = TLSFault(error, session.context, host: host)
                promise?.fail(fault)
                return fail(context, fault)
            }
            guard let octets = session.takeOutput(context.channel.allocator) else { continue }
            context.write(wrapOutboundOut(octets), promise: text.readableBytes == 0 ? promise : nil)
            if text.readableBytes == 0 { return }
        }
        // Nothing was written; its promise still comes after those before it.
        if let promise { context.write(wrapOutboundOut(text), promise: promise) }
    }

    /// Sends what TLS itself has to say; returns how many octets that are.
    @discardableResult
    private func send(_ context: ChannelHandlerContext) -> Int {
        guard let octets = session.takeOutput(context.channel.allocator) else { return 0 }
        context.writeAndFlush(wrapOutboundOut(octets), promise: nil)
        return octets.readableBytes
    }

    // MARK: The end

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        switch (mode, state) {
        case (.output, .isOpen), (.all, .isOpen): end(context, mode, promise)
        case (.output, .shakesHands): waitingEnd = (true, promise)
        default:
            if mode == .all { stop(ChannelError.ioOnClosedChannel) }
            context.close(mode: mode, promise: promise)
        }
    }

    /// Says that nothing more comes, and closes when that is sent.
    private func end(_ context: ChannelHandlerContext, _ mode: CloseMode, _ promise: EventLoopPromise<Void>?) {
        // What was not flushed is not sent, as without TLS.
        failWaiting(mode == .all ? ChannelError.ioOnClosedChannel : ChannelError.outputClosed)
        if !hasSentEnd { session.end() }
        hasSentEnd = true
        let sent = context.eventLoop.makePromise(of: Void.self)
        if mode == .all {
            state = .isClosed
            // Nobody waits longer for a peer that does not read.
            timer = context.eventLoop.scheduleTask(in: Self.closingLimit) { sent.succeed() }
        }
        sent.futureResult.assumeIsolated().whenComplete { _ in
            if mode == .all { self.timer?.cancel() }
            if context.channel.isActive {
                context.close(mode: mode, promise: promise)
            } else {
                // The other side was faster.
                promise?.succeed()
            }
        }
        // An empty write, too, is done when those before it are.
        let octets = session.takeOutput(context.channel.allocator) ?? ByteBuffer()
        context.writeAndFlush(wrapOutboundOut(octets), promise: sent)
    }

    /// Ends the connection because of a fault.
    private func fail(_ context: ChannelHandlerContext, _ fault: TLSFault) {
        guard state != .isClosed else { return }
        let isRefusal = state == .shakesHands && !session.context.side.isClient
        // The alert that says why, when there is one.
        let hasWord = send(context) > 0
        stop(fault)
        context.fireErrorCaught(fault)
        guard isRefusal, hasWord, context.channel.isActive else { return context.close(promise: nil) }
        // A client may have sent its request already. To close with that unread would reset the connection, and the
        // client might never see the alert.
        isRefusing = true
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: Self.refusalLimit) { context.close(promise: nil) }
        context.close(mode: .output, promise: nil)
        context.read()
    }

    /// Nothing goes in or out any more.
    private func stop(_ error: any Error) {
        state = .isClosed
        timer?.cancel()
        failWaiting(error)
        let promise = waitingEnd.promise
        waitingEnd.promise = nil
        promise?.fail(error)
    }

    private func failWaiting(_ error: any Error) {
        text = ByteBuffer()
        let promise = promise
        self.promise = nil
        promise?.fail(error)
    }
}
