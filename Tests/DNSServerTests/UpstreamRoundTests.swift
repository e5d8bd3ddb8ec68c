import DNSClient
import DNSWire
import NIOCore
import Settings
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// The schedule of one query's attempts, without sockets or real time.
@Suite struct UpstreamRoundTests {
    /// A message that the round sent.
    private struct Sent: Equatable {
        var milliseconds: Int64
        var server = 0
        var usesStream = false
    }

    private static let refused = UpstreamReply.noResponse(UpstreamFailure(.network, "refused the connection"))

    /// Runs a round with the default limits. `reply` returns a message's immediate outcome, or nil for silence.
    private static func run(
        _ servers: [String], isTCPClient: Bool = false, awaitedCount: Int? = nil, hedgedCount: Int = 0,
        reply: (Sent) -> UpstreamReply? = { _ in nil }
    ) throws -> (sent: [Sent], endedAt: Int64, counters: AttemptCounters) {
        let start = NIODeadline.uptimeNanoseconds(1)
        var now = start
        var order = UpstreamOrder(
            try servers.map { UpstreamServer(try UpstreamAddress(parsing: $0)) }, awaitedCount: awaitedCount)
        order.hedgedCount = hedgedCount
        var round = UpstreamRound(
            order, limits: .init(Upstreams(servers: [], policy: .sequential)), isTCPClient: isTCPClient, now: start)
        var sent: [Sent] = []
        while true {
            let elapsed = (now - start).nanoseconds / 1_000_000
            switch round.next(now: now) {
            case .send(let index):
                let attempt = round.attempts[index]
                let message = Sent(milliseconds: elapsed, server: attempt.server, usesStream: attempt.usesStream)
                sent.append(message)
                if let reply = reply(message) { round.handle(reply, attempt: index) }
            case .wait(let time): now = time
            case .finish: return (sent, elapsed, round.counters)
            }
        }
    }

    @Test(arguments: [(1, [0, 2000]), (2, [0, 1500, 3000]), (3, [0, 1125, 2250, 3375])])
    func everyServerGetsItsShareOfTheTime(_ count: Int, _ starts: [Int64]) throws {
        let result = try Self.run((1...count).map { "192.0.2.\($0)" })
        #expect(result.sent.map(\.milliseconds) == starts)
        #expect(result.sent.map(\.server) == Array(0..<count) + [0])
        #expect(result.endedAt == 4500, "stub resolvers wait for five seconds")
        #expect(result.counters.timeouts == count + 1)
    }

    @Test func refusalDoesNotEndTheWaitForAnEarlierAttempt() throws {
        let result = try Self.run(["192.0.2.1", "192.0.2.2"]) { $0.server == 1 ? .rejected(.refused, nil) : nil }
        #expect(result.sent == [Sent(milliseconds: 0), Sent(milliseconds: 1500, server: 1), Sent(milliseconds: 1500)])
        #expect(result.endedAt == 4500)
    }

    @Test(arguments: [UpstreamReply.serverFailure(nil), .rejected(.refused, nil)])
    func errorOfAHealthyServerDoesNotWaitForADeadOne(_ error: UpstreamReply) throws {
        let result = try Self.run(["192.0.2.1", "192.0.2.2"], awaitedCount: 1) { $0.server == 0 ? error : nil }
        #expect(result.sent.allSatisfy { $0.server == 0 } && result.endedAt == 0)
    }

    @Test func deadServerIsALastResortThatDoesNotDelayTheRetry() throws {
        let result = try Self.run(["192.0.2.1", "192.0.2.2"], awaitedCount: 1)
        #expect(result.sent == [Sent(milliseconds: 0), Sent(milliseconds: 1500, server: 1), Sent(milliseconds: 1500)])
    }

    @Test func hedgedAttemptIsFollowedEarly() throws {
        let result = try Self.run(["192.0.2.1", "192.0.2.2"], hedgedCount: 1)
        #expect(result.sent == [Sent(milliseconds: 0), Sent(milliseconds: 30, server: 1), Sent(milliseconds: 2030)])
    }

    @Test func closedUDPPortIsRetriedOverTCP() throws {
        let result = try Self.run(["192.0.2.1"]) { _ in Self.refused }
        #expect(result.sent.map(\.usesStream) == [false, true])
        #expect(result.endedAt == 0)
    }

    @Test func retryForATCPClientUsesTCPAndThenUDP() throws {
        let result = try Self.run(["192.0.2.1"], isTCPClient: true) { $0.usesStream ? Self.refused : nil }
        let retry = Sent(milliseconds: 2000, usesStream: true)
        #expect(result.sent == [Sent(milliseconds: 0), retry, Sent(milliseconds: 2000)])
    }

    @Test(arguments: ["tls://192.0.2.1#dns.example", "https://192.0.2.1/dns-query"], [false, true])
    func encryptedServerIsNeverQueriedOverUDP(_ server: String, isTCPClient: Bool) throws {
        let replies: [UpstreamReply?] = [nil, Self.refused, .truncated, .withoutEDNS, .serverFailure(nil)]
        for reply in replies {
            let sent = try Self.run([server], isTCPClient: isTCPClient) { _ in reply }.sent
            #expect(sent.allSatisfy { $0.usesStream })
            #expect(1...2 ~= sent.count)
        }
    }
}
