import NIOCore

/// A channel handler that encrypts outbound and decrypts inbound data.
///
/// Unflushed plaintext is buffered up to one record, so that small writes share records. It is then encrypted and
/// passed to the channel, so `isWritable` and write promises behave as they do without TLS.
final class TLSHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum State {
        case idle, handshaking, active
        /// The connection is closing or closed.
        case closed
    }

    /// The maximum plaintext size of a record (RFC 8446 §5.1).
    private static let recordBytes = 1 << 14
    /// How much plaintext is encrypted at a time, so that a large write is not held in memory twice.
    private static let chunkBytes = 1 << 18
    /// The maximum plaintext that may be buffered before the handshake completes.
    static let maxPendingBytes = 1 << 20
    /// How long `close` waits for the final writes.
    private static let closeTimeout = TimeAmount.milliseconds(500)

    /// How long a rejected client has to read the alert.
    private static let alertTimeout = TimeAmount.seconds(1)
    /// The maximum bytes of TLS control messages queued for a peer that keeps triggering them without reading.
    private static let maxUnreadControlBytes = 1 << 16

    /// Nil until the handshake completes.
    private(set) var handshakeResult: TLSHandshakeResult?

    private let session: TLSSession
    /// The host that a client connects to. Nil on a server.
    private let host: String?
    private let handshakeLimit: TimeAmount?
    private var state = State.idle
    private var timer: Scheduled<Void>?
    private var inputBuffer = ReusableBuffer()

    /// Outbound plaintext that has not been encrypted yet. `promise` completes when it has been written.
    private var plaintext = ByteBuffer()
    private var promise: EventLoopPromise<Void>?
    /// A flush and an output close that were requested during the handshake.
    private var hasPendingFlush = false
    private var pendingShutdown: (isRequested: Bool, promise: EventLoopPromise<Void>?) = (false, nil)

    /// Whether close_notify has been sent, received, and reported to the pipeline, respectively.
    private var hasSentCloseNotify = false
    private var hasReceivedCloseNotify = false
    private var hasReportedCloseNotify = false
    /// Whether a `read` is outstanding that has not produced plaintext yet.
    private var wantsPlaintext = false
    /// Whether a fatal alert has been sent and further input is being discarded.
    private var isDiscardingInput = false
    /// The bytes of TLS control messages written since the channel was last writable.
    private var unreadControlBytes = 0

    private init(_ session: TLSSession, host: String?, handshakeLimit: TimeAmount?) {
        self.session = session
        self.host = host
        self.handshakeLimit = handshakeLimit
    }

    /// Adds a TLS handler to a channel's pipeline.
    static func secure(
        _ channel: any Channel, _ context: TLSContext, host: String?, handshakeLimit: TimeAmount?,
        position: ChannelPipeline.SynchronousOperations.Position = .last
    ) throws {
        let session: TLSSession
        do {
            session = try TLSSession(context, host: host.map { TLSHost($0) })
        } catch {
            throw TLSError(error, context, host: host)
        }
        let handler = TLSHandler(session, host: host, handshakeLimit: handshakeLimit)
        try channel.pipeline.syncOperations.addHandler(handler, position: position)
    }

    // MARK: Handshake

    func handlerAdded(context: ChannelHandlerContext) {
        if context.channel.isActive { begin(context) }
    }

    func channelActive(context: ChannelHandlerContext) {
        begin(context)
        context.fireChannelActive()
    }

    private func begin(_ context: ChannelHandlerContext) {
        guard state == .idle else { return }
        state = .handshaking
        if let handshakeLimit {
            timer = context.eventLoop.assumeIsolated().scheduleTask(in: handshakeLimit) {
                self.fail(context, TLSError("no TLS handshake within \(handshakeLimit.nanoseconds / 1_000_000) ms"))
            }
        }
        advance(context)
        // With `autoRead` off, nothing else would read the peer's handshake messages.
        context.read()
    }

    /// Advances the handshake and decrypts the available input.
    private func advance(_ context: ChannelHandlerContext) {
        if state == .handshaking {
            do {
                guard try session.handshake() else {
                    sendControlMessages(context)
                    return
                }
            } catch {
                return fail(context, TLSError(error, session.context, host: host))
            }
            sendControlMessages(context)
            completeHandshake(context)
        }
        guard state == .active else { return }
        var plaintext = inputBuffer.take(capacity: TLSSession.minReadBytes, context.channel.allocator)
        let readResult = session.read(into: &plaintext)
        inputBuffer.retain(plaintext)
        unreadControlBytes += sendControlMessages(context)
        if unreadControlBytes > 0, context.channel.isWritable { unreadControlBytes = 0 }
        guard unreadControlBytes <= Self.maxUnreadControlBytes else {
            return fail(context, TLSError("the peer keeps sending TLS control messages without reading the replies"))
        }
        if plaintext.readableBytes > 0 {
            wantsPlaintext = false
            context.fireChannelRead(wrapInboundOut(plaintext))
        }
        switch readResult {
        case .needsMoreData: return
        case .closed: hasReceivedCloseNotify = true
        case .failed(let failure): fail(context, TLSError(failure, session.context, host: host))
        }
    }

    private func completeHandshake(_ context: ChannelHandlerContext) {
        timer?.cancel()
        state = .active
        // OpenSSL does not check the expiry when it resumes a session.
        closeWhenClientExpires(context)
        guard state == .active else { return }
        let handshakeResult = session.handshakeResult
        self.handshakeResult = handshakeResult
        context.fireUserInboundEventTriggered(handshakeResult)
        if hasPendingFlush { flush(context: context) }
        if pendingShutdown.isRequested {
            let promise = pendingShutdown.promise
            pendingShutdown.promise = nil
            close(context: context, mode: .output, promise: promise)
        }
    }

    // MARK: Client certificates

    /// Closes a server's connection if the CAs of `trust` reject its client. A handshake that is still in progress uses
    /// the previous CAs, so it fails too. Must be called on the channel's event loop.
    static func closeUnlessTrusted(_ channel: any Channel, by trust: TLSContext) {
        guard let context = try? channel.pipeline.syncOperations.context(handlerType: TLSHandler.self),
            let handler = context.handler as? TLSHandler, handler.session.context !== trust,
            handler.state != .active || !handler.session.isClientTrusted(by: trust)
        else { return }
        handler.fail(context, TLSError("the CA bundle has changed, and no longer accepts the client's certificate"))
    }

    private func closeWhenClientExpires(_ context: ChannelHandlerContext) {
        guard !session.context.side.isClient, let seconds = session.peerLifetimeSeconds else { return }
        guard seconds > 0 else { return fail(context, TLSError("the client's certificate has expired")) }
        // Check at least hourly, because the wall clock may be stepped.
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: .seconds(min(seconds, 3_600))) {
            self.closeWhenClientExpires(context)
        }
    }

    // MARK: Reading

    func read(context: ChannelHandlerContext) {
        wantsPlaintext = true
        context.read()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard state == .handshaking || state == .active, !hasReceivedCloseNotify else { return }
        do {
            try session.receive(unwrapInboundIn(data))
        } catch {
            return fail(context, TLSError(error, session.context, host: host))
        }
        advance(context)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        // Keep reading if the bytes produced no plaintext for an outstanding `read`.
        if state == .handshaking || isDiscardingInput || wantsPlaintext, !hasReceivedCloseNotify { context.read() }
        context.fireChannelReadComplete()
        // Report the end after `channelReadComplete`, on which later handlers flush their responses.
        if hasReceivedCloseNotify, !hasReportedCloseNotify { reportCloseNotify(context) }
    }

    /// Handles the peer's close_notify as a half-close if that is allowed, and otherwise closes the channel.
    private func reportCloseNotify(_ context: ChannelHandlerContext) {
        hasReportedCloseNotify = true
        let allowsHalfClosure = try? context.channel.syncOptions?.getOption(.allowRemoteHalfClosure)
        if allowsHalfClosure == true, !hasSentCloseNotify {
            context.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        } else {
            close(context: context, mode: .all, promise: nil)
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event as? ChannelEvent == .inputClosed else { return context.fireUserInboundEventTriggered(event) }
        if isDiscardingInput { return context.close(promise: nil) }
        // A TCP half-close is redundant after close_notify, and is a truncation without it.
        handleEndOfInput(context)
    }

    func channelInactive(context: ChannelHandlerContext) {
        handleEndOfInput(context)
        stop(ChannelError.ioOnClosedChannel)
        context.fireChannelInactive()
    }

    func handlerRemoved(context: ChannelHandlerContext) { stop(ChannelError.ioOnClosedChannel) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // Treat a reset during the handshake like a close.
        if state == .handshaking, error is IOError { handleEndOfInput(context) } else { context.fireErrorCaught(error) }
    }

    /// Handles the end of the TCP input, which is an error unless close_notify came first.
    private func handleEndOfInput(_ context: ChannelHandlerContext) {
        guard !hasReceivedCloseNotify else { return }
        switch state {
        case .handshaking: fail(context, .interruptedHandshake(session.context))
        case .active: fail(context, .truncated(session.context))
        case .idle, .closed: return
        }
    }

    // MARK: Writing

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard state != .closed, !hasSentCloseNotify, !pendingShutdown.isRequested else {
            promise?.fail(state == .closed ? ChannelError.ioOnClosedChannel : ChannelError.outputClosed)
            return
        }
        var added = unwrapOutboundIn(data)
        self.promise.setOrCascade(to: promise)
        if plaintext.readableBytes == 0 { plaintext = added } else { plaintext.writeBuffer(&added) }
        if state == .active {
            if plaintext.readableBytes >= Self.recordBytes { encrypt(context) }
        } else if plaintext.readableBytes > Self.maxPendingBytes {
            fail(
                context,
                TLSError("more than \(Self.maxPendingBytes) bytes were queued before the TLS handshake completed"))
        }
    }

    func flush(context: ChannelHandlerContext) {
        guard state == .active else {
            hasPendingFlush = true
            return
        }
        encrypt(context)
        context.flush()
    }

    func triggerUserOutboundEvent(context: ChannelHandlerContext, event: Any, promise: EventLoopPromise<Void>?) {
        guard event is TLSRecordBoundary else {
            return context.triggerUserOutboundEvent(event, promise: promise)
        }
        if state == .active { encrypt(context) }
        promise?.succeed()
    }

    /// Encrypts the buffered plaintext and writes it to the channel.
    private func encrypt(_ context: ChannelHandlerContext) {
        var plaintext = ByteBuffer()
        swap(&plaintext, &self.plaintext)
        let promise = promise
        self.promise = nil
        while let chunk = plaintext.readSlice(length: min(plaintext.readableBytes, Self.chunkBytes)),
            chunk.readableBytes > 0
        {
            do {
                try session.write(chunk)
            } catch {
                let tlsError = TLSError(error, session.context, host: host)
                promise?.fail(tlsError)
                return fail(context, tlsError)
            }
            guard let bytes = session.takeOutput(context.channel.allocator) else { continue }
            context.write(wrapOutboundOut(bytes), promise: plaintext.readableBytes == 0 ? promise : nil)
            if plaintext.readableBytes == 0 { return }
        }
        // There was no data, but the promise must still complete in order.
        if let promise { context.write(wrapOutboundOut(plaintext), promise: promise) }
    }

    /// Sends pending TLS control messages and returns their size.
    @discardableResult
    private func sendControlMessages(_ context: ChannelHandlerContext) -> Int {
        guard let bytes = session.takeOutput(context.channel.allocator) else { return 0 }
        context.writeAndFlush(wrapOutboundOut(bytes), promise: nil)
        return bytes.readableBytes
    }

    // MARK: Closing

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        switch (mode, state) {
        case (.output, .active), (.all, .active): closeGracefully(context, mode, promise)
        case (.output, .handshaking): pendingShutdown = (true, promise)
        default:
            if mode == .all { stop(ChannelError.ioOnClosedChannel) }
            context.close(mode: mode, promise: promise)
        }
    }

    /// Sends close_notify, and closes when it has been written.
    private func closeGracefully(
        _ context: ChannelHandlerContext, _ mode: CloseMode, _ promise: EventLoopPromise<Void>?
    ) {
        // Unflushed writes are dropped, as they are without TLS.
        failPendingWrites(mode == .all ? ChannelError.ioOnClosedChannel : ChannelError.outputClosed)
        if !hasSentCloseNotify { session.queueCloseNotify() }
        hasSentCloseNotify = true
        let sent = context.eventLoop.makePromise(of: Void.self)
        if mode == .all {
            state = .closed
            timer?.cancel()
            // Limit the wait for a peer that does not read.
            timer = context.eventLoop.scheduleTask(in: Self.closeTimeout) { sent.succeed() }
        }
        sent.futureResult.assumeIsolated().whenComplete { _ in
            if mode == .all { self.timer?.cancel() }
            if context.channel.isActive {
                context.close(mode: mode, promise: promise)
            } else {
                // The peer closed first.
                promise?.succeed()
            }
        }
        // Even an empty write completes only after the earlier ones.
        let bytes = session.takeOutput(context.channel.allocator) ?? ByteBuffer()
        context.writeAndFlush(wrapOutboundOut(bytes), promise: sent)
    }

    /// Closes the connection with an error.
    private func fail(_ context: ChannelHandlerContext, _ tlsError: TLSError) {
        guard state != .closed else { return }
        let isRejectingClient = state == .handshaking && !session.context.side.isClient
        // Send the alert, if OpenSSL produced one.
        let hasAlert = sendControlMessages(context) > 0
        stop(tlsError)
        context.fireErrorCaught(tlsError)
        guard isRejectingClient, hasAlert, context.channel.isActive else { return context.close(promise: nil) }
        // The client may already have sent its request. Closing with unread input would reset the connection, and the
        // client could lose the alert.
        isDiscardingInput = true
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: Self.alertTimeout) { context.close(promise: nil) }
        context.close(mode: .output, promise: nil)
        context.read()
    }

    /// Enters the closed state and fails all pending operations.
    private func stop(_ error: any Error) {
        state = .closed
        timer?.cancel()
        failPendingWrites(error)
        let promise = pendingShutdown.promise
        pendingShutdown.promise = nil
        promise?.fail(error)
    }

    /// Discards the buffered plaintext and fails its write promises.
    private func failPendingWrites(_ error: any Error) {
        plaintext = ByteBuffer()
        let promise = promise
        self.promise = nil
        promise?.fail(error)
    }
}
