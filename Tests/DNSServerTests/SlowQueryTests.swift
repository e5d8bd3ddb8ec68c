import DNSWire
import Dispatch
import Logging
import NIOCore
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// Expensive queries leave the thread that received them.
@Suite struct SlowQueryTests {
    /// 200 services on one address, 70 more instances of `s1` with the tag `s0`, and 100 IPv6 instances of `big`.
    private static func populatedView() throws -> ViewHarness {
        let server = try ViewHarness()
        for number in 0..<200 { try server.register("s\(number)", "i\(number)", host: .ipv4(0x0A00_0001)) }
        for number in 0..<70 { try server.register("s1", "more\(number)", host: .ipv4(0x0A00_0002), tags: ["s0"]) }
        for number in 0..<100 { try server.put("/skydns/local/skydns/big/i\(number)", #"{"host":"fd00::\#(number)"}"#) }
        return server
    }

    @Test(
        "A query that exceeds the step budget is deferred before it walks the tree",
        arguments: [
            ("r7.*.skydns.local", .a, .low), ("*.*.skydns.local", .srv, .low), ("any.skydns.local", .txt, .high),
            ("big.skydns.local", .aaaa, .high), ("skydns.local", RRType(rawValue: 65_280), .low),
            ("_services._dns-sd._udp.skydns.local", .ptr, .high), ("1.0.0.10.in-addr.arpa", .ptr, .low),
            ("r7.*.s0.skydns.local", .a, .low), ("r7._s1._tcp.skydns.local", .srv, .low),
            ("s7.skydns.local", .a, nil), ("*.s7.skydns.local", .txt, nil), ("missing.skydns.local", .a, nil),
        ] as [(String, RRType, SlowQueryQueue.Priority?)])
    func deferral(name: String, type: RRType, priority: SlowQueryQueue.Priority?) throws {
        let server = try Self.populatedView()
        server.engine.value.stepBudget = AnswerEngine.inlineStepBudget
        let answer = try? server.sendQuery(name, type)
        var deferred: SlowQueryQueue.Priority?
        if case .slow(let found) = server.engine.value.deferral { deferred = found.priority }
        #expect(deferred == priority)
        #expect((answer == nil) == (priority != nil))
    }

    @Test("A response that the slow-query thread has cached is served inline")
    func cachedResponse() throws {
        let server = try Self.populatedView()
        server.engine.value.stepBudget = AnswerEngine.inlineStepBudget
        let composed = try server.anotherReader().sendQuery("big.skydns.local", .aaaa, tcp: true)
        #expect(composed.answers.count == 100)
        #expect(try server.sendQuery("big.skydns.local", .aaaa, tcp: true).texts == composed.texts)
    }

    @Test("The server answers slow queries over UDP and counts each once")
    func overUDP() async throws {
        let harness = try Self.populatedView()
        let configuration = DNSServerConfiguration(
            listen: [try SocketAddress(ipAddress: "127.0.0.1", port: 0)], threads: 1, view: harness.view.configuration,
            allowRecursion: [], version: "test")
        let service = DNSServerService(
            configuration: configuration, registry: harness.registry, clock: harness.time.clock,
            forwarder: forwarder(to: []), stubs: nil, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let client = forwarder(to: try await service.bind())
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await service.run() }
            defer { group.cancelAll() }
            let records = try await client.lookup("i7.*.skydns.local").records
            #expect(records.map(\.rdata) == [[10, 0, 0, 1]])
            #expect(service.transportCounts.first { $0.name == "slow_queries_total" }?.value == 1)
            await eventually("the query and its response are counted once") {
                service.totals.values.count { ["queries", "answered"].contains($0.name) && $0.value == 1 } == 2
            }
        }
    }

    @Test("High priority goes first; a full queue and a timeout reject the job")
    func queueLimits() async throws {
        let server = try ViewHarness()
        let queue = try server.slowQueries()
        let log = JobLog()
        let gate = DispatchSemaphore(value: 0)
        queue.submit(.low) { _ in gate.wait() }
        await eventually("the first job runs") { queue.counts.waiting == 0 }
        queue.submit(.high, log.job("expired"))
        server.time.advance(SlowQueryQueue.timeoutMilliseconds + 1)
        for _ in 0..<SlowQueryQueue.lowLimit { queue.submit(.low, log.job("low")) }
        queue.submit(.low, log.job("overflow"))
        queue.submit(.high, log.job("high"))
        gate.signal()
        await eventually("all jobs have run") { log.lines.count == SlowQueryQueue.lowLimit + 3 }
        #expect(log.lines.prefix(4) == ["overflow rejected", "expired rejected", "high ran", "low ran"])
        #expect(queue.counts.rejected == 2)
    }

    @Test("A service with expensive queries delays another's by one turn, and cannot fill the queue against it")
    func fairness() async throws {
        let server = try ViewHarness()
        let queue = try server.slowQueries()
        let log = JobLog()
        let gate = DispatchSemaphore(value: 0)
        func lane(_ service: String, _ priority: SlowQueryQueue.Priority) -> SlowQueryQueue.Lane {
            .init(priority: priority, scope: ChangeScope(label: service.utf8))
        }
        queue.submit(.low) { _ in gate.wait() }
        await eventually("the first job runs") { queue.counts.waiting == 0 }
        for _ in 0..<SlowQueryQueue.highLimit {
            queue.submit(lane("big", .high)) { if $0 != nil { server.time.advance(500) } }
        }
        queue.submit(lane("mid", .high), log.job("high"))
        queue.submit(lane("mid", .low), log.job("low"))
        gate.signal()
        await eventually("the other service's jobs have run") { log.lines.count == 2 }
        #expect(log.lines.sorted() == ["high ran", "low ran"])
    }

    @Test("One composition serves the queries that were waiting, but none that came after a change")
    func backlog() throws {
        let server = try Self.populatedView()
        func count(queuedAt: UInt64) throws -> [Int] {
            server.engine.value.backlog.queuedAt = queuedAt
            return [
                try server.sendQuery("big.skydns.local", .aaaa, tcp: true).answers.count, Int(server.composedCount),
            ]
        }
        let early = server.view.changeCount
        #expect(try count(queuedAt: early) == [100, 1])
        try server.delete("/skydns/local/skydns/big/i1")
        #expect(try count(queuedAt: early) == [100, 1])
        #expect(try count(queuedAt: server.view.changeCount) == [99, 2])
        // Other responses fill the memory for these.
        let others = BacklogResponses.maxBytes / 2_800
        for number in 0..<others {
            try server.put("/skydns/local/skydns/big/i0", #"{"host":"fd00::1:\#(number)"}"#)
            server.engine.value.backlog.queuedAt = server.view.changeCount
            _ = try server.sendQuery("*.big.skydns.local", .aaaa)
        }
        #expect(try count(queuedAt: early) == [99, others + 3])
    }

    private final class JobLog: Sendable {
        private let entries = Mutex<[String]>([])

        var lines: [String] { entries.withLock { $0 } }

        func job(_ name: String) -> SlowQueryQueue.Job {
            { engine in self.entries.withLock { $0.append("\(name) \(engine == nil ? "rejected" : "ran")") } }
        }
    }
}
