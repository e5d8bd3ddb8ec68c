import FeatureAPI
import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("Consul checks and typed health", .timeLimit(.minutes(1)))
struct TypedHealthTests {
    private static let service = #"{"Name":"web","Address":"10.1.0.1","Check":{"CheckID":"alive","TTL":"1h"}}"#
    private let fixture: ConsulFixture

    init() throws { fixture = try ConsulFixture() }

    private func store(_ registration: Registration) throws {
        let instance = try #require(registration.instance)
        let key = fixture.registry.layout.primaryKey(service: instance.service, id: instance.id)
        try fixture.registry.apply([
            .put(namespace: .default, key: key, value: .registration(registration), lease: .keep)
        ])
    }

    private func drain(_ id: String) throws {
        let record = DrainRecord(.instance(id: id), reason: "upgrade", since: 1)
        let namespace = Namespace.default.with(.health)
        try fixture.registry.apply([
            .put(namespace: namespace, key: record.target.key, value: .bytes(record.value), lease: .permanent)
        ])
        try store(try #require(fixture.entry(id)?.registration))
    }

    /// Rewrites the service as an earlier version stores it.
    private func downgrade() throws {
        var record = try #require(fixture.api.changes.record(ofService: "n1:web", in: .default))
        record.isOfAgent = false
        try store(record.untypedRegistration(from: try #require(fixture.entry()?.registration)))
    }

    @Test("Other APIs see each check, the time of its transition and the reason for maintenance")
    func results() async throws {
        try await fixture.register(Self.service)
        #expect(fixture.entry()?.status == "DOWN" && fixture.entry()?.instance?.ownerStatus == "UP")
        #expect(fixture.entry()?.health?.reason == "check alive has not passed yet")
        try await fixture.put("/v1/agent/check/pass/alive")
        let since = fixture.clock.registryClock.unixMilliseconds()
        fixture.clock.advance(milliseconds: 1_000)
        try await fixture.put("/v1/agent/check/pass/alive?note=fine")
        let passing = CheckResult(id: "alive", type: "ttl", state: .passing, output: "fine", since: since)
        #expect(fixture.entry()?.health == InstanceHealth(results: [passing], node: "n1"))
        for path in ["service/maintenance/web", "maintenance"] {
            try await fixture.put("/v1/agent/\(path)?enable=true&reason=repairs")
            #expect(fixture.entry()?.health?.state == .maintenance && fixture.entry()?.health?.reason == "repairs")
            try await fixture.put("/v1/agent/\(path)?enable=false")
            #expect(fixture.entry()?.status == "UP")
        }
    }

    @Test("A service of an earlier version is left alone until its next transition")
    func earlierVersion() async throws {
        try await fixture.register(Self.service)
        try downgrade()
        let revision = fixture.registry.revision
        await fixture.reconcile()
        try await fixture.put("/v1/agent/check/fail/alive")
        #expect(fixture.registry.revision == revision && fixture.entry()?.health == nil)
        try await fixture.put("/v1/agent/check/pass/alive")
        #expect(fixture.entry()?.status == "UP" && fixture.entry()?.health?.state == .passing)
    }

    @Test("Every service that fits without typed health is accepted", arguments: [0, 40, 400, 3_000])
    func sizeLimit(spareBytes: Int) async throws {
        func body(padding: Int) -> String {
            #"{"Name":"web","Check":{"Notes":"\#(String(repeating: "x", count: padding))","#
                + #""TCP":"10.0.0.1:80","Interval":"1s"}}"#
        }
        try await fixture.register(body(padding: 0))
        try downgrade()
        let entry = try #require(fixture.entry())
        let used = entry.cost - 600 - entry.key.count
        try await fixture.register(body(padding: fixture.registry.limits.maxRegistrationBytes - used - spareBytes))
        for state in [HealthState.passing, .critical] {
            await fixture.probe(state, String(repeating: "y", count: Check.maxOutputBytes))
            #expect(fixture.entry()?.isAnswered == state.isHealthy)
        }
    }

    @Test("A drain looks like maintenance and survives the client's writes")
    func drained() async throws {
        try await fixture.register(Self.service)
        try drain("n1:web")
        try await fixture.put("/v1/agent/check/pass/alive")
        try await fixture.register(Self.service)
        try await fixture.put("/v1/agent/service/maintenance/web?enable=false")
        #expect(fixture.entry()?.status == "OUT_OF_SERVICE" && fixture.entry()?.instance?.ownerStatus == "UP")
        #expect(try await fixture.json("/v1/health/checks/web").at("0 Notes")?.stringValue == "upgrade")
        #expect(await fixture.send(.get, "/v1/agent/health/service/id/web?format=text").text == "maintenance")
    }

    @Test("An instance of another API shows its checks and its drain, which Consul clients cannot change")
    func foreign() async throws {
        let instance = InstanceAttributes(service: "api", id: "n1:a", endpointType: "tcp", endpoint: "10.1.0.1:80")
        let health = InstanceHealth(checks: [HealthCheck(id: "tcp", kind: .tcp)])
        try store(Registration(host: ServiceHost(text: "10.1.0.1"), port: 80, instance: instance).withHealth(health))
        let index = try await fixture.index("/v1/health/checks/api")
        try drain("n1:a")
        let checks = try await fixture.json("/v1/health/checks/api?index=\(index)")
        let ids = checks.arrayValue?.map { $0.member("CheckID")?.stringValue }
        #expect(ids == ["_service_maintenance:n1:a", "service:n1:a:tcp"])
        let before = fixture.entry("n1:a")
        #expect(await fixture.send(.put, "/v1/agent/service/maintenance/a?enable=true").status == .badRequest)
        #expect(fixture.entry("n1:a") === before)
    }

    @Test("Restoring a service over itself changes nothing", arguments: [true, false])
    func restore(isEarlierVersion: Bool) async throws {
        try await fixture.register(Self.service)
        if isEarlierVersion { try downgrade() }
        let entry = try #require(fixture.entry())
        var saved = try #require(entry.registration)
        let instance = try #require(entry.instance)
        saved.instance = InstanceAttributes(
            service: "web", id: instance.id, status: instance.ownerStatus, endpointType: "tcp",
            endpoint: instance.endpoint, extra: fixture.api.exportedExtra(of: entry), origin: instance.origin)
        fixture.clock.advance(milliseconds: 1_000)
        let restored = try fixture.api.restoredInstance(saved, isLocalClient: false, in: .default)
        guard case .write(let registration, _, _) = restored else {
            Issue.record("the service was skipped")
            return
        }
        #expect(registration == entry.registration)

        let other = try ConsulFixture(node: "n2")
        try await other.api.importInstance(saved, lease: .permanent, isLocalClient: false, in: .default)
        #expect(other.entry()?.status == "DOWN" && other.entry().map(ServiceRecord.isOfAgent) == false)
    }

    @Test("The index of check IDs follows registrations")
    func checkIndex() async throws {
        func holder() -> CheckHolder? { fixture.api.inventory.holder(ofCheck: "alive", in: .default) }
        try await fixture.register(Self.service)
        #expect(holder() == .service("n1:web"))
        try await fixture.put("/v1/agent/service/deregister/web")
        #expect(holder() == nil)
        try await fixture.put("/v1/agent/check/register", #"{"Name":"alive","TTL":"1h"}"#)
        try fixture.registry.compact(through: fixture.registry.revision)
        #expect(holder() == .node("n1"))
    }
}
