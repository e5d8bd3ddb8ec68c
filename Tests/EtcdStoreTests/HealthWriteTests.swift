import DNSWire
import EtcdMessages
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdStore

@Suite("Health changes and records in a real cluster", .serialized)
struct HealthWriteTests {
    private static let primary = "/skydns/local/skydns/web/a"
    private static let alias = "/skydns/local/skydns/blue/web/a"
    private static let hidden = "/skydns/.hidden/local/skydns/web/a"
    private static let lease = LeaseRequest.own(milliseconds: 60_000)

    private func withStores(_ body: (StoreFixture, StoreFixture, EtcdProbe) async throws -> Void) async throws {
        let cluster = try await EtcdCluster(1)
        let probe = EtcdProbe(cluster.members[0])
        func makeFixture() throws -> StoreFixture {
            try StoreFixture([cluster.members[0].endpoint]) {
                $0.tenants = EtcdStoreConfiguration.tenants(below: $0.prefix)
            }
        }
        let fixtures = [try makeFixture(), try makeFixture()]
        for fixture in fixtures { try await fixture.untilLive() }
        try await body(fixtures[0], fixtures[1], probe)
        for fixture in fixtures {
            try await fixture.untilEqual(probe)
            await fixture.stop()
        }
    }

    private func keys(_ probe: EtcdProbe) async throws -> Set<String> {
        Set(try await probe.range("/skydns/").kvs.map { String(decoding: $0.key, as: UTF8.self) })
    }

    @Test("A critical instance is hidden and recovers, under the same lease, which is not renewed")
    func transitions() async throws {
        try await withStores { fixture, _, probe in
            try await fixture.store.apply([fixture.checkedRegistration(lease: Self.lease)])
            #expect(try await keys(probe) == [Self.hidden], "its check is pending")
            let lease = try #require(fixture.instance().lease)
            for state in [HealthState.passing, .warning, .critical, .passing] {
                try await fixture.store.apply([fixture.amendment(state)])
                #expect(try fixture.instance().health?.state == state)
                #expect(try await keys(probe) == (state.isHealthy ? [Self.primary, Self.alias] : [Self.hidden]))
                #expect(try await probe.range("/skydns/").kvs.allSatisfy { $0.lease == lease.rawValue })
            }
            #expect(fixture.count("renewals") == 0)
            try await fixture.store.apply([fixture.checkedRegistration(lease: Self.lease)])
            #expect(try await keys(probe) == [Self.primary, Self.alias], "registering again keeps the result")
        }
    }

