import RegdnsTestKit
import Testing

@testable import Discovery
@testable import Kubernetes
@testable import RegistryStore

/// The IDs of one pod whose services compete for the ID `u-80`.
struct StickyIDTests {
    /// Entries are written as `service/id`.
    struct Scenario: Sendable, CustomTestStringConvertible {
        let testDescription: String
        var entries: [String] = []
        var drains: StickyIDs.Drains = [:]
        var services: [String] = ["api", "web"]
        let expected: [String]
    }

    static let apiFirst: [String] = ["api/u-80", "web/u-80-web.shop"]
    static let webFirst: [String] = ["api/u-80-api.shop", "web/u-80"]

    static let scenarios: [Scenario] = [
        Scenario(testDescription: "new instances", expected: apiFirst),
        Scenario(testDescription: "existing entries", entries: webFirst, expected: webFirst),
        Scenario(testDescription: "a service is added", entries: ["web/u-80"], expected: webFirst),
        Scenario(
            testDescription: "a service is deleted", entries: apiFirst, services: ["web"],
            expected: ["web/u-80-web.shop"]),
        Scenario(testDescription: "two entries", entries: ["web/u-80", "web/u-80-web.shop"], expected: webFirst),
        Scenario(testDescription: "a drain without an entry", drains: ["u-80": "web"], expected: webFirst),
        Scenario(
            testDescription: "a drain of the suffixed ID", drains: ["u-80-web.shop": "web"], services: ["web"],
            expected: ["web/u-80-web.shop"]),
        Scenario(
            testDescription: "a drain that 0.4.0 has lost", entries: ["web/u-80"], drains: ["u-80-web.shop": "web"],
            services: ["web"], expected: ["web/u-80-web.shop"]),
        Scenario(
            testDescription: "a drain that 0.4.0 has moved", entries: apiFirst, drains: ["u-80": "web"],
            expected: webFirst),
        Scenario(
            testDescription: "the drained instance is not ready", entries: ["api/u-80"], drains: ["u-80": "web"],
            services: ["api"], expected: ["api/u-80-api.shop"]),
        Scenario(
            testDescription: "a drain that names no service", entries: ["web/u-80"], drains: ["u-80": nil],
            expected: webFirst),
    ]

    @Test("An entry retains its ID, and a drain stays with its service", arguments: scenarios)
    func ids(in scenario: Scenario) throws {
        let fixture = try SourceFixture()
        try Self.write(scenario.entries, to: fixture)
        var core: SourceCore = Self.core("a")
        let readings = Dictionary(uniqueKeysWithValues: scenario.services.map { ($0, Self.reading(of: $0)) })
        core.take(.all(readings), now: fixture.clock.registryClock.now)
        try fixture.settle(&core, drains: scenario.drains)
        #expect(Self.names(in: fixture) == scenario.expected)
    }

    @Test("Services with the same name in two namespaces do not swap IDs")
    func namespaces() throws {
        let fixture = try SourceFixture()
        let now: Moment = fixture.clock.registryClock.now
        var core: SourceCore = Self.core("a")
        core.take(.all(["shop/web": Self.reading(of: "web")]), now: now)
        try fixture.settle(&core)
        core.take(.one("blog/web", Self.reading(of: "web", in: "blog")), now: now)
        try fixture.settle(&core)
        #expect(Self.names(in: fixture) == ["web/u-80", "web/u-80-web.blog"])
        core.take(.one("shop/web", nil), now: now)
        try fixture.settle(&core, drains: ["u-80": "web"])
        #expect(Self.names(in: fixture) == ["web/u-80-web.blog"])
    }

    @Test("With a shared store, the earlier event gets the short ID")
    func eventOrder() throws {
        let fixture = try SourceFixture()
        let now: Moment = fixture.clock.registryClock.now
        var core: SourceCore = Self.core("a", sharesStore: true)
        core.take(.all([:]), now: now)
        for service in ["web", "api"] { core.take(.one(service, Self.reading(of: service)), now: now) }
        try fixture.settle(&core)
        #expect(Self.names(in: fixture) == Self.webFirst && core.arrivals.isEmpty)
    }

    @Test("Nodes that gave the short ID to different services come to agree")
    func concurrentWriters() throws {
        let fixture = try SourceFixture()
        let now: Moment = fixture.clock.registryClock.now
        var cores: [SourceCore] = ["a", "b"].map { Self.core($0, sharesStore: true) }
        cores[0].take(.all(["web": Self.reading(of: "web")]), now: now)
        cores[1].take(.all(["api": Self.reading(of: "api")]), now: now)
        for change in cores.flatMap({ fixture.difference($0).changes }) { try fixture.registry.apply(change.intents) }
        for index in [0, 1, 0, 1] {
            cores[index].take(.all(["api": Self.reading(of: "api"), "web": Self.reading(of: "web")]), now: now)
            try fixture.settle(&cores[index])
        }
        #expect(Self.names(in: fixture) == Self.apiFirst)
        #expect(cores.allSatisfy { fixture.difference($0).changes.isEmpty })
    }

    @Test("A change of an instance with a suffixed ID does not make a cluster's writer list the source again")
    func changesAreExplained() throws {
        let fixture = try SourceFixture()
        let now: Moment = fixture.clock.registryClock.now
        try Self.write(["web/u-80-web.shop"], to: fixture)
        var core: SourceCore = Self.core("a")
        core.take(["a"])
        core.take(.all(["web": Self.reading(of: "web")]), now: now)
        try fixture.settle(&core)
        for reading in [Self.reading(of: "web", address: "10.0.0.2"), nil] {
            core.take(.one("web", reading), now: now)
            let difference: SourceDifference = fixture.difference(core)
            #expect(difference.changes.count == 1 && !core.undoesOtherWriter(difference))
            try fixture.settle(&core)
        }
        #expect(fixture.content.isEmpty)
    }

    private static func core(_ node: String, sharesStore: Bool = false) -> SourceCore {
        var rules: SourceRules = SourceFixture.rules(node)
        (rules.hasIDSuffixes, rules.sharesStore) = (true, sharesStore)
        return SourceCore(rules)
    }

    private static func names(in fixture: SourceFixture) -> [String] {
        fixture.content.map { String($0.split(separator: " ")[1]) }
    }

    /// Writes the entries of an earlier run.
    private static func write(_ entries: [String], to fixture: SourceFixture) throws {
        var former: SourceCore = core("a")
        let items: [SourceItem] = entries.map { $0.split(separator: "/").map(String.init) }.flatMap { names in
            reading(of: names[0]).items.map { $0.replacing(id: names[1]) }
        }
        former.take(.all(["all": SourceReading(items: items)]), now: fixture.clock.registryClock.now)
        try fixture.settle(&former)
    }

    private static func reading(
        of service: String, in namespace: String = "shop", address: String = "10.0.0.1"
    ) -> SourceReading {
        let group = EndpointGroup(
            endpoints: [Endpoint(address: address, targetID: "u", pod: "web-1")],
            ports: [EndpointPort(number: 80, transport: "TCP")])
        let name = ObjectName(namespace: namespace, name: service)
        return KubernetesRules().read(name, [group], publishesNotReady: false) { _ in nil }
    }
}
