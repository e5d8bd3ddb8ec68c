import DNSClient
import DNSWire
import NIOCore

/// Decides which attempts one upstream query makes, and when. It does no I/O and reads no clock.
///
/// Each attempt has an equal share of the remaining time to itself. Then it is overdue and the next one starts, but it
/// stays open until the query ends, and the first usable response wins (RFC 1035 §7.2).
///
/// By default each server is tried once, and there is one extra attempt. It goes immediately to the first server that
/// returns SERVFAIL, or else at the end to the first that has not responded. If `attempts` is set, the servers are
/// instead tried in order that many times, skipping those that rejected the query.
///
/// A server that is down gets no time to itself, and is skipped once a server that is up has returned an error.
struct UpstreamRound {
    /// The timeouts and the number of attempts, as in `Upstreams`.
    struct Limits: Sendable {
        let attemptTimeout: TimeAmount
        private(set) var totalTimeout: TimeAmount
        private(set) var attempts: Int?

        init(_ upstreams: Upstreams) {
            attemptTimeout = TimeAmount(upstreams.queryTimeout)
            totalTimeout = TimeAmount(upstreams.totalTimeout)
            attempts = upstreams.attempts
        }

        /// A probe has the time that a client would wait for the first of two servers.
        var forProbe: Limits {
            var limits = self
            (limits.totalTimeout, limits.attempts) = (min(attemptTimeout, .milliseconds(1500)), nil)
            return limits
        }
    }

    /// One try at one server. It sends several messages if it changes the transport or drops EDNS.
    struct Attempt {
        enum Status {
            case waiting, overdue
            /// A network error ended the attempt.
            case unreachable
            /// SERVFAIL ended the attempt.
            case failed
            /// The server is not tried again.
            case rejected
            /// The attempt was answered or abandoned, or an earlier one was answered.
            case closed
        }

        /// The index in `servers`.
        let server: Int
        let startedAt: NIODeadline
        /// The end of its share of the time. The next attempt may start earlier.
        let timesOutAt: NIODeadline
        /// Whether the message goes over a TCP, TLS or HTTPS connection, and not over UDP.
        var usesStream: Bool
        /// Whether the attempt continues over UDP if TCP fails.
        var fallsBackToUDP = false
        /// Whether the server has sent a truncated response over UDP.
        var wasTruncated: Bool = false
        var usesEDNS = true
        var status = Status.waiting

        var isOpen: Bool { status == .waiting || status == .overdue }
    }

    /// What the caller must do next.
    enum Step {
        /// Send a message for this attempt, and report the outcome to `handle`.
        case send(attempt: Int)
        /// Call `next` again at this time, or after the next call of `handle`.
        case wait(until: NIODeadline)
        /// The query has ended. Attempts that are still overdue have timed out or were overtaken.
        case finish(Resolution)
    }

    /// A hedged attempt is overdue after twice the server's usual latency plus this.
    private static let hedgeMargin = TimeAmount.milliseconds(30)

    /// The servers in the order to try them.
    let servers: [UpstreamServer]
    /// When the query ends at the latest.
    let deadline: NIODeadline
    private(set) var attempts: [Attempt] = []
    var counters = AttemptCounters()
    private let awaitedCount: Int
    private let hedgedCount: Int
    private let attemptTimeout: TimeAmount
    private let isTCPClient: Bool
    private let isStubZone: Bool
    /// The regular attempts, which cycle through the servers. Skipped ones count as started.
    private let plannedCount: Int
    private var startedCount = 0
    private var hasExtraAttempt: Bool
    /// When the latest attempt becomes overdue.
    private var overdueAt = NIODeadline.distantPast
    /// The attempt that must send another message.
    private var resend: Int?
    private var answer: Resolution?
    private var lastError: (rcode: RCODE, reason: ExtendedErrorCode?)?

    init(_ order: UpstreamOrder, limits: Limits, isTCPClient: Bool, isStubZone: Bool = false, now: NIODeadline) {
        servers = order.servers
        awaitedCount = order.awaitedCount
        hedgedCount = order.hedgedCount
        self.isTCPClient = isTCPClient
        self.isStubZone = isStubZone
        deadline = now + limits.totalTimeout
        attemptTimeout = limits.attemptTimeout
        plannedCount = servers.count * max(1, limits.attempts ?? 1)
        hasExtraAttempt = limits.attempts == nil
    }

