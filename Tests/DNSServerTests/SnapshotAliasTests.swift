import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSTransfer

@Suite("The cost of aliases in zone snapshots", .timeLimit(.minutes(1)))
struct SnapshotAliasTests {
    @Test func servicesThatNameEachOtherResolveWithinTheLimit() throws {
        let server = try ViewHarness()
        for number in 0..<360 {
            let host = ServiceHost.name("s\((number / 30 + 1 + number % 3) % 12).skydns.local")
            try server.set("s\(number / 30)", number, host: host, port: number + 1)
        }
        let snapshotter = try server.makeSnapshotter()
        #expect(snapshotter.refreshNow()?.skippedAliases == 0)
        try server.set("s11", 1_000, host: .ipv4(0x0A00_0001))
        #expect(try snapshotter.snapshot().texts(at: "s0.skydns.local").contains("A 10.0.0.1"))
    }

    @Test func onlyTheAliasesThatLeadToAChangeAreAffected() throws {
        let blue = Tenant(Namespace("blue"), domain: try OwnerName("blue.test"))
        let server = try ViewHarness { $0.otherTenants = [blue] }
        let source = RecordSource(
            view: server.view, stubs: nil, deadlines: server.registry.deadlines, leases: .empty, maxRRsetSize: 1)
        func names(_ texts: String...) throws -> Set<[UInt8]> { Set(try texts.map { try OwnerName($0).wire }) }
        var graph = NameDependencies()
        graph.set(.names(try names("b.blue.test")), of: try OwnerName("a.blue.test").wire)
        graph.set(.names(try names("c.blue.test")), of: try OwnerName("b.blue.test").wire)
        graph.set(.everything, of: try OwnerName("any.blue.test").wire)
        let unrelated = try names("web.skydns.local")
        #expect(Set(graph.removeAffected(by: NameSet(Array(unrelated)), source.resolver)) == unrelated)
        let affected = Set(graph.removeAffected(by: NameSet(Array(try names("c.blue.test"))), source.resolver))
        #expect(try affected == names("a.blue.test", "b.blue.test", "c.blue.test", "any.blue.test"))
        #expect(graph.isEmpty)
    }

    @Test func targetsBeyondTheLimitAreSkippedAndCounted() throws {
        let server = try ViewHarness()
        try server.apply((1...50).map { server.instanceIntent("web", $0) } + [server.instanceIntent("db", 51)])
        let source = RecordSource(
            view: server.view, stubs: nil, deadlines: server.registry.deadlines, leases: .empty, maxRRsetSize: 5)
        let cache = AliasCache(maxSteps: 10, maxRRsetSize: 5, ttl: source.ttl)
        var lookup = Lookup(
            queryName: TreeName.root, type: .a, tenant: Domains.defaultTenant,
            inputs: LookupInputs(
                client: IPAddress(octets: []), deadlines: server.registry.deadlines, now: 0, unixSeconds: 0))
        let counts = try ["web", "db", "web"].map { service in
            let target = try OwnerName("\(service).skydns.local").wire
            let found = cache.follow(target, types: [.a], chain: [TreeName.root], using: source.resolver, &lookup)
            return found.answers.count
        }
        // The five smallest addresses, and the one with the shortest TTL.
        #expect(counts == [6, 0, 6] && cache.skippedCount == 1)
    }
}
