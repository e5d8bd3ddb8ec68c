import DNSWire
import Foundation
import RegistryStore
import Synchronization
import Testing

@testable import DNSServer
@testable import DNSZones

/// Concurrent readers and writers must never produce a torn or wrong response, or read freed memory.
@Suite struct ConcurrencyTests {
    /// Repeatedly registers and deregisters instances below `s<n>.skydns.local`.
    private static func churn(_ server: ViewHarness, rounds: Int) throws {
        for round in 0..<rounds {
            let service = "s\(round % 50)"
            let id = "i\(round % 7)"
            try server.register(service, id, host: .ipv4(UInt32(round) | 0x0A00_0000))
            if round % 3 == 0 {
                try server.delete(
                    String(decoding: server.registry.layout.primaryKey(service: service, id: id), as: UTF8.self))
            }
        }
    }

    /// Queries changing names and a stable one, using its own engine.
    private static func sendQuery(_ server: ViewHarness, until done: Flag) throws -> Int {
        let reader = try server.anotherReader()
        var queryCount = 0
        while !done.isSet {
            let churning = try reader.sendQuery("s\(queryCount % 50).skydns.local", .a)
            #expect(churning.rcode == .noError || churning.rcode == .nxDomain)
            #expect(churning.answers.allSatisfy { $0.rdata.first == 10 })
            let zone = try reader.sendQuery("ns.z.test", .a)
            #expect(zone.answers.allSatisfy { $0.rdata.first == 10 })
            let underscored = try reader.sendQuery("_s\(queryCount % 50)._tcp.skydns.local", .a)
            #expect(underscored.answers.allSatisfy { $0.rdata.first == 10 })
            let stable = try reader.sendQuery("stable.skydns.local", .srv)
            #expect(stable.texts == ["stable.skydns.local. SRV 10 100 80 s.stable.skydns.local."])
            queryCount += 4
        }
        return queryCount
    }

    private final class Flag: Sendable {
        private let value = Atomic<Bool>(false)
        var isSet: Bool { value.load(ordering: .acquiring) }
        func set() { value.store(true, ordering: .releasing) }
    }

    /// Repeatedly replaces the zones and reclaims retired memory.
    private static func changeZones(_ server: ViewHarness, until done: Flag) throws -> Int {
        var rounds = 0
        while !done.isSet {
            let text = """
                $ORIGIN z.test.
                @ 60 SOA ns root \(rounds + 1) 1 1 1 1
                @ 60 NS ns
                ns 60 A 10.0.0.\(rounds % 250)

                """
            let zone = try ZoneFileParser.parse(Array(text.utf8), file: "test.zone")
            server.view.setZones(rounds % 5 == 0 ? [] : [server.view.prepare(zone)])
            server.view.reclaim()
            rounds += 1
        }
        return rounds
    }

