import Catalog
import DNSWire
import HealthChecks
import RegdnsTestKit
import Testing

@testable import Discovery
@testable import FileSource
@testable import RegistryStore

@Suite("Health of discovered instances")
struct SourceHealthTests {
    private let fixture: SourceFixture
    private let plain = items(["web/1"])[0]
    private let passing = CheckResult(id: "tcp", type: "tcp", state: .passing, output: "Success", since: 1)
    private let critical = CheckResult(id: "tcp", type: "tcp", state: .critical, output: "refused", since: 2)

    init() throws { fixture = try SourceFixture() }

    private var checked: SourceItem { plain.withHealth(InstanceHealth(checks: [HealthCheck(id: "tcp", kind: .tcp)])) }

    private func entry() throws -> Entry { try #require(fixture.registry.entry(namespace: .default, id: "1")) }

    private func list(_ items: [SourceItem], in core: inout SourceCore) {
        core.take(.all(["file": SourceReading(items: items)]), now: fixture.clock.registryClock.now)
    }

    private func settle(_ items: [SourceItem], in core: inout SourceCore) throws {
        list(items, in: &core)
        try fixture.settle(&core)
    }

    /// Stores a result as the node that runs the checks does.
    private func amend(result: CheckResult, node: String) throws {
        let entry = try entry()
        var health = try #require(entry.health)
        (health.results, health.node) = ([result], node)
        let value = PutValue.registration(try #require(entry.registration).withHealth(health))
        try fixture.registry.apply([
            .amend(namespace: .default, key: entry.key, value: value, modRevision: entry.modRevision)
        ])
    }

    private func parse(_ entry: String, _ policy: TargetPolicy = TargetPolicy()) throws -> SourceItem? {
        let text = "instances:\n- {service_name: db, \(entry)}"
        let file = try SourceFile(parsing: Array(text.utf8), namespace: .default, format: .yaml, targetPolicy: policy)
        #expect(file.warnings.isEmpty)
        if let invalid = file.invalidEntries.first { throw invalid.problem }
        return file.items.first
    }

    @Test("The follower leaves the results and the node of defined checks alone")
    func ignoresResults() throws {
        var core = SourceCore(SourceFixture.rules("a"))
        try settle([checked], in: &core)
        #expect(try entry().health?.results.first?.isPending == true)
        for result in [passing, critical] {
            try amend(result: result, node: "b")
            list([checked], in: &core)
            #expect(fixture.difference(core).changes.isEmpty)
        }
        try settle([plain], in: &core)
        #expect(try entry().health == nil && entry().status == "UP")
    }

    @Test("Witnesses join and leave without changing health or the owner's status")
    func witnesses() throws {
        var (first, second) = (SourceCore(SourceFixture.rules("a")), SourceCore(SourceFixture.rules("b")))
        try settle([checked], in: &first)
        try amend(result: critical, node: "a")
        let health = try entry().health
        try settle([checked], in: &second)
        try settle([], in: &first)
        #expect(try entry().sourceOrigin?.witnesses == ["b"])
        #expect(try entry().health == health && entry().status == "DOWN" && entry().instance?.ownerStatus == "UP")
    }

    @Test("The results of a source's own checks are amended, and a drain stays")
    func ownResults() throws {
        let drain = DrainRecord(.instance(id: "1"), reason: "repair", since: 1)
        let records = Namespace.default.with(.health)
        try fixture.registry.apply([
            .put(namespace: records, key: drain.target.key, value: .bytes(drain.value), lease: .permanent)
        ])
        var core = SourceCore(SourceFixture.rules("a"))
        try settle([plain], in: &core)
        for results in [[passing], [critical], []] {
            list([plain.withHealth(InstanceHealth(results: results))], in: &core)
            #expect(fixture.difference(core).changes.map(\.isAmendment) == [true])
            // A renewal that is due at the same time must not prevent the follower from settling.
            fixture.clock.advance(milliseconds: SourceFixture.lease / 2)
            try fixture.settle(&core)
            #expect(try entry().health?.results == results && entry().health?.drain == drain.drain)
        }
    }

    @Test("Only a file's loopback checks are tied to this node", arguments: [("10.9.0.1", false), ("127.0.0.1", true)])
    func admission(_ address: String, _ isLocal: Bool) throws {
        let service = HealthService(registry: fixture.registry, writer: fixture.registry)
        let item = try #require(try parse("endpoint: {value: '\(address):80'}, checks: [{type: http, interval: 2s}]"))
        let reading = SourceReading(items: [item]).admittingChecks { checks, given, namespace throws(RegistryError) in
            try service.admit(checks, for: given, in: namespace, isLocalClient: true)
        }
        let registration = try #require(reading.items.first?.registration)
        #expect(registration.instance?.health?.checks.map(\.interval) == [.seconds(2)])
        #expect((registration.instance?.health?.localRegistrant != nil) == isLocal)
        #expect(registration.ttl == 2)
    }

    @Test(
        "An invalid check is an error with the entry's location",
        arguments: [
            ("{type: script}", #"checks[0].type: "script", expected http, https, tcp, grpc or ttl"#),
            ("{type: tcp, interval: 5}", #"checks[0].interval: "5", expected a duration"#),
            ("{type: tcp, host: 10.9.0.2}", #"target of check tcp is "10.9.0.2", expected the instance's own address"#),
        ])
    func invalid(_ check: String, _ reason: String) {
        let error = #expect(throws: CatalogProblem.self) {
            try parse("endpoint: {value: '10.9.0.1:80'}, checks: [\(check)]")
        }
        #expect(error?.location?.hasPrefix("2:") == true)
        #expect(error?.error.hasPrefix(reason) == true)
    }

    @Test("--check-targets applies to files")
    func allowedNetwork() throws {
        let policy = TargetPolicy(allowedNetworks: [try #require(IPNetwork.parse("10.9.0.0/24"))])
        #expect(try parse("endpoint: {value: '10.9.0.1:80'}, checks: [{type: tcp, host: 10.9.0.2}]", policy) != nil)
    }
}
