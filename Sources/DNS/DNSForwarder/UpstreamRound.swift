import DNSClient
import DNSServer
import DNSWire
import NIOCore

/// Runs all attempts for one upstream query and evaluates the responses.
///
/// By default each server is tried once, and there is one extra attempt. It goes immediately to the first server that
/// returns SERVFAIL, or else at the end to the first that did not respond. If `attempts` is set, the servers are
/// instead tried in order that many times, skipping those that refused.
struct UpstreamRound {
    /// The result and the statistics of a round. Server indices refer to `upstreams`.
    struct Report: Sendable {
        var result: Forwarder.Resolution
        /// The servers that responded, with any RCODE.
        var responsive: Set<Int> = []
        /// The index of the server whose response is the result.
        var resultServer: Int?
        /// The servers that timed out or were unreachable.
        var unresponsive: Set<Int> = []
        /// The number of messages sent. One of the `tries` sends several if it falls back to TCP or drops EDNS.
        var sent = 0
        var tries = 0
        var timeouts = 0
        var networkErrors = 0
        var tcpFallbacks = 0
        var ednsFallbacks = 0
    }

    let request: ForwardRequest
    let isStub: Bool
    /// The servers in the order to try them.
    let upstreams: Upstreams
    let bounds: ForwardedAnswer.TTLBounds
    let exchange: UpstreamExchange
    let random: ForwarderRandom

    /// The evaluation of one server's response.
    private enum Evaluation {
        case answer(ForwardedAnswer)
        /// SERVFAIL. The server may be retried once.
        case failing(ExtendedErrorCode?)
        /// Try another server, and return this error if none is left.
        case unusable(RCODE, ExtendedErrorCode?)
        case noResponse
    }

    /// Tries servers until one gives a usable response, all attempts are used, or the total timeout expires.
    func run() async -> Report {
        var report = Report(result: .failed(.servFail, .noReachableAuthority))
        let servers = upstreams.servers
        var queue = (0..<max(1, upstreams.attempts ?? 1)).flatMap { _ in servers.indices }
        var hasSpareTry = upstreams.attempts == nil
        var lastError: (rcode: RCODE, reason: ExtendedErrorCode?)?
        let end = NIODeadline.now() + TimeAmount(upstreams.totalTimeout)
        while !queue.isEmpty, NIODeadline.now() < end {
            let index = queue.removeFirst()
            let triesLeft = queue.count + (hasSpareTry ? 2 : 1)
            report.tries += 1
            switch await attempt(index, until: .now() + share(of: end - .now(), triesLeft: triesLeft), report: &report)
            {
            case .answer(let answer):
                report.result = .answer(answer, .seconds(0))
                report.resultServer = index
                return report
            case .failing(let reason):
                lastError = (.servFail, reason)
                guard hasSpareTry else { break }
                hasSpareTry = false
                queue.insert(index, at: 0)
            case .unusable(let rcode, let reason):
                if lastError?.rcode != .servFail { lastError = (rcode, reason) }
                queue.removeAll { $0 == index }
            case .noResponse: break
            }
            if queue.isEmpty, hasSpareTry, let unresponsive = servers.indices.first(where: report.unresponsive.contains)
            {
                hasSpareTry = false
                queue.append(unresponsive)
            }
        }
        if let lastError {
            report.result = .failed(lastError.rcode, lastError.reason)
        } else if report.timeouts == 0, report.networkErrors > 0 {
            report.result = .failed(.servFail, .networkError)
        }
        return report
    }

    /// Returns the timeout for the next attempt, leaving an equal share for the remaining ones.
    func share(of left: TimeAmount, triesLeft: Int) -> TimeAmount {
        min(TimeAmount(upstreams.queryTimeout), .nanoseconds(left.nanoseconds / Int64(max(1, triesLeft))))
    }

    /// Queries one server, retrying over TCP or without EDNS if its response requires it.
    private func attempt(_ index: Int, until deadline: NIODeadline, report: inout Report) async -> Evaluation {
        var transport = request.transport
        var withEDNS = true
        while true {
            let id = UInt16(truncatingIfNeeded: random.next())
            let query = UpstreamQuery(request, id: id, isStub: isStub, withEDNS: withEDNS)
            report.sent += 1
            guard case .plain(let server) = upstreams.servers[index] else { return .noResponse }
            switch await exchange.send(query, at: server, over: transport, until: deadline) {
            case .answer(let message):
                report.unresponsive.remove(index)
                report.responsive.insert(index)
                return evaluate(message)
            case .needsTCP where transport == .udp:
                transport = .tcp
                report.tcpFallbacks += 1
            case .withoutEDNS where withEDNS:
                withEDNS = false
                report.ednsFallbacks += 1
            case .timedOut:
                report.timeouts += 1
                report.unresponsive.insert(index)
                return .noResponse
            case .unreachable, .needsTCP, .withoutEDNS:
                report.networkErrors += 1
                report.unresponsive.insert(index)
                return .noResponse
            }
        }
    }

    private func evaluate(_ message: Message) -> Evaluation {
        let reason = message.edns?.options.first { $0.code == .extendedError && $0.data.count >= 2 }
            .map { ExtendedErrorCode(rawValue: $0.data.span.octets.uint16(at: 0)) }
        switch message.rcode {
        case .noError, .nxDomain, .yxDomain:
            let relevant = RelevantRecords(message, question: request.question, dnssecOK: request.dnssecOK)
            guard relevant.meaning != .lame else { return .unusable(.servFail, .noReachableAuthority) }
            let answer = ForwardedAnswer(
                message, relevant: relevant, question: request.question, bounds: bounds, preservesAA: isStub)
            return answer.map { .answer($0) } ?? .unusable(.servFail, .other)
        case .servFail: return .failing(reason)
        // An extended RCODE does not fit in the header's four bits.
        case let rcode where rcode.rawValue > 15: return .unusable(.servFail, reason)
        case let rcode: return .unusable(rcode, reason)
        }
    }
}

extension ForwarderCounters {
    /// Adds the statistics of one round.
    mutating func add(_ report: UpstreamRound.Report) {
        upstreamQueries += report.sent
        retries += max(0, report.tries - 1)
        timeouts += report.timeouts
        networkErrors += report.networkErrors
        tcpFallbacks += report.tcpFallbacks
        ednsFallbacks += report.ednsFallbacks
    }
}
