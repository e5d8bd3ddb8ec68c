import DNSWire
import RegistryStore
import Testing

@testable import Traffic

@Suite("Tables of lookups") struct TablesTests {
    @Test("A flood evicts only the rows of its own service or tenant")
    func fairEviction() {
        var table = CallerTable(bytes: 0)
        func service(_ name: String, _ tenant: String = "red") -> ServiceID {
            ServiceID(label: Array(name.utf8), in: Namespace(tenant))
        }
        func add(_ service: ServiceID, _ client: UInt32, isKnown: Bool = true) {
            let pair = CallerTable.Pair(
                service: service, caller: Caller(address: IPAddress(ipv4: client)), isKnown: isKnown)
            _ = table.insert(pair, at: Int64(client))
        }
        for client in UInt32(0)..<3 { add(service("db"), client) }
        for client in UInt32(3)..<1_000 {
            add(service("web"), client)
            add(service("typo\(client)"), client, isKnown: false)
            add(service("app\(client)", "blue"), client)
            #expect(table.pairs.rows.count <= table.pairs.limit)
        }
        #expect(table.pairs.rows.values.count { $0.detail.service == service("db") } == 3)
        let ofWeb = table.pairs.rows.values.filter { $0.detail.service == service("web") }.map(\.activity.last)
        #expect(ofWeb.contains(999) && ofWeb.allSatisfy { $0 > 950 })
        #expect(table.lastEviction(of: [service("web")], exists: true) != nil)
    }

    @Test("A frequent name outlasts many rare ones")
    func topListEviction() throws {
        let fixture = try TrafficFixture(bytes: 0)
        try fixture.lookUp("typo.skydns.local", from: 1, isMissing: true, times: 5)
        for number in 0..<200 {
            _ = fixture.recorder.read { _, _ in 0 }
            try fixture.lookUp("x\(number).skydns.local", from: 2, isMissing: true)
        }
        #expect(fixture.traffic.missingNames.first?.name == "typo.skydns.local")
        #expect(fixture.recorder.read { state, _ in state.tables.missingNames.evictions } > 100)
    }

    @Test("The documented limits follow from the budget")
    func limits() {
        let budget = TrafficBudget(bytes: 22 << 20 + 1 << 19, filters: 5)
        let tables = TrafficTables(budget, recordsExternalNames: false)
        #expect([tables.callers.pairs.limit, tables.names.limit, tables.clients.limit] == [49_152, 3_072, 12_288])
        #expect(budget.pendingReads == 2_304)
    }

    @Test("An A and an AAAA query do not look like a stream")
    func singleCall() {
        var activity = Activity(at: 0)
        activity.add(2, at: 0)
        #expect(activity.rate(at: 1_000) * 60 < 0.2)
    }

    @Test("The rate follows a steady client from the start", arguments: [10, 600, 86_000])
    func rate(seconds: Int) {
        var activity = Activity(at: 0)
        for half in 0...2 * seconds { activity.add(1, at: Int64(half) * 500) }
        #expect(abs(activity.rate(at: activity.last) - 2) < 0.05)
        #expect(activity.rate(at: activity.last + 3_600_000) < 0.01)
    }
}
