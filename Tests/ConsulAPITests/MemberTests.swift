import HealthChecks
import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("Members, serfHealth and the consul service", .timeLimit(.minutes(1)))
struct MemberTests {
    private static func member(_ name: String, _ status: ConsulMember.Status = .alive) -> ConsulMember {
        ConsulMember(name: name, address: "10.0.0.2", status: status, gossip: .init(address: "10.0.0.2", port: 7946))
    }

    private func list(_ fixture: ConsulFixture, _ path: String, _ field: String) async throws -> [String] {
        try await fixture.json("/v1/" + path).arrayValue?.compactMap { $0.at(field)?.stringValue } ?? []
    }

    @Test("Members that have not left are nodes, and the first live one is the leader")
    func catalog() async throws {
        let fixture = try ConsulFixture()
        fixture.api.agent.members.update(others: [Self.member("z", .left), Self.member("a", .failed), Self.member("B")])
        #expect(try await list(fixture, "agent/members", "Name") == ["a", "B", "n1", "z"])
        #expect(try await list(fixture, "agent/members?wan=1&filter=Status==4", "Name") == ["a.dc1"])
        #expect(try await list(fixture, "catalog/nodes", "Node") == ["a", "B", "n1"])
        #expect(try await list(fixture, "health/state/any", "Status") == ["critical", "passing", "passing"])
        #expect(try await list(fixture, "health/service/consul?passing", "Node Node") == ["B", "n1"])
        #expect(try await fixture.json("/v1/status/leader") == .string("10.0.0.2:7946"))
        #expect(try await fixture.json("/v1/status/peers").count == 3)
        #expect(try await fixture.json("/v1/agent/self").at("Stats serf_lan failed") == .string("1"))
    }

    @Test("A member's failure wakes the queries for its services, and no others")
    func wakes() async throws {
        let fixture = try ConsulFixture()
        fixture.api.agent.members.update(others: [Self.member("n2")])
        try await fixture.register(#"{"Name":"db"}"#)
        try await fixture.put(
            "/v1/catalog/register", #"{"Node":"n2","Address":"10.0.0.2","Service":{"Service":"web"}}"#)
        let target = "/v1/health/service/web?passing"
        let (index, unrelated) = (try await fixture.index(target), try await fixture.index("/v1/health/service/db"))
        async let response = fixture.send(.get, target + "&index=\(index)")
        try await fixture.until { fixture.api.counts.waiting == 1 }
        fixture.api.agent.members.update(others: [Self.member("n2", .failed)])
        #expect(await response.text == "[]")
        #expect(try await fixture.index("/v1/health/service/db") == unrelated)
    }

    @Test("Tags, node metadata and filters select on every route that takes them")
    func selection() async throws {
        let fixture = try ConsulFixture()
        fixture.api.agent.members.setLocalMeta(["zone": "a"])
        try await fixture.register(#"{"Name":"web","Tags":["Live"]}"#)
        try await fixture.put(
            "/v1/catalog/register",
            #"{"Node":"far","Address":"10.9.0.1","Service":{"Service":"db"},"Check":{"CheckID":"disk","Name":"disk"}}"#)
        #expect(try await list(fixture, "health/service/web?tag=lIVE", "Node Meta zone") == ["a"])
        #expect(try await list(fixture, "health/state/any?node-meta=zone:a", "CheckID") == ["serfHealth"])
        #expect(try await list(fixture, "catalog/nodes?node-meta=zone", "Node") == [])
        #expect(try await list(fixture, "catalog/nodes?node-meta=consul-network-segment", "Node") == ["n1"])
        #expect(try await fixture.json("/v1/catalog/services?filter=Node==far") == .object([("db", .array([]))]))
        #expect(try await fixture.json("/v1/catalog/node/n1?filter=Service==web").at("Services consul") == nil)
    }

    @Test("Members that gossip forgets stay listed until they expire or are removed")
    func history() {
        var history = MemberHistory()
        func statuses(_ observed: [ConsulMember], _ removal: MemberRecord.Removal? = nil, hour: Int64)
            -> [ConsulMember.Status]
        {
            let records = ["a": MemberRecord(Self.member("a"), removal: removal)]
            return history.update(observed, records: records, now: hour * 3_600_000).map(\.status)
        }
        #expect(statuses([Self.member("a")], .pruned, hour: 0) == [.alive])
        #expect(statuses([], hour: 1) == [.failed])
        #expect(statuses([], hour: 72) == [.failed])
        #expect(statuses([], hour: 73) == [])
        #expect(statuses([Self.member("a", .failed)], .left, hour: 80) == [.left])
        #expect(statuses([Self.member("a", .failed)], hour: 81) == [.left])
        #expect(statuses([], hour: 104) == [])
        #expect(statuses([Self.member("a", .failed)], .pruned, hour: 105) == [])
    }

    @Test("A member that failed days ago is listed as having left after force-leave")
    func lateRemoval() {
        var history = MemberHistory()
        _ = history.update([Self.member("a", .failed)], records: [:], now: 0)
        let records = ["a": MemberRecord(Self.member("a"), removal: .left)]
        #expect(history.update([], records: records, now: 48 * 3_600_000).map(\.status) == [.left])
    }

    @Test("force-leave removes an agent that failed before this node started, but not a node of the catalog API")
    func unlistedAgent() async throws {
        let failed = try ConsulFixture(node: "n2")
        try await failed.register(#"{"Name":"web"}"#)
        let fixture = try ConsulFixture(
            membership: NodeMembership(MembershipView(localNode: "n1")), clock: failed.clock, registry: failed.registry)
        try await fixture.put(
            "/v1/catalog/register", #"{"Node":"far","Address":"10.9.0.1","Service":{"Service":"db"}}"#)
        #expect(await fixture.send(.put, "/v1/agent/force-leave/far").status == .internalServerError)
        try await fixture.put("/v1/agent/force-leave/n2")
        #expect(try await list(fixture, "catalog/nodes", "Node") == ["far", "n1"])
    }

    @Test("The list is limited, and retains the live members")
    func limit() {
        var history = MemberHistory()
        let gone = (0..<MemberHistory.maxMembers).map { Self.member("gone\($0)", .failed) }
        let members = history.update(gone + [Self.member("a")], records: [:], now: 0)
        #expect(members.count == MemberHistory.maxMembers && history.status(of: "a") == .alive)
    }

    @Test("A node stores a record only while it has metadata")
    func publishing() async throws {
        let fixture = try ConsulFixture()
        var publisher = MemberPublisher(changes: fixture.api.changes, membership: fixture.api.membership)
        for meta in [[:], ["zone": "a"], ["zone": "b"], [:]] {
            fixture.api.agent.members.setLocalMeta(meta)
            try await publisher.step()
            let stored = MemberRecord.entries(in: fixture.registry, limit: 9).compactMap { MemberRecord($0)?.meta }
            #expect(stored == (meta.isEmpty ? [] : [meta]))
        }
    }
}
