import RegdnsTestKit
import Testing

@testable import Discovery
@testable import RegistryStore

/// Which writes a listing causes.
struct DifferenceTests {
    /// Successive listings from several nodes (`a: s/1 t/2`), and the final registry content.
    static let cases: [(lists: [String], content: [String])] = [
        (["a: s/1 s/2"], ["default s/1  files@a", "default s/2  files@a"]),
        (["a: s/1 s/2", "a: s/2"], ["default s/2  files@a"]),
        (["a: s/1", "a:"], []),
        (["a: s/1:x", "a: s/1:y"], ["default s/1 y files@a"]),
        // The same ID with another service name moves the entry.
        (["a: s/1", "a: t/1"], ["default t/1  files@a"]),
        // An instance that two nodes see is one registration, and stays until neither sees it.
        (["a: s/1", "b: s/1"], ["default s/1  files@b,a"]),
        (["a: s/1", "b: s/1", "a:"], ["default s/1  files@b"]),
        (["a: s/1", "b: s/1", "a:", "b:"], []),
        // If nodes disagree, the last change wins.
        (["a: s/1:x", "b: s/1:y"], ["default s/1 y files@b,a"]),
        (["a: s/1:x", "b: s/1:y", "a: s/1:z"], ["default s/1 z files@a,b"]),
        (["a: s/1:x", "b: s/1:y", "a: s/1:x t/2"], ["default s/1 y files@b,a", "default t/2  files@a"]),
        (["a: s/1", "b: s/1", "c: s/1", "d: s/1"], ["default s/1  files@d,c,b"]),
    ]

    @Test(arguments: cases)
    func lists(_ lists: [String], _ content: [String]) throws {
        let fixture = try SourceFixture()
        var cores: [String: SourceCore] = [:]
        for list in lists {
            let parts = list.split(separator: " ").map(String.init)
            let node = String(parts[0].dropLast())
            var core = cores[node] ?? SourceCore(SourceFixture.rules(node))
            core.list(Array(parts.dropFirst()), at: fixture.clock.registryClock.now)
            try fixture.settle(&core)
            cores[node] = core
        }
        #expect(fixture.content == content)
        for (_, core) in cores {
            #expect(fixture.difference(core).changes.isEmpty, "\(core.rules.node) is not at rest")
        }
        #expect(fixture.registry.inconsistency == nil)
    }

    @Test("A client's registration with the same ID takes precedence until it expires")
    func takenByClients() throws {
        let fixture = try SourceFixture()
        let key = fixture.registry.layout.primaryKey(service: "s", id: "1")
        let instance = InstanceAttributes(service: "s", id: "1", endpointType: "tcp", endpoint: "10.9.9.9:1")
        try fixture.registry.apply([
            .put(
                namespace: .default, key: key, value: .registration(Registration(host: .none, instance: instance)),
                lease: .own(milliseconds: 30_000))
        ])
        var core = SourceCore(SourceFixture.rules("a"))
        core.list(["s/1", "s/2"], at: fixture.clock.registryClock.now)
        try fixture.settle(&core)
        #expect(fixture.content == ["default s/1  amalgam8", "default s/2  files@a"])
        #expect(SourceStatus(core, entries: 1, isSettled: true).warnings.count == 1)
        fixture.clock.advance(milliseconds: 60_000)
        fixture.registry.expireDue()
        try fixture.settle(&core)
        #expect(fixture.content == ["default s/1  files@a", "default s/2  files@a"])
    }

    @Test("Nothing is deleted before the first listing, and a restart rewrites nothing")
    func restart() throws {
        let fixture = try SourceFixture()
        var core = SourceCore(SourceFixture.rules("a"))
        core.list(["s/1", "s/2"], at: fixture.clock.registryClock.now)
        try fixture.settle(&core)
        let versions = fixture.registry.instances(namespace: .default).map(\.version)

        var next = SourceCore(SourceFixture.rules("a"))
        var random = SeededRandom(seed: 1)
        _ = next.lose(SourceError("is away"), now: fixture.clock.registryClock.now, random: &random)
        try fixture.settle(&next)
        next.list(["s/1", "s/2"], at: fixture.clock.registryClock.now)
        try fixture.settle(&next)
        #expect(fixture.registry.instances(namespace: .default).map(\.version) == versions)
    }

    @Test("An entry stays while a node renews it, and expires one lease later")
    func renewals() throws {
        let fixture = try SourceFixture()
        var core = SourceCore(SourceFixture.rules("a"))
        core.list(["s/1"], at: fixture.clock.registryClock.now)
        for _ in 0..<10 {
            try fixture.settle(&core)
            fixture.clock.advance(milliseconds: SourceFixture.lease / 3)
            fixture.registry.expireDue()
        }
        #expect(fixture.content.count == 1)
        // Clients cannot send heartbeats for discovered instances.
        #expect(throws: RegistryError.self) { try fixture.registry.renew(namespace: .default, id: "1") }
        fixture.clock.advance(milliseconds: SourceFixture.lease)
        fixture.registry.expireDue()
        #expect(fixture.content.isEmpty)
    }

    @Test("Discovered instances do not count towards the namespace capacity")
    func capacity() throws {
        var limits = RegistryLimits()
        limits.namespaceCapacity = 1
        let fixture = try SourceFixture(limits: limits)
        var core = SourceCore(SourceFixture.rules("a"))
        core.list(["s/1", "s/2"], at: fixture.clock.registryClock.now)
        try fixture.settle(&core)
        func register(_ id: String) throws {
            let instance = InstanceAttributes(service: "t", id: id, endpointType: "tcp", endpoint: "x")
            let key = fixture.registry.layout.primaryKey(service: "t", id: id)
            try fixture.registry.apply([
                .put(
                    namespace: .default, key: key, value: .registration(Registration(host: .none, instance: instance)),
                    lease: .permanent)
            ])
        }
        try register("3")
        #expect(throws: RegistryError.self) { try register("4") }
        #expect(fixture.content.count == 3)
    }

    @Test("A shared source has exactly one writer, and another node takes over when it leaves")
    func writers() {
        let nodes = (1...9).map { "node\($0)" }
        var counts: [String: Int] = [:]
        for number in 0..<200 {
            let scope = SourceScope.shared("source\(number)")
            let writers = nodes.filter { scope.isWriter($0, among: nodes) }
            #expect(writers.count == 1)
            for writer in writers { counts[writer, default: 0] += 1 }
            let rest = nodes.filter { !writers.contains($0) }
            #expect(rest.count { scope.isWriter($0, among: rest) } == 1)
            // Removing a node that is not the writer does not change the writer.
            let fewer = nodes.filter { writers.contains($0) || $0 != "node5" }
            #expect(fewer.filter { scope.isWriter($0, among: fewer) } == writers)
        }
        #expect(counts.count == nodes.count)
        #expect(SourceScope.node.isWriter("a", among: ["a", "b"]))
    }
}
