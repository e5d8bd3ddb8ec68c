import Basics
import NIOCore

/// Serves the non-gRPC requests of one HTTP/2 connection through the same path as HTTP/1.1. Confined to the
/// connection's event loop.
final class HTTP2Exchanges: HTTP2RequestHandlerFactory {
    let setup: ConnectionSetup
    let origin: HTTPCall.Origin
    let eventLoop: any EventLoop
    var date = HTTPDateField()
    let bodyTimer: HTTP2BodyTimer

    init(_ setup: ConnectionSetup, _ channel: any Channel) {
        self.setup = setup
        origin = setup.origin(of: channel)
        eventLoop = channel.eventLoop
        bodyTimer = HTTP2BodyTimer(timeout: TimeAmount(setup.limits.bodyTimeout), channel: channel)
    }

    func request(on stream: any HTTP2Stream) -> any HTTP2Request { HTTP2Exchange(self, stream) }

    /// The total body bytes of requests that have no response yet.
    private var pendingBodyBytes = 0

    /// Reserves memory for part of a body. Returns false if the shared budget or the connection's share is exhausted.
    func reserve(ofBody byteCount: Int) -> Bool {
        guard pendingBodyBytes + byteCount <= setup.limits.connectionBodyBytes, setup.budget.reserve(byteCount) else {
            return false
        }
        pendingBodyBytes += byteCount
        return true
    }

    /// Returns bytes to the connection's share only. The caller releases them from the shared budget.
    func releaseShare(ofBody byteCount: Int) { pendingBodyBytes -= byteCount }

    /// The total bytes of large responses that the client has not read yet.
    private var unreadResponseBytes = 0
    private static let largeResponseBytes = 1 << 16

    /// Reserves memory for a response. The per-connection limit ignores small responses and always admits one large
    /// one.
    func reserve(ofResponse byteCount: Int) -> Bool {
        guard byteCount > Self.largeResponseBytes else { return setup.budget.reserve(byteCount) }
        guard unreadResponseBytes == 0 || unreadResponseBytes + byteCount <= setup.limits.connectionResponseBytes,
            setup.budget.reserve(byteCount)
        else {
            return false
        }
        unreadResponseBytes += byteCount
        return true
    }

    func releaseShare(ofResponse byteCount: Int) {
        if byteCount > Self.largeResponseBytes { unreadResponseBytes -= byteCount }
    }
}

/// One HTTP/2 request and its response.
final class HTTP2Exchange: HTTP2Request {
    private enum State {
        /// Reading the request.
        case receiving
        case handling
        /// Sending a streamed response.
        case streaming
        /// The last part of the response has been queued, or the stream is closed.
        case finished
    }

    private let connection: HTTP2Exchanges
    private var setup: ConnectionSetup { connection.setup }
    private let stream: any HTTP2Stream
    private var state = State.receiving
    private var isHead = false
    private var request: (call: HTTPCall, plan: HTTPPlan)?
    /// The body received so far.
    private var body: [UInt8] = []
    private var bodyByteCount = 0
    /// The size of a buffered response that the client has not read yet.
    private var responseByteCount = 0
    /// The bytes that this request has reserved from the shared memory budget.
    private var reservedBytes = 0
    /// Whether the server is shutting down, in which case long polls are cancelled immediately.
    private var isStopping = false
    private var hangTimer: Scheduled<Void>?
    /// Cancels the task that is producing or streaming the response.
    private var cancelWork: (@Sendable () -> Void)?
    private var cancelsOnShutdown = true

    init(_ connection: HTTP2Exchanges, _ stream: any HTTP2Stream) {
        self.connection = connection
        self.stream = stream
    }

    // MARK: Request

    func begin(_ request: HTTP2Head) {
        isHead = request.method == "HEAD"
        let head: RequestHead
        do {
            head = try HTTP2HeadReader(limits: setup.limits).read(request)
        } catch {
            return reject(error.rejection(setup.limits))
        }
        switch setup.plan(head, from: connection.origin) {
        case .refused(let rejection, let call): return reject(rejection, of: call)
        case .accepted(_, .respond(let response)): return send(response)
        case .accepted(let call, let plan): self.request = (call, plan)
        }
        guard !request.isWhole else { return dispatch() }
        if head.wantsContinue { stream.send(status: 100, [], isLast: false) }
        connection.bodyTimer.add(self)
    }

    func bodyTimedOut() {
        guard case .receiving = state else { return }
        setup.counters.count(.bodyTimeout)
        reject(.bodyTooSlow, of: request?.call)
    }

    func received(_ bytes: [UInt8]) {
        guard case .receiving = state else { return }
        let limit = setup.limits.bodyLimit(of: request?.call)
        guard body.count + bytes.count <= limit else {
            return reject(.bodyTooLong(limit: limit), of: request?.call)
        }
        guard connection.reserve(ofBody: bytes.count) else {
            return reject(.noMemory(bytes: bytes.count), of: request?.call)
        }
        reservedBytes += bytes.count
        bodyByteCount += bytes.count
        if body.isEmpty { body = bytes } else { body += bytes }
    }

    func ended() { if case .receiving = state { dispatch() } }

