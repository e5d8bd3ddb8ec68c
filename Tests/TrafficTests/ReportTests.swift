import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSServer
@testable import Traffic

@Suite("Reports of clients") struct ReportTests {
    @Test("A client is listed for a day")
    func retention() throws {
        let fixture = try TrafficFixture()
        try fixture.lookUp("web.skydns.local", from: 1)
        fixture.clock.advance(milliseconds: 86_399_000)
        #expect(fixture.clients("web").clients.count == 1)
        #expect(fixture.clients("web").coverage.observedSince == fixture.recorder.startedAt)
        fixture.clock.advance(milliseconds: 2_000)
        #expect(fixture.clients("web").clients.isEmpty)
        #expect(fixture.clients("web").coverage.observedSince == fixture.recorder.startedAt + 1_000)
    }

    @Test("A deleted service has clients for as long as they ask")
    func deletedService() throws {
        let fixture = try TrafficFixture()
        try fixture.register("db", id: "one")
        try fixture.lookUp("db.skydns.local", from: 1)
        #expect(fixture.clients("db").isRegistered)
        let key = fixture.registry.layout.primaryKey(service: "db", id: "one")
        _ = try fixture.registry.apply([.delete(namespace: .default, key: key)])
        for _ in 0..<3 {
            fixture.clock.advance(milliseconds: 50_000_000)
            fixture.view.reclaim()
            fixture.recorder.read { state, now in state.tables.expire(now: now) }
            try fixture.lookUp("one.db.skydns.local", from: 2, isMissing: true)
            #expect(fixture.clients("db").clients.first?.address == "0.0.0.2")
        }
        #expect(fixture.clients("db").clients.map(\.usage.lookups) == [3] && !fixture.clients("db").isRegistered)
    }

    @Test("A long list keeps the most recent clients")
    func truncation() throws {
        let fixture = try TrafficFixture()
        for client in UInt32(1)...3 {
            try fixture.lookUp("web.skydns.local", from: client)
            fixture.clock.advance(milliseconds: 1_000)
        }
        let report = fixture.clients("web", limit: 2)
        #expect(report.clients.map(\.address) == ["0.0.0.3", "0.0.0.2"] && report.isTruncated)
    }

    @Test("A loopback client stands for the services on its node, and is not merged with that of another node")
    func loopback() throws {
        let fixture = try TrafficFixture()
        try fixture.register("shop", id: "one", address: 0x0a00_0063)
        for client: UInt32 in [0x7f00_0001, 5] { try fixture.lookUp("web.skydns.local", from: client) }
        var report = fixture.clients("web")
        let json = String(decoding: report.json.serialized(), as: UTF8.self).replacing("n1", with: "n2")
        report.merge(try #require(ClientReport(JSONValue.parse(Array(json.utf8)))), limit: 10)
        #expect(
            report.clients.map { "\($0.address) \($0.node ?? "-") \($0.services) \($0.usage.lookups)" }.sorted() == [
                "0.0.0.5 - [] 2", #"127.0.0.1 n1 ["shop"] 1"#, #"127.0.0.1 n2 ["shop"] 1"#,
            ])
    }
}
