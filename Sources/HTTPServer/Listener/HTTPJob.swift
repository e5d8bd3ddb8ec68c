import NIOCore

/// The destination of a response: an HTTP/1.1 connection or an HTTP/2 stream. Use it only on its event loop.
protocol AnswerTaker: AnyObject {
    /// Registers a callback that cancels the current request's task if the client disconnects.
    ///
    /// - Parameter endsAtStop: Whether to also call it when the server shuts down.
    func wait(endsAtStop: Bool, whenGone: @escaping @Sendable () -> Void)
    /// Sends a buffered response to the current request.
    func answered(_ answer: HTTPAnswer)
    /// Sends part of a streamed response.
    ///
    /// - Parameter done: Called with true when the part has been written, or false if it never will be.
    func stream(_ part: HTTPJob.Part, done: @escaping (Bool) -> Void)
}

/// A sendable handle to an `AnswerTaker`. It is a class so that the several copies per request each retain only one
/// reference.
final class BoundTaker: Sendable {
    private let taker: NIOLoopBound<any AnswerTaker>

    /// Must be called on `eventLoop`.
    init(_ taker: any AnswerTaker, on eventLoop: any EventLoop) {
        self.taker = NIOLoopBound(taker, eventLoop: eventLoop)
    }

    var eventLoop: any EventLoop { taker.eventLoop }
    /// Access this only on `eventLoop`.
    var value: any AnswerTaker { taker.value }
}

/// A request, its handler and the destination of its response.
struct HTTPJob: Sendable {
    let call: HTTPCall
    let handle: @Sendable (HTTPCall) -> Answering<HTTPAnswer>
    let taker: BoundTaker

    enum Part: Sendable {
        case head(HTTPAnswer)
        case piece([UInt8])
        case end
        /// Aborts the response so that the client can see it is incomplete.
        case breakOff
    }

    /// Runs the handler. Returns the remaining asynchronous work for a deferred or streamed response, or nil if the
    /// response is done.
    func run() -> (@Sendable () async -> Void)? {
        switch handle(call) {
        case .now(let answer): return send(answer)
        case .later(let wait): return { await send(await wait())?() }
        case .whileThere(let wait): return { await send(await whileThere(wait))?() }
        case .unlessGone(let wait): return { await send(await whileThere(endsAtStop: false, wait))?() }
        }
    }

    /// Runs `wait` in a task that is cancelled when the client disconnects or, if `endsAtStop` is true, when the server
    /// shuts down.
    private func whileThere<Value: Sendable>(
        endsAtStop: Bool = true, _ wait: @escaping @Sendable () async -> Value
    ) async -> Value {
        let task = Task { await wait() }
        taker.eventLoop.execute { taker.value.wait(endsAtStop: endsAtStop, whenGone: { task.cancel() }) }
        return await withTaskCancellationHandler {
            await task.value
        } onCancel: {
            task.cancel()
        }
    }

    private func send(_ answer: HTTPAnswer) -> (@Sendable () async -> Void)? {
        switch answer.body {
        case .bytes:
            reply(answer)
            return nil
        case .stream(let produce):
            return { await whileThere { await stream(answer, produce) } }
        }
    }

    private func stream(
        _ answer: HTTPAnswer, _ produce: @Sendable (@escaping HTTPAnswer.Send) async throws -> Void
    ) async {
        guard await stream(.head(answer)) else { return }
        do {
            try await produce { piece in guard await stream(.piece(piece)) else { throw CancellationError() } }
            _ = await stream(.end)
        } catch is CancellationError {
            // The client disconnected or the server is shutting down, so end the body normally.
            _ = await stream(.end)
        } catch {
            _ = await stream(.breakOff)
        }
    }

    /// Delivers a buffered response. Call it at most once, from any thread. On the connection's event loop it is
    /// synchronous.
    func reply(_ answer: HTTPAnswer) {
        guard taker.eventLoop.inEventLoop else { return taker.eventLoop.execute { reply(answer) } }
        taker.value.answered(answer)
    }

    /// Delivers the next part of a streamed response and waits for the write. Returns false if the write failed.
    private func stream(_ part: Part) async -> Bool {
        await withCheckedContinuation { done in
            taker.eventLoop.execute { taker.value.stream(part) { done.resume(returning: $0) } }
        }
    }
}
