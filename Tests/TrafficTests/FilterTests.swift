import JSON
import RegdnsTestKit
import Testing

@testable import DNSServer
@testable import Traffic

@Suite("Counting lookups") struct FilterTests {
    @Test("A repeated lookup is reported once per period")
    func repeated() throws {
        let fixture = try TrafficFixture()
        var reports = 0
        for _ in 0..<130 {
            try fixture.lookUp("web.skydns.local", from: 1, times: 10)
            fixture.filter.takeReports { _, _ in reports += 1 }
            fixture.clock.advance(milliseconds: 1_000)
        }
        #expect(2...3 ~= reports)
    }

    @Test("Counts survive the change of the period, and a slot that is taken over")
    func exactCounts() throws {
        let fixture = try TrafficFixture(bytes: 0)
        try fixture.register("web", id: "one")
        // More pairs than slots.
        for round in 0..<200 {
            for number in 0..<10 { try fixture.lookUp("i\(round)-\(number).web.skydns.local", from: 1, times: 3) }
            try fixture.lookUp("web.skydns.local", from: 2, times: 5)
            fixture.clock.advance(milliseconds: 1_100)
            if round % 5 == 0 { _ = fixture.clients("web") }
        }
        #expect(fixture.clients("web").clients.map(\.usage.lookups) == [6_000, 1_000])
        #expect(fixture.clients("web").coverage.warnings.isEmpty)
    }

    @Test("A flood of names from one client hides no rare client, and causes a warning", arguments: [false, true])
    func flood(isMissing: Bool) throws {
        let fixture = try TrafficFixture(bytes: 1 << 20)
        try fixture.register("db", id: "one")
        for number in 0..<5_000 { try fixture.lookUp("x\(number).skydns.local", from: 1, isMissing: isMissing) }
        try fixture.lookUp("db.skydns.local", from: 2)
        if isMissing { try fixture.lookUp("db.skydns.local", from: 1) }
        let report = fixture.clients("db")
        #expect(report.clients.map(\.address) == (isMissing ? ["0.0.0.1", "0.0.0.2"] : ["0.0.0.2"]))
        #expect(report.coverage.nodes[0].droppedAt != nil)
        #expect((fixture.traffic.names + fixture.traffic.missingNames).allSatisfy { $0.usage.lookups <= 2 })
        #expect(fixture.filter.unreportedCount > 3_000)
    }

    @Test("The graph counts each lookup in one interval")
    func series() throws {
        let fixture = try TrafficFixture()
        try fixture.lookUp("web.skydns.local", from: 1, times: 7)
        try fixture.lookUp("example.com.skydns.local", from: 1, isMissing: true, times: 2)
        _ = fixture.traffic
        func counts(_ line: String) -> [Int64] {
            fixture.traffic.json.member("series")?.elements(line).compactMap(\.int64Value) ?? []
        }
        fixture.clock.advance(milliseconds: 20_000)
        #expect(counts("own").suffix(3) == [0, 7, 0])
        #expect(counts("search_list_miss").suffix(3) == [0, 2, 0])
        fixture.clock.advance(milliseconds: 600_000)
        try fixture.lookUp("web.skydns.local", from: 1)
        #expect(counts("own").reduce(0, +) <= 1)
    }
}
