import HTTPServer
import NIOCore

/// A request's start time, and its trace if tracing is on.
struct RequestStart: Sendable {
    let time = NIODeadline.now()
    let trace: RequestTrace?
    /// `OpenRequests.generation` before the request was authenticated.
    var generation: Int?
    /// Set once the request has been authenticated.
    var identity: Identity?

    func identified(by verdict: AuthenticationVerdict) -> RequestStart {
        var start = self
        start.identity = verdict.identity
        return start
    }

    /// Runs `body` with the trace as a task-local value, so that its log lines and waits are attributed to the trace.
    func withTrace<Result>(_ body: () -> Result) -> Result {
        guard let trace else { return body() }
        return RequestTrace.$current.withValue(trace, operation: body)
    }

    func withTrace<Result: Sendable>(_ body: @Sendable () async -> Result) async -> Result {
        guard let trace else { return await body() }
        return await RequestTrace.$current.withValue(trace) { await body() }
    }
}
