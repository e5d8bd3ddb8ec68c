import APISupport
import ClusterNode
import HTTPAdmin
import HTTPServer
import JSON
import Logging
import Metrics
import RegdnsTestKit
import RegistryStore
import ServerRuntime
import ServiceLifecycle
import Synchronization
import Testing

@testable import regdns

@Suite("Server component lifecycle", .timeLimit(.minutes(1)))
struct ServerPartsTests {
    /// Records the components' events in order.
    private final class EventLog: Sendable {
        private let state = Mutex<[String]>([])
        let lines: AsyncStream<String>
        private let added: AsyncStream<String>.Continuation

        init() { (lines, added) = AsyncStream.makeStream() }

        var all: [String] { state.withLock { $0 } }

        func note(_ line: String) {
            state.withLock { $0.append(line) }
            added.yield(line)
        }

        /// Waits for `count` more events.
        func wait(for count: Int) async {
            var lines = lines.makeAsyncIterator()
            for _ in 0..<count { _ = await lines.next() }
        }
    }

    private struct Failure: Error, Equatable {}

    /// A fake component with configurable readiness that runs until shutdown or until `fail` fires.
    private final class Part: Service, ServerPart {
        let name: String
        let diary: EventLog
        private let reason: Mutex<String?>
        private let failing: AsyncStream<Void>
        let fail: AsyncStream<Void>.Continuation

        init(_ name: String, _ diary: EventLog = EventLog(), notReady: String? = nil) {
            self.name = name
            self.diary = diary
            reason = Mutex(notReady)
            (failing, fail) = AsyncStream.makeStream()
        }

        func run() async throws {
            diary.note("\(name) runs")
            await cancelWhenGracefulShutdown { for await _ in self.failing { break } }
            diary.note("\(name) ends")
            guard Task.isShuttingDownGracefully || Task.isCancelled else { throw Failure() }
        }

        var notReady: String? { reason.withLock { $0 } }
        func becomeReady() { reason.withLock { $0 = nil } }
        var statusFields: [StatusField] { [(name: name, value: "here")] }
        var statistics: [(name: String, value: Double)] { [(name: name, value: 1)] }
        var livenessFailures: [String] { name == "hanging" ? ["it hangs"] : [] }
        func metrics() -> [MetricFamily] { [.gauge("regdns_\(name)", "Of a test.", 1)] }
        func reload() async { diary.note("\(name) reads") }
    }

    private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    /// Wraps the server as one service, so that a test can shut it down without a signal.
    private struct Server: Service {
        let parts: ServerParts
        let logger: Logger

        func run() async throws { try await parts.run(until: [], drainTime: .seconds(10), logger: logger) }
    }

    @Test("Components shut down one at a time in reverse order")
    func end() async throws {
        let (parts, diary) = (ServerParts(), EventLog())
        for name in ["a", "b", "c"] { parts.add(Part(name, diary)) }
        let group = ServiceGroup(services: [Server(parts: parts, logger: logger)], logger: logger)
        async let running: Void = group.run()
        await diary.wait(for: 3)
        await group.triggerGracefulShutdown()
        try await running
        #expect(diary.all.prefix(3).sorted() == ["a runs", "b runs", "c runs"])
        #expect(diary.all.dropFirst(3) == ["c ends", "b ends", "a ends"])
    }

    /// A component that ignores graceful shutdown and runs until it is cancelled.
    private struct Stubborn: Service, ServerPart {
        let diary: EventLog
        var shutdownTime: Duration { .milliseconds(50) }

        func run() async throws {
            diary.note("stubborn runs")
            try await Task.sleep(for: .seconds(600))
        }
    }

    @Test("A component that misses its shutdown deadline is cancelled, and the server still exits cleanly")
    func lateEnd() async throws {
        let (parts, diary) = (ServerParts(), EventLog())
        parts.add(Stubborn(diary: diary))
        struct Hurried: Service {
            let parts: ServerParts
            let logger: Logger
            func run() async throws { try await parts.run(until: [], drainTime: .zero, logger: logger) }
        }
        let group = ServiceGroup(services: [Hurried(parts: parts, logger: logger)], logger: logger)
        async let running: Void = group.run()
        await diary.wait(for: 1)
        await group.triggerGracefulShutdown()
        try await running
    }

    @Test("A failing component stops the others, and its error is rethrown")
    func failure() async throws {
        let (parts, diary) = (ServerParts(), EventLog())
        let broken = Part("broken", diary)
        for part in [Part("a", diary), broken, Part("c", diary)] { parts.add(part) }
        let running = Task { [logger] in try await parts.run(until: [], drainTime: .seconds(10), logger: logger) }
        await diary.wait(for: 3)
        broken.fail.yield()
        await #expect(throws: Failure.self) { try await running.value }
        #expect(diary.all.dropFirst(3).sorted() == ["a ends", "broken ends", "c ends"])
    }

    @Test("The server is ready when all components are, and otherwise lists the reasons")
    func readiness() async throws {
        let parts = ServerParts()
        let waiting = [Part("a", notReady: "no a"), Part("b"), Part("c", notReady: "no c")]
        for part in waiting { parts.add(part) }
        #expect(parts.notReady == ["starting", "no a", "no c"])
        parts.readiness.started()
        async let all: Void = parts.waitUntilReady(logger)
        waiting[0].becomeReady()
        #expect(parts.notReady == ["no c"])
        waiting[2].becomeReady()
        await all
        #expect(parts.notReady == [])
        parts.add(Part("hanging"))
        #expect(parts.notReady == ["it hangs"])
        #expect(parts.livenessFailures == ["it hangs"])
    }

    @Test("Facts and metrics are reported in start order, after those of earlier releases")
    func order() {
        let parts = ServerParts(statusOrder: .statusFields, metricsOrder: .metrics)
        parts.add(Part("first"))
        parts.add(nil)
        parts.add(Part("second"))
        parts.add(StandaloneNode())
        #expect(parts.statusFields.map(\.name) == ["gossip", "first", "second"])
        #expect(parts.metrics().map(\.name).suffix(2) == ["regdns_first", "regdns_second"])
        #expect(parts.providers(warnings: { [] }).statistics().map(\.name) == ["first", "second"])
    }

    @Test("A reload reaches every component")
    func reload() async {
        let (parts, diary) = (ServerParts(), EventLog())
        for name in ["a", "b"] { parts.add(Part(name, diary)) }
        await parts.reload()
        #expect(diary.all.sorted() == ["a reads", "b reads"])
    }

    @Test(
        "The status lists all domains in addition to the first",
        arguments: [
            (["one.test"], ["store=memory", "domain=one.test"]),
            (["one.test", "two.test"], ["store=memory", "domain=one.test", "domains=one.test,two.test"]),
        ])
    func domains(given: [String], expected: [String]) async throws {
        let server = try await RunningServer(given.flatMap { ["--domain", $0] })
        let status = try JSONValue.parse(Array(try await server.run("status").output.utf8))
        guard case .object(let statusFields)? = status.member("facts") else {
            Issue.record("\(status)")
            return
        }
        let shown = statusFields.map { name, value in "\(name)=\(value.stringValue ?? "")" }
        #expect(Array(shown.prefix(expected.count)) == expected)
        #expect(shown.count { $0.hasPrefix("domain") } == given.count)
        let table = try await server.run("status", "--output", "table").output
        #expect(table.contains(given.joined(separator: ",")), "\(table)")
    }
}