    @Test("A health change fails after a client's write")
    func guards() async throws {
        try await withStores { one, two, probe in
            try await one.store.apply([one.checkedRegistration(lease: .permanent)])
            let (amendment, old) = (try one.amendment(.passing), try one.instance())
            try await two.store.apply([two.registration("web", "a", status: "STARTING", lease: .permanent)])
            for intent in [amendment, .expire(namespace: .default, key: old.key, modRevision: old.modRevision)] {
                await #expect { try await one.store.apply([intent]) } throws: {
                    if case .preconditionFailed? = $0 as? RegistryError { true } else { false }
                }
            }
            let current = try one.instance()
            #expect(current.status == "STARTING")
            try await one.store.apply([.expire(namespace: .default, key: current.key, modRevision: current.modRevision)]
            )
            #expect(try await keys(probe).isEmpty)
        }
    }

    @Test("A client's write that races with a move leaves one key, and its delete leaves none")
    func races() async throws {
        try await withStores { one, two, probe in
            for round in 0..<20 {
                try await one.store.apply([one.registration("web", "a", lease: .permanent)])
                try await two.untilEqual(probe)
                let amendment = try one.amendment(.critical)
                let write: Intent =
                    round % 2 == 0
                    ? two.registration("web", "a", host: "10.0.0.2", lease: .permanent)
                    : .delete(namespace: .default, key: two.key("web/a"), preconditions: [.exists])
                async let amended = try? one.store.apply([amendment])
                try await two.store.apply([write])
                _ = await amended
                #expect(try await keys(probe) == (round % 2 == 0 ? [Self.primary] : []))
                try await one.untilEqual(probe)
            }
        }
    }

    @Test("A plan or an error is discarded if its instance moves during planning", arguments: [false, true])
    func movesDuringPlanning(fails: Bool) throws {
        let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        let registry = Registry(layout: layout, node: "n", origin: 1)
        func put(_ id: String, at key: [UInt8]) -> Intent {
            let instance = InstanceAttributes(service: "web", id: id, endpointType: "tcp", endpoint: "10.0.0.1:80")
            let registration = Registration(host: ServiceHost(text: "10.0.0.1"), port: 80, instance: instance)
            return .put(namespace: .default, key: key, value: .registration(registration), lease: .permanent)
        }
        let (primary, hidden) = (Array(Self.primary.utf8), Array(Self.hidden.utf8))
        let delete = Intent.delete(namespace: .default, key: primary, preconditions: [.exists])
        try registry.apply([put("a", at: primary)])
        let unrelated = try registry.ifInstancesAreUnchanged(of: [delete]) { () throws(RegistryError) in
            try registry.apply([put("b", at: registry.layout.primaryKey(service: "web", id: "b"))])
        }
        #expect(unrelated != nil)
        let moved = try registry.ifInstancesAreUnchanged(of: [delete]) { () throws(RegistryError) in
            try registry.apply([delete, put("a", at: hidden)])
            return try registry.plan(fails ? [delete] : [])
        }
        #expect(moved == nil)
    }

    @Test("An instance that is registered on a drained host is hidden and has a lease")
    func drains() async throws {
        try await withStores { fixture, _, probe in
            let record = DrainRecord(.host(ServiceHost(text: "10.0.0.1")), reason: "reboot", since: 1)
            try await fixture.store.apply([
                .put(
                    namespace: Namespace.default.with(.health), key: record.target.key, value: .bytes(record.value),
                    lease: .permanent)
            ])
            try await fixture.store.apply([fixture.registration("web", "a", tags: ["blue"], lease: Self.lease)])
            let drain = "/skydns/_regdns/tenants/default/settings/health/drain/host/10.0.0.1"
            #expect(try await keys(probe) == [drain, Self.hidden])
            let entry = try fixture.instance()
            #expect(entry.status == "OUT_OF_SERVICE" && entry.lease != nil)
            // Update the way the Eureka API does.
            try await fixture.store.apply([
                .delete(namespace: .default, key: entry.key, preconditions: [.modRevision(entry.modRevision)]),
                fixture.registration("web", "a", lease: .keep),
            ])
            #expect(try fixture.instance().lease == entry.lease)
            #expect(try await keys(probe) == [drain, Self.hidden])
        }
    }

    @Test("Records reach other nodes, and repeating a leased record only renews it")
    func records() async throws {
        try await withStores { one, two, probe in
            let key = Array("node/n".utf8)
            let namespaces = [Namespace("a/b", .policies), Namespace.default.with(.policies), Namespace("t", .health)]
            let puts = namespaces.map { Intent.put(namespace: $0, key: key, value: .bytes([49]), lease: Self.lease) }
            let revision = try await one.store.apply(puts).revision
            try await two.untilEqual(probe)
            #expect(Set(two.registry.namespaces()).subtracting([.default]) == Set(namespaces))

            try await one.store.apply([puts[2]])
            try await one.store.apply([.renew(namespace: namespaces[2], key: key)])
            #expect(one.count("renewals") == 2)
            #expect(try await probe.range("/skydns/").header.revision == revision)
        }
    }
}

extension StoreFixture {
    private static let check = HealthCheck(id: "tcp", kind: .tcp)

    fileprivate func instance() throws -> Entry { try #require(registry.entry(namespace: .default, id: "a")) }

    fileprivate func checkedRegistration(lease: LeaseRequest) -> Intent {
        let instance = InstanceAttributes(
            service: "web", id: "a", tags: ["blue"], endpointType: "tcp", endpoint: "10.0.0.1:80")
        let registration = Registration(host: ServiceHost(text: "10.0.0.1"), port: 80, instance: instance)
        return .put(
            namespace: .default, key: key("web/a"),
            value: .registration(registration.withHealth(InstanceHealth(checks: [Self.check]))), lease: lease)
    }

    fileprivate func amendment(_ state: HealthState) throws -> Intent {
        let entry = try instance()
        let result = CheckResult(id: "tcp", type: "tcp", state: state, output: "", since: 1)
        let health = InstanceHealth(checks: [Self.check], results: [result], node: "n")
        return .amend(
            namespace: .default, key: entry.key,
            value: .registration(try #require(entry.registration).withHealth(health)),
            modRevision: entry.modRevision)
    }
}
