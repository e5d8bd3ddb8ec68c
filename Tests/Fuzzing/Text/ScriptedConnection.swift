import Basics
import NIOCore
import NIOEmbedded
import Synchronization

@testable import HTTPServer

/// An HTTP/1 connection whose client, handlers and clock are driven by ``HTTPConnectionPart``.
final class ScriptedConnection {
    let channel = EmbeddedChannel()
    let socket = Socket()
    let responder = Responder()
    let budget: MemoryBudget
    private(set) var hasFailedStream = false
    private var isHalfClosed = false
    private var hasStreamStarted = false
    private var unconfirmedParts = 0

    init(limits: HTTPLimits) throws {
        budget = MemoryBudget(limit: limits.heldBytes)
        let setup = ConnectionSetup(
            responder: responder, limits: limits, counters: HTTPCounters(), budget: budget,
            hangReport: HangReport(paths: ["/hang"]) { HTTPResponse(status: .serviceUnavailable) },
            connections: ConnectionSet(limit: 1), tls: nil, http2: nil, submit: responder.submit)
        try channel.pipeline.syncOperations.addHandler(socket)
        channel.connect(to: try SocketAddress(ipAddress: "192.0.2.1", port: 1), promise: nil)
        try setup.configure(channel)
    }

    func receive(_ bytes: [UInt8]) {
        guard !isHalfClosed, !bytes.isEmpty else { return }
        channel.pipeline.fireChannelRead(ByteBuffer(bytes: bytes))
        if channel.isActive { channel.pipeline.fireChannelReadComplete() }
        if channel.isActive { channel.read() }
    }

    func halfClose() {
        guard !isHalfClosed else { return }
        isHalfClosed = true
        channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
    }

    /// Advances the clock. The embedded loop runs each timer at its deadline, so none appears to be late.
    func wait(seconds: Int) { channel.embeddedEventLoop.advanceTime(by: .seconds(Int64(seconds))) }

    /// Lets the waiting handler take one step.
    ///
    /// - Parameter argument: In a stream, 0 ends it, 255 aborts it, and another value is the size of a chunk.
    func runHandler(_ argument: UInt8) {
        guard unconfirmedParts == 0, let job = responder.waiting.withLock({ $0.first }),
            case .now(let response) = job.handle(job.call)
        else { return }
        guard case .stream = response.body else {
            responder.finishJob()
            return job.reply(response)
        }
        let chunk = HTTPJob.Part.chunk([UInt8](repeating: 0x78, count: Int(argument)))
        let part: HTTPJob.Part =
            !hasStreamStarted ? .head(response) : argument == 0 ? .end : argument == 255 ? .abort : chunk
        let isLast = hasStreamStarted && (argument == 0 || argument == 255)
        if case .abort = part { hasFailedStream = true }
        hasStreamStarted = !isLast
        if isLast { responder.finishJob() }
        unconfirmedParts += 1
        job.sink.value.stream(part) { isWritten in
            self.unconfirmedParts -= 1
            if !isWritten { self.hasFailedStream = true }
        }
    }

    func checkProgress() throws {
        channel.embeddedEventLoop.run()
        try check(responder.waiting.withLock { $0.count } <= 1, "two handlers run at the same time")
        try check(unconfirmedParts >= 0, "a part of a stream was confirmed twice")
    }

    /// Lets the client read everything and the handlers finish. The connection must then time out.
    func finish() throws {
        socket.isBlocked = false
        while channel.isActive, responder.waiting.withLock({ !$0.isEmpty }) {
            try check(unconfirmedParts == 0, "a part of a stream is never confirmed")
            runHandler(0)
            try checkProgress()
        }
        wait(seconds: 200)
        try check(!channel.isActive, "the connection has no timeout")
        try checkEqual(unconfirmedParts, 0, "unconfirmed parts of a stream")
    }

    func close() {
        if channel.isActive { channel.close(promise: nil) }
        responder.waiting.withLock { $0 = [] }
        // The event loop traps if it is released with a timer.
        wait(seconds: 200)
    }

    /// Chooses a kind of response by the path, and numbers the responses.
    final class Responder: HTTPResponder {
        let waiting = Mutex<[HTTPJob]>([])
        private let planned = Atomic(0)
        private let responded = Atomic(0)

        /// The number of requests up to the last one that reached its handler.
        var respondedCount: Int { responded.load(ordering: .relaxed) }

        func plan(_ head: HTTPCall) -> HTTPPlan {
            let number = planned.add(1, ordering: .relaxed).oldValue
            var response = HTTPResponse(status: .ok, headers: [HeaderName("Number"): "\(number)"], body: .bytes([0x78]))
            switch head.path {
            case "/none": (response.status, response.body) = (.noContent, .bytes([]))
            case "/stream": response.body = .stream { _ in }
            // Later responses are smaller, so that a long pipeline stays quick.
            case "/large": response.body = .bytes([UInt8](repeating: 0x78, count: 300_000 / (1 + number * number)))
            default: break
            }
            if head.method == .head || head.path == "/none" { response.headers[HeaderName("Bodiless")] = "yes" }
            return head.path == "/early" ? .respond(response) : .read { [response] _ in .now(response) }
        }

        func errorResponse(to rejection: RequestRejection, of call: HTTPCall?) -> HTTPResponse? {
            HTTPResponse(status: .badRequest)
        }

        @Sendable func submit(_ job: HTTPJob) {
            if case .now(let response) = job.handle(job.call), let number = response.headers[HeaderName("Number")] {
                responded.store(1 + (Int(number) ?? 0), ordering: .relaxed)
            }
            if ["/later", "/stream", "/hang"].contains(job.call.path) {
                waiting.withLock { $0.append(job) }
            } else {
                _ = job.run()
            }
        }

        func finishJob() { waiting.withLock { _ = $0.removeFirst() } }
    }

    /// Collects the output. While it is blocked, writes stay pending as they do for a client that does not read.
    final class Socket: ChannelDuplexHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundIn = ByteBuffer

        private(set) var output = ByteBuffer()
        var isBlocked = false { didSet { sendFlushed() } }
        private var pending: CircularBuffer<(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)> = []
        private var flushedCount = 0
        private var isClosed = false
        private var isSending = false

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            if isClosed {
                promise?.fail(ChannelError.outputClosed)
            } else {
                pending.append((unwrapOutboundIn(data), promise))
            }
        }

        func flush(context: ChannelHandlerContext) {
            flushedCount = pending.count
            sendFlushed()
        }

        func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
            let failed = pending
            (isClosed, pending, flushedCount) = (true, [], 0)
            if mode == .output { promise?.succeed() } else { context.close(promise: promise) }
            for write in failed { write.promise?.fail(ChannelError.outputClosed) }
        }

        /// Like a socket, it does not start a second flush from the callback of a write.
        private func sendFlushed() {
            guard !isSending else { return }
            isSending = true
            defer { isSending = false }
            while !isBlocked, flushedCount > 0, var write = pending.popFirst() {
                flushedCount -= 1
                output.writeBuffer(&write.bytes)
                write.promise?.succeed()
            }
        }
    }
}
