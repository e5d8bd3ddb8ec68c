import Metrics
import RegistryStore
import Testing

@testable import HealthChecks

struct BridgeHostTests {
    private let original = InstanceHealth.BridgeHost(machine: "m1", node: "n1")

    @Test("Only a check of a container bridge records its machine, also across a repeated registration")
    func recording() async throws {
        #expect(try await ClusterFixture(2, bridged: [2])[1].health().bridgeHost == nil)
        let cluster = try await ClusterFixture(2, bridged: [1, 2])
        try cluster[2].register("a", [MonitorFixture.tcp])
        #expect(try cluster[2].health().bridgeHost == original)
    }

    @Test("A node on the same machine replaces a home that is gone, and only then")
    func replacement() async throws {
        let cluster = try await ClusterFixture(bridged: [1, 2, 3], machines: [3: "m1"])
        #expect(try cluster.summary(at: 3) == "passing n1")
        cluster.show([1: .failed])
        try await cluster.probe([2: .success, 3: .success], times: 4, among: [2, 3])
        #expect(try cluster.summary(at: 2) == "passing n3" && cluster[2].health().home == nil)
        cluster.show()
        try await cluster.probe([1: .success, 3: .success], times: 4)
        #expect(try cluster[1].health().bridgeHost == .init(machine: "m1", node: "n3"))
    }

    @Test("A node that replaces a stopped home on its machine has no grace period")
    func noGrace() async throws {
        let cluster = try await ClusterFixture(2, bridged: [1, 2], machines: [2: "m1"])
        cluster.show([1: .left])
        try await cluster.sync([2])
        try await cluster.probe([2: .refused], times: 2, among: [2])
        #expect(try cluster.summary(at: 2) == "critical n2")
    }

    @Test("A new instance that is amended before its first examination has not changed its health")
    func noTransition() async throws {
        let node = try MonitorFixture()
        await node.settle()
        try node.register("a", [MonitorFixture.tcp])
        try node.overwrite { $0.bridgeHost = original }
        await node.settle()
        let family = try #require(node.service.metrics().first { $0.name == "regdns_health_transitions_total" })
        #expect(family.samples.allSatisfy { $0.value == 0 })
    }

    @Test("The machine takes its checks back from a clone that has become their home")
    func clone() async throws {
        let cluster = try await ClusterFixture(2, bridged: [1, 2])
        try cluster[2].overwrite { $0.move(to: "n2", isHome: true) }
        await cluster[2].settle()
        #expect(try cluster[2].health().bridgeHost == original)
        try await cluster.probe([1: .serverError, 2: .success], times: 4)
        #expect(try cluster.summary(at: 2) == "critical n1")
    }

    @Test("The home records its machine again after a reboot")
    func reboot() async throws {
        let cluster = try await ClusterFixture(2, bridged: [1, 2])
        try cluster[1].overwrite { $0.bridgeHost = .init(machine: "earlier", node: "n1") }
        try await cluster.sync(after: 4_000)
        #expect(try cluster[2].health().bridgeHost == original)
    }
}
