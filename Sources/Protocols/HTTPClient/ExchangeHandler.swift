import NIOCore
import NIOHTTP1
import TLS

/// Runs the requests of one connection, one at a time. Confined to the connection's event loop.
///
/// The socket is read only while a caller waits for the next response part, which applies backpressure to the server.
/// It is also read while idle, to detect that the server has closed it.
final class ExchangeHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    /// Succeeds when the connection is usable, including any TLS handshake.
    let ready: EventLoopPromise<Void>
    private let isSecure: Bool
    private var context: ChannelHandlerContext?
    /// The error that closed the connection.
    private var transportError: HTTPTransportError?

    /// A generation counter, incremented after each response so that handles to earlier requests become inert.
    private(set) var generation = 0
    private var isBusy = false
    private var hasWritten = false
    private var hasHead = false
    private var keepAlive = false
    private var pool: ConnectionPool?
    private var timeouts = HTTPTimeouts()
    /// Response parts that have been read but not consumed. At most one socket buffer's worth.
    private var parts = CircularBuffer<HTTPClientResponsePart>()
    private var waiter: EventLoopPromise<HTTPClientResponsePart>?
    /// Timeouts for the next response part, the whole exchange, and an idle connection.
    private var (partTimer, totalTimer, idleTimer): (Scheduled<Void>?, Scheduled<Void>?, Scheduled<Void>?)
    private var onClose: (() -> Void)?

    init(_ eventLoop: any EventLoop, isSecure: Bool) {
        ready = eventLoop.makePromise()
        self.isSecure = isSecure
    }

    // MARK: Requests

    /// Sends a request. After the response, the connection is returned to `pool` if it is reusable, and closed
    /// otherwise.
    func begin(
        _ head: HTTPRequestHead, _ body: [UInt8]?, _ timeouts: HTTPTimeouts, until deadline: NIODeadline?,
        pool: ConnectionPool?
    ) {
        idleTimer?.cancel()
        onClose = nil
        guard let context, transportError == nil else { return }
        self.timeouts = timeouts
        self.pool = pool
        (isBusy, hasWritten, hasHead) = (true, false, false)
        if let deadline, let limit = timeouts.total {
            totalTimer = context.eventLoop.assumeIsolated().scheduleTask(deadline: deadline) {
                self.fail(.responseTimeout(limit))
            }
        }
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        if let body { context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(bytes: body)))), promise: nil) }
        let written = context.eventLoop.makePromise(of: Void.self)
        // Ignore write errors: a server may respond and close early, and the read side reports the outcome.
        written.futureResult.assumeIsolated().whenSuccess { self.hasWritten = true }
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: written)
    }

    /// Returns the next response part. Only one call may be outstanding.
    func next() -> EventLoopFuture<HTTPClientResponsePart> {
        let promise = ready.futureResult.eventLoop.makePromise(of: HTTPClientResponsePart.self)
        if let part = parts.popFirst() {
            deliver(part, promise)
        } else if let context, transportError == nil {
            waiter = promise
            let limit = hasHead ? timeouts.read : timeouts.head
            if let limit {
                let transportError: HTTPTransportError = hasHead ? .readTimeout(limit) : .responseTimeout(limit)
                partTimer = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(limit)) {
                    self.fail(transportError)
                }
            }
            context.read()
        } else {
            promise.fail(transportError ?? .closed)
        }
        return promise.futureResult
    }

    private func deliver(_ part: HTTPClientResponsePart, _ promise: EventLoopPromise<HTTPClientResponsePart>) {
        switch part {
        case .head(let head): (hasHead, keepAlive) = (true, head.isKeepAlive)
        case .body: break
        // Release before notifying the caller, so that its next request can reuse the connection.
        case .end: release()
        }
        promise.succeed(part)
    }

    private func release() {
        totalTimer?.cancel()
        generation += 1
        guard let context, let pool, transportError == nil, hasWritten, keepAlive else { return fail(.closed) }
        let connection = HTTPConnection(self, context)
        guard pool.add(connection) else { return fail(.closed) }
        isBusy = false
        onClose = { pool.remove(connection) }
        idleTimer = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(pool.idleTimeout)) {
            self.fail(.closed)
        }
        context.read()
    }

    /// Abandons the response. The connection is reused only if the rest of the response is just its end.
    func finish() {
        guard parts.count == 1, case .end? = parts.first else { return fail(.closed) }
        parts.removeAll()
        release()
    }

    /// Closes the connection and fails any pending read.
    func fail(_ transportError: HTTPTransportError) {
        markClosed(transportError)
        context?.close(promise: nil)
    }

    private func markClosed(_ transportError: HTTPTransportError) {
        guard self.transportError == nil else { return }
        self.transportError = transportError
        for timer in [partTimer, totalTimer, idleTimer] { timer?.cancel() }
        ready.fail(transportError)
        let (waiter, onClose) = (waiter, onClose)
        (self.waiter, self.onClose) = (nil, nil)
        waiter?.fail(transportError)
        onClose?()
    }

    // MARK: Channel events

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        if context.channel.isActive, !isSecure { ready.succeed() }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        markClosed(.closed)
        self.context = nil
    }

    func channelActive(context: ChannelHandlerContext) {
        if !isSecure { ready.succeed() }
        context.fireChannelActive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is TLSHandshakeResult { ready.succeed() }
        context.fireUserInboundEventTriggered(event)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard isBusy else { return fail(.closed) }
        let part = unwrapInboundIn(data)
        guard let waiter else { return parts.append(part) }
        self.waiter = nil
        partTimer?.cancel()
        deliver(part, waiter)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        // Keep reading if the bytes did not complete a part, such as half a head or chunk size.
        if waiter != nil || !isBusy { context.read() }
        context.fireChannelReadComplete()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { fail(HTTPTransportError(error)) }

    func channelInactive(context: ChannelHandlerContext) {
        markClosed(isBusy ? .truncated : .closed)
        context.fireChannelInactive()
    }
}