    private func dispatch() {
        connection.bodyTimer.remove(self)
        guard case (var call, .read(let handle))? = request else { return }
        state = .handling
        request = nil
        swap(&call.body, &body)
        let sink = LoopBoundSink(self, on: connection.eventLoop)
        setup.submit(HTTPJob(call: call, handle: handle, sink: sink))
        if case .handling = state, setup.hangReport.covers(call.target) { scheduleHangCheck() }
    }

    /// Sends the hang report if a status request is still pending after `hangCheckDelay` and the server has hung.
    private func scheduleHangCheck() {
        hangTimer = connection.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(setup.limits.hangCheckDelay)) {
            guard case .handling = self.state else { return }
            guard let response = self.setup.hangReport.response() else { return self.scheduleHangCheck() }
            self.send(response)
        }
    }

    // MARK: Closing

    func serverWillStop() {
        isStopping = true
        if cancelsOnShutdown { cancelWork?() }
    }

    func closed(isUnread: Bool) {
        if isUnread { setup.counters.count(.writeTimeout) }
        finish()
        release(reservedBytes)
    }

    /// Marks the request as finished, and cancels its timers and task.
    private func finish() {
        if case .receiving = state { connection.bodyTimer.remove(self) }
        state = .finished
        hangTimer?.cancel()
        hangTimer = nil
        request = nil
        body = []
        connection.releaseShare(ofBody: bodyByteCount)
        bodyByteCount = 0
        let cancelWork = cancelWork
        self.cancelWork = nil
        cancelWork?()
    }

    private func release(_ bytes: Int) {
        connection.releaseShare(ofResponse: responseByteCount)
        responseByteCount = 0
        let released = min(bytes, reservedBytes)
        setup.budget.release(released)
        reservedBytes -= released
    }

    private func reject(_ rejection: RequestRejection, of call: HTTPCall? = nil) {
        setup.counters.count(rejection)
        if let response = setup.response(to: rejection, of: call) { return send(response) }
        finish()
        stream.abort()
    }

    // MARK: Response

    /// Sends a buffered response.
    private func send(_ response: HTTPResponse) {
        finish()
        release(reservedBytes)
        let bytes = isHead || !response.status.mayHaveBody ? [] : response.bytes
        if !bytes.isEmpty {
            guard connection.reserve(ofResponse: bytes.count) else {
                setup.counters.count(.answerRefused)
                guard let errorResponse = setup.responder.errorResponse(to: .noMemory(bytes: bytes.count), of: nil)
                else {
                    return stream.abort()
                }
                // The error is small, so it bypasses the memory budget.
                sendHead(of: errorResponse, isLast: false)
                return sendBody(errorResponse.bytes)
            }
            (reservedBytes, responseByteCount) = (bytes.count, bytes.count)
        }
        sendHead(of: response, isLast: bytes.isEmpty)
        if !bytes.isEmpty { sendBody(bytes) }
    }

    private func sendBody(_ bytes: [UInt8]) {
        stream.send(bytes, isLast: true) { _ in self.release(self.reservedBytes) }
    }

    private func sendHead(of response: HTTPResponse, isLast: Bool) {
        var fields: [(name: String, value: String)] = []
        fields.reserveCapacity(response.headers.written.count + 2)
        for field in response.headers.written {
            fields.append((field.name.lowercased(), HTTP1ResponseWriter.safe(field.value)))
        }
        if response.status.mayHaveBody, case .bytes(let bytes) = response.body {
            fields.append(("content-length", String(bytes.count)))
        }
        fields.append(("date", connection.date.value))
        stream.send(status: response.status.code, fields, isLast: isLast)
    }
}

extension HTTP2Exchange: ResponseSink {
    func onDisconnect(cancelsOnShutdown: Bool, cancelWork: @escaping @Sendable () -> Void) {
        guard !isStopping || !cancelsOnShutdown else { return cancelWork() }
        switch state {
        case .handling, .streaming: (self.cancelWork, self.cancelsOnShutdown) = (cancelWork, cancelsOnShutdown)
        case .receiving, .finished: cancelWork()
        }
    }

    func respond(_ response: HTTPResponse) {
        guard case .handling = state else { return }
        cancelWork = nil
        send(response)
    }

    func stream(_ part: HTTPJob.Part, done: @escaping (Bool) -> Void) {
        switch (part, state) {
        case (.head(let response), .handling):
            state = .streaming
            hangTimer?.cancel()
            release(reservedBytes)
            sendHead(of: response, isLast: false)
            done(true)
        case (.chunk(let bytes), .streaming):
            if isHead || bytes.isEmpty { return done(true) }
            guard setup.budget.reserve(bytes.count) else {
                setup.counters.count(.answerRefused)
                stream.abort()
                return done(false)
            }
            reservedBytes += bytes.count
            stream.send(bytes, isLast: false) { isWritten in
                self.release(bytes.count)
                done(isWritten)
            }
        case (.end, .streaming):
            cancelWork = nil
            finish()
            stream.send([], isLast: true) { _ in }
            done(true)
        case (.abort, .streaming):
            stream.abort()
            done(true)
        default:
            done(false)
        }
    }
}
