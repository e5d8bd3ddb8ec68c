import RegistryStore
import Testing

@testable import ConsulAPI

/// The data that the DNS server gets from the Consul API.
@Suite struct ConsulNodesTests {
    private let fixture: ConsulFixture
    private let nodes: ConsulNodes

    init() throws {
        fixture = try ConsulFixture()
        nodes = ConsulNodes(registry: fixture.registry, agent: fixture.api.agent)
    }

    @Test func theIndexFollowsNodes() async throws {
        try await fixture.put("/v1/catalog/register", #"{"Node":"DB.Corp","Address":"10.7.0.1"}"#)
        #expect(nodes.nodeName(at: .ipv4(0x0A07_0001)) == "DB.Corp" && nodes.hasNodes(below: "corp"))
        try await fixture.put("/v1/catalog/register", #"{"Node":"DB.Corp","Address":"10.7.0.2"}"#)
        #expect(nodes.nodeName(at: .ipv4(0x0A07_0001)) == nil && nodes.nodeName(at: .ipv4(0x0A07_0002)) != nil)
        try await fixture.put("/v1/catalog/deregister", #"{"Node":"DB.Corp"}"#)
        #expect(nodes.nodeName(at: .ipv4(0x0A07_0002)) == nil && !nodes.hasNodes(below: "corp"))
    }

    @Test func taggedAddressesAndWeights() async throws {
        try await fixture.put(
            "/v1/catalog/register",
            #"""
            {"Node": "box", "Address": "10.7.0.1", "TaggedAddresses": {"lan_ipv6": "::1", "wan": "192.0.2.1"},
             "Service": {"Service": "web", "Weights": {"Passing": 5, "Warning": 0},
                         "TaggedAddresses": {"lan_ipv6": {"Address": "::2", "Port": 1}}}}
            """#)
        #expect(nodes.node(named: "box")?.taggedHosts == [.ipv6(0, 1)])
        let details = try #require(fixture.entry("box:web").flatMap(nodes.details))
        #expect(details.addressNode == "box" && details.taggedHosts == [.ipv6(0, 2)])
        #expect(fixture.entry("box:web").flatMap(nodes.healthDependentWeight) == 5)
        try await fixture.put(
            "/v1/catalog/register",
            #"{"Node":"box","SkipNodeUpdate":true,"Address":"10.7.0.1","Check":{"Name":"disk","Status":"warning"}}"#)
        #expect(fixture.entry("box:web").flatMap(nodes.healthDependentWeight) == 0)
    }

    @Test func maintenanceRemovesAServer() async throws {
        #expect(nodes.servers.map(\.node) == ["n1"])
        try await fixture.put("/v1/agent/maintenance?enable=true")
        #expect(nodes.servers.isEmpty)
    }
}
