import Logging
import Synchronization
import Testing

@testable import Discovery

@Suite("PublisherCore")
struct PublisherCoreTests {
    private func service(_ name: String, _ id: String, port: Int = 80, lease: Int? = nil) -> PublishedService {
        var service = PublishedService(service: name, id: id, address: "10.0.0.1", port: port)
        service.lease = lease
        return service
    }

    /// Completes all pending steps and returns them as strings.
    private func settle(_ core: inout PublisherCore, lease: Int? = nil, now: Int64 = 0) -> [String] {
        core.steps(now: now).map { step in
            core.done(step, lease: lease, now: now)
            return switch step {
            case .register(let one): "+\(one.key.service)/\(one.key.id):\(one.port)"
            case .refresh(let one): "=\(one.key.service)/\(one.key.id)"
            case .deregister(let one): "-\(one.key.service)/\(one.key.id)"
            }
        }
    }

    @Test(
        "A service is registered once, again when it changes, and deregistered when it is gone",
        arguments: [true, false])
    func differences(_ hasGlobalIDs: Bool) {
        var core = PublisherCore(hasGlobalIDs: hasGlobalIDs)
        #expect(settle(&core).isEmpty)
        core.want([service("a", "1"), service("b", "2")])
        #expect(settle(&core) == ["+a/1:80", "+b/2:80"])
        core.want([service("a", "1", port: 81), service("c", "3")])
        #expect(settle(&core) == ["+a/1:81", "+c/3:80", "-b/2"])
        // If IDs are global, the new service replaces the old one.
        core.want([service("d", "1", port: 81), service("c", "3")])
        #expect(settle(&core) == (hasGlobalIDs ? ["+d/1:81"] : ["+d/1:81", "-a/1"]))
        core.markAllPossiblyLost()
        #expect(settle(&core).sorted() == ["+c/3:80", "+d/1:81"])
        #expect(settle(&core).isEmpty)
        core.reconcile([PublishedService.Key(service: "d", id: "1")])
        #expect(settle(&core) == ["+c/3:80"])
        core.want([service("a", "1"), service("b", "1")])
        #expect(settle(&core).count { $0.hasPrefix("+") } == (hasGlobalIDs ? 1 : 2))
    }

    @Test("A service whose check changes is deregistered and registered again")
    func checks() {
        var core = PublisherCore(hasGlobalIDs: true)
        var web = service("a", "1")
        core.want([web])
        #expect(settle(&core) == ["+a/1:80"])
        web.check = ServiceCheck(.tcp("10.0.0.1:80"))
        core.want([web])
        #expect(settle(&core) == ["-a/1", "+a/1:80"])
        #expect(settle(&core).isEmpty)
    }

    @Test(
        "Leases are refreshed in time",
        arguments: [
            (30, nil, nil, 10_000), (30, nil, 20_000, 20_000), (30, 9, 20_000, 3_000), (nil, nil, 5_000, nil),
            (nil, 9, nil, 3_000),
        ] as [(Int?, Int?, Int64?, Int64?)])
    func refreshes(_ requested: Int?, _ given: Int?, _ renewal: Int64?, _ due: Int64?) {
        var core = PublisherCore(hasGlobalIDs: true, renewal: renewal)
        core.want([service("a", "1", lease: requested)])
        #expect(settle(&core, lease: given, now: 100) == ["+a/1:80"])
        guard let due else { return #expect(settle(&core, now: .max).isEmpty) }
        #expect(settle(&core, now: 99 + due).isEmpty)
        #expect(settle(&core, now: 100 + due) == ["=a/1"])
        #expect(settle(&core, now: 99 + 2 * due).isEmpty)
        #expect(settle(&core, now: 100 + 2 * due) == ["=a/1"])
    }

    @Test("A rejected service does not block others and is retried when it changes or after ten minutes")
    func refusals() {
        var core = PublisherCore(hasGlobalIDs: true)
        core.want([service("a", "1"), service("b", "2")])
        core.refused(.register(service("a", "1")), now: 0)
        #expect(settle(&core) == ["+b/2:80"])
        core.want([service("a", "1", port: 81), service("b", "2")])
        #expect(settle(&core) == ["+a/1:81"])
        core.refused(.register(service("b", "2", port: 9)), now: 0)
        core.want([service("a", "1", port: 81), service("b", "2", port: 9)])
        #expect(settle(&core, now: 599_999).isEmpty)
        #expect(settle(&core, now: 600_000) == ["+b/2:9"])
        // A rejected deregistration is not retried.
        core.want([])
        core.refused(.deregister(service("a", "1")), now: 0)
        #expect(settle(&core) == ["-b/2"])
    }
}

@Suite("Publisher", .timeLimit(.minutes(1)))
struct PublisherTests {
    /// A source that reports each list that the test sends.
    private final class Source: SourceFeed {
        private let (lists, emit) = AsyncStream.makeStream(of: [String].self)

        func list(_ ids: String...) { emit.yield(ids) }

        func follow(_ emit: @escaping @Sendable (SourceEvent<String>) -> Void) async throws(SourceError) {
            for await ids in lists { emit(.all(Dictionary(uniqueKeysWithValues: ids.map { ($0, $0) }))) }
            throw SourceError("over")
        }

        func read(_ id: String) -> SourceReading {
            SourceReading(items: [SourceItem(service: "web", id: id, endpoint: "[::1]:80")])
        }
    }

    private func until(_ condition: () -> Bool) async throws {
        while !condition() { try await Task.sleep(for: .milliseconds(5)) }
    }

    private func run(
        _ rules: Publisher.Rules = Publisher.Rules(), _ body: (Source, RecordingServer) async throws -> Void
    ) async throws {
        try await RecordingServer.run { server, origin in
            let source = Source()
            let target = EtcdTarget(TargetServer(origin), path: "p")
            let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
            let publisher = Publisher(source, to: target, rules, logger: logger)
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { await publisher.run() }
                try await body(source, server)
                group.cancelAll()
            }
        }
    }

    private static func put(_ id: String) -> String { "PUT /v2/keys/p/web/\(id) value=%5B%3A%3A1%5D%3A80" }

    @Test("After an outage, everything is written to the registry again")
    func unavailable() async throws {
        try await run { source, server in
            source.list("a")
            try await until { server.heard == [Self.put("a")] }
            server.answer("PUT /v2/keys/p/web/b", (503, ""))
            source.list("a", "b")
            try await until { server.heard.contains(Self.put("b")) }
            server.answer("PUT /v2/keys/p/web/b", (200, ""))
            try await until { server.heard.suffix(2) == [Self.put("a"), Self.put("b")] }
            source.list("b")
            try await until { server.heard.last == "DELETE /v2/keys/p/web/a" }
        }
    }

    @Test("Stale registrations are removed after a listing, and listed ones are not")
    func leftovers() async throws {
        var rules = Publisher.Rules()
        rules.leftovers = { _ in { service, id in service == "web" && id != "other" } }
        try await run(rules) { source, server in
            let nodes = ["a", "old", "other"].map { #"{"key":"/p/web/\#($0)"}"# }.joined(separator: ",")
            server.answer("GET /v2/keys/p?recursive=true", (200, #"{"node":{"dir":true,"nodes":[\#(nodes)]}}"#))
            source.list("a")
            let expected = [Self.put("a"), "GET /v2/keys/p?recursive=true", "DELETE /v2/keys/p/web/old"]
            try await until { server.heard.count == 3 }
            #expect(server.heard == expected)
        }
    }
}