    @Test func readersSeeOnlyWholeAnswersWhileNamesComeAndGo() async throws {
        let server = try ViewHarness()
        try server.register("stable", "s", host: .ipv4(0x0A00_0001))
        let done = Flag()
        // Use threads, because the readers never suspend and could exhaust the cooperative pool.
        let readers = AsyncStream<Result<Int, any Error>> { continuation in
            for _ in 0..<2 {
                Thread.detachNewThread { continuation.yield(Result { try Self.sendQuery(server, until: done) }) }
            }
            Thread.detachNewThread { continuation.yield(Result { try Self.changeZones(server, until: done) }) }
        }
        let churn = Result { try Self.churn(server, rounds: 4000) }
        done.set()
        try churn.get()
        var results = readers.makeAsyncIterator()
        for _ in 0..<3 { #expect(try await results.next()?.get() ?? 0 > 0) }
        // All retired blocks are freed once there are no readers.
        server.view.reclaim()
        server.view.reclaim()
        #expect(server.view.counts.retired == 0)
    }

    /// Queries a name continuously while `replace` runs, and expects an address every time.
    private static func queryFor(
        _ name: String, _ server: ViewHarness, while replace: () throws -> Void
    ) async throws {
        let done = Flag()
        let reader = AsyncStream<Result<Int, any Error>> { continuation in
            Thread.detachNewThread {
                continuation.yield(
                    Result {
                        let reader = try server.anotherReader()
                        var queryCount = 0
                        while !done.isSet || queryCount == 0 {
                            // A concurrent response may mix old and new addresses.
                            #expect(try !reader.sendQuery(name, .a, tcp: true).answers.isEmpty)
                            queryCount += 1
                        }
                        return queryCount
                    })
            }
        }
        let changes = Result { try replace() }
        done.set()
        try changes.get()
        var result = reader.makeAsyncIterator()
        #expect(try await result.next()?.get() ?? 0 > 0)
    }

    private static func put(_ key: String, _ address: String) -> Intent {
        .put(
            namespace: .default, key: Array(key.utf8), value: .bytes(Array(#"{"host":"\#(address)"}"#.utf8)),
            lease: .permanent)
    }

    @Test("A service never disappears while one transaction replaces its instances")
    func replacing() async throws {
        let server = try ViewHarness()
        let count = 40
        func key(_ round: Int, _ number: Int) -> String {
            "/skydns/local/skydns/many/\(round % 2 == 0 ? "a" : "b")\(number)"
        }
        func put(_ round: Int) -> [Intent] {
            (0..<count).map { Self.put(key(round, $0), "10.0.\(round % 250).\($0)") }
        }
        _ = try server.registry.apply(put(0))
        try await Self.queryFor("many.skydns.local", server) {
            for round in 1...500 {
                let removals = (0..<count).map {
                    Intent.delete(namespace: .default, key: Array(key(round - 1, $0).utf8))
                }
                _ = try server.registry.apply(removals + put(round))
                // Update the same names with new addresses.
                _ = try server.registry.apply(put(round + 2))
            }
        }
    }

    @Test("A name never disappears while its key is replaced by a different spelling")
    func respelling() async throws {
        let server = try ViewHarness()
        let keys = ["Host_1", "HOST-1", "host-1"].map { "/skydns/local/skydns/web/\($0)" }
        _ = try server.registry.apply([Self.put(keys[0], "10.0.0.0")])
        try await Self.queryFor("host-1.web.skydns.local", server) {
            for round in 1...5_000 {
                let removal = Intent.delete(namespace: .default, key: Array(keys[(round - 1) % 3].utf8))
                _ = try server.registry.apply([removal, Self.put(keys[round % 3], "10.0.0.\(round % 250)")])
            }
        }
    }

    /// Queries names and wildcards while they are bulk-loaded and removed.
    private static func queryAny(_ server: ViewHarness, until done: Flag) throws -> Int {
        let reader = try server.anotherReader()
        var queryCount = 0
        while !done.isSet {
            let service = ["web", "blue-sky", "s\(queryCount % 900)", "any", "*"][queryCount % 5]
            let name = [service, "any.\(service)", "i\(queryCount % 9_000).\(service)"][queryCount % 3]
            let answer = try reader.sendQuery("\(name).skydns.local", queryCount % 2 == 0 ? .a : .srv, tcp: true)
            #expect(answer.rcode == .noError || answer.rcode == .nxDomain)
            #expect((answer.answers + answer.additionals).allSatisfy { $0.type != .a || $0.rdata.first == 10 })
            queryCount += 1
        }
        return queryCount
    }

    @Test("Readers see consistent responses while the view is bulk-loaded and emptied")
    func filling() async throws {
        let server = try ViewHarness()
        let done = Flag()
        let readers = AsyncStream<Result<Int, any Error>> { continuation in
            for _ in 0..<2 {
                Thread.detachNewThread { continuation.yield(Result { try Self.queryAny(server, until: done) }) }
            }
        }
        let changes = Result {
            for _ in 0..<2 {
                _ = try server.registry.apply((0..<10_000).map(ViewFillingTests.intent))
                try #require(server.view.invariantViolations() == [])
                _ = try server.registry.apply([
                    .deleteRange(namespace: .default, lower: Array("/skydns/".utf8), upper: Array("/skydns0".utf8))
                ])
            }
        }
        done.set()
        try changes.get()
        var results = readers.makeAsyncIterator()
        for _ in 0..<2 { #expect(try await results.next()?.get() ?? 0 > 0) }
        server.view.reclaim()
        server.view.reclaim()
        #expect(server.view.counts.retired == 0 && server.view.invariantViolations() == [])
    }
}
