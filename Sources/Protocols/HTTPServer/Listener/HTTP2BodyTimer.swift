import NIOCore

/// Enforces the body timeout for all requests of an HTTP/2 connection. Confined to the connection's event loop.
///
/// Most bodies arrive in the same read as their head, so a timer for each request would be cancelled immediately.
/// This one is scheduled for the oldest request and is not cancelled when that request completes.
final class HTTP2BodyTimer {
    private struct Entry {
        let request: HTTP2Exchange
        let deadline: NIODeadline
    }

    private let timeout: TimeAmount
    private let eventLoop: any EventLoop
    /// The requests whose body is incomplete, oldest first. The connection's stream limit also limits their number.
    private var waiting: [Entry] = []
    private var timer: Scheduled<Void>?

    init(timeout: TimeAmount, channel: any Channel) {
        self.timeout = timeout
        eventLoop = channel.eventLoop
        channel.closeFuture.assumeIsolated().whenComplete { _ in self.timer.take()?.cancel() }
    }

    /// Calls the request's `bodyTimedOut` after the timeout, unless it is removed first.
    func add(_ request: HTTP2Exchange) {
        waiting.append(Entry(request: request, deadline: eventLoop.now + timeout))
        if timer == nil { schedule() }
    }

    func remove(_ request: HTTP2Exchange) {
        if let index = waiting.lastIndex(where: { $0.request === request }) { waiting.remove(at: index) }
    }

    private func schedule() {
        timer = waiting.first.map { oldest in
            eventLoop.assumeIsolated().scheduleTask(deadline: oldest.deadline) { self.fire() }
        }
    }

    private func fire() {
        let now = eventLoop.now
        while let oldest = waiting.first, oldest.deadline <= now { waiting.removeFirst().request.bodyTimedOut() }
        schedule()
    }
}