    /// Returns the next step. Do not call it again after `finish`.
    mutating func next(now: NIODeadline) -> Step {
        if let answer { return finish(answer, now: now) }
        if now >= overdueAt, attempts.last?.status == .waiting { attempts[attempts.count - 1].status = .overdue }
        guard now < deadline else { return finish(nil, now: now) }
        if let attempt = resend.take() {
            counters.sent += 1
            return .send(attempt: attempt)
        }
        if attempts.last?.status == .waiting { return .wait(until: overdueAt) }
        guard let server = nextServer() else {
            return attempts.contains { $0.isOpen && !isSkipped($0.server) }
                ? .wait(until: deadline) : finish(nil, now: now)
        }
        let attemptsLeft = 1 + plannedCount - startedCount + (hasExtraAttempt ? 1 : 0)
        let timesOutAt = now + min(attemptTimeout, .nanoseconds((deadline - now).nanoseconds / Int64(attemptsLeft)))
        overdueAt = server < awaitedCount ? timesOutAt : now
        if server < hedgedCount, !attempts.contains(where: { $0.server == server }) {
            overdueAt = min(timesOutAt, now + .microseconds(2 * servers[server].standing.latency) + Self.hedgeMargin)
        }
        counters.sent += 1
        if !attempts.isEmpty { counters.retries += 1 }
        attempts.append(makeAttempt(at: server, now: now, timesOutAt: timesOutAt))
        return .send(attempt: attempts.count - 1)
    }

    /// Processes the outcome of an attempt's latest message. Call `next` afterwards.
    mutating func handle(_ reply: UpstreamReply, attempt index: Int) {
        let attempt = attempts[index]
        switch reply {
        case .answer(let response):
            // Later attempts have had less time than this one needed, so they have not timed out.
            for later in index..<attempts.count where attempts[later].isOpen { attempts[later].status = .closed }
            answer = .answer(response, .seconds(0), from: servers[attempt.server])
        case .truncated where !attempt.usesStream, .spoofed:
            if case .truncated = reply { attempts[index].wasTruncated = true }
            attempts[index].usesStream = true
            counters.tcpFallbacks += 1
            resend = index
        case .withoutEDNS where attempt.usesEDNS:
            attempts[index].usesEDNS = false
            counters.ednsFallbacks += 1
            resend = index
        case .truncated, .withoutEDNS: reject(index, .servFail, .other)
        case .rejected(let rcode, let reason): reject(index, rcode, reason)
        case .serverFailure(let reason):
            attempts[index].status = .failed
            lastError = (.servFail, reason)
        case .noResponse where attempt.fallsBackToUDP:
            attempts[index].usesStream = false
            attempts[index].fallsBackToUDP = false
            resend = index
        case .noResponse(let failure):
            attempts[index].status = .unreachable
            if failure.kind == .timeout { counters.timeouts += 1 } else { counters.networkErrors += 1 }
        }
    }

    /// Closes an overdue attempt early, because its socket is needed.
    mutating func abandon(attempt index: Int) {
        attempts[index].status = .closed
        counters.timeouts += 1
        counters.abandoned += 1
    }

    private mutating func reject(_ index: Int, _ rcode: RCODE, _ reason: ExtendedErrorCode?) {
        attempts[index].status = .rejected
        if lastError?.rcode != .servFail { lastError = (rcode, reason) }
    }

    /// Whether a server is down, and one that is up has responded with an error.
    private func isSkipped(_ server: Int) -> Bool {
        server >= awaitedCount
            && attempts.contains { $0.server < awaitedCount && ($0.status == .failed || $0.status == .rejected) }
    }

    private mutating func nextServer() -> Int? {
        if hasExtraAttempt, let failed = attempts.first(where: { $0.status == .failed && $0.server < awaitedCount }) {
            hasExtraAttempt = false
            return failed.server
        }
        while startedCount < plannedCount {
            let server = startedCount % servers.count
            startedCount += 1
            if isSkipped(server) { continue }
            if !attempts.contains(where: { $0.server == server && $0.status == .rejected }) { return server }
        }
        guard hasExtraAttempt, let silent = attempts.first(where: { $0.status != .rejected && !isSkipped($0.server) })
        else { return nil }
        hasExtraAttempt = false
        return silent.server
    }

    /// An encrypted server is only ever queried over its own transport. Any other is queried over UDP first, except
    /// that a stub zone's server gets the client's transport, as in SkyDNS. A retry uses TCP if there is a reason to
    /// think that only TCP works.
    private func makeAttempt(at server: Int, now: NIODeadline, timesOutAt: NIODeadline) -> Attempt {
        var attempt = Attempt(
            server: server, startedAt: now, timesOutAt: timesOutAt, usesStream: servers[server].address.isEncrypted)
        let previous = attempts.last { $0.server == server }
        guard !attempt.usesStream, previous?.usesStream != true else { return attempt }
        attempt.fallsBackToUDP = isTCPClient && (previous == nil ? isStubZone : previous?.status == .overdue)
        attempt.usesStream = attempt.fallsBackToUDP || previous?.status == .unreachable
        return attempt
    }

    private mutating func finish(_ answer: Resolution?, now: NIODeadline) -> Step {
        for attempt in attempts where attempt.status == .overdue && now >= attempt.timesOutAt { counters.timeouts += 1 }
        if let answer { return .finish(answer) }
        if let lastError { return .finish(.failed(lastError.rcode, lastError.reason)) }
        let isNetworkError = counters.timeouts == 0 && counters.networkErrors > 0
        return .finish(.failed(.servFail, isNetworkError ? .networkError : .noReachableAuthority))
    }
}
