import DNSWire
import SourceAttributes
import Testing

@testable import DNSServer
@testable import RegistryStore

/// Names of instances from a Kubernetes source.
struct KubernetesNameTests {
    private func register(_ server: ViewHarness, _ service: String, _ id: String, _ host: UInt32, in place: String)
        throws
    {
        let instance = InstanceAttributes(
            service: service, id: id, tags: ["v1", "kubernetes"], endpointType: "tcp", endpoint: "endpoint",
            extra: InstanceAttributes.extra(kubernetesNamespace: place), origin: "kubernetes@c")
        _ = try server.registry.apply([
            .put(
                namespace: .default, key: server.registry.layout.primaryKey(service: service, id: id),
                value: .registration(Registration(host: .ipv4(host), port: 80, instance: instance)),
                lease: .own(milliseconds: 30_000))
        ])
    }

    @Test func servicesHaveNamesInTheirNamespaces() throws {
        let server = try ViewHarness()
        func addresses(_ name: String) throws -> [String] {
            try server.ask(name + ".skydns.local", .a).answers.map { "\($0.rdata[3])" }.sorted()
        }
        try register(server, "cart", "a", 1, in: "shop")
        try register(server, "cart", "b", 2, in: "default")
        try register(server, "till", "c", 3, in: "shop")
        #expect(try addresses("cart") == ["1", "2"])
        #expect(try addresses("cart.shop") == ["1"])
        #expect(try addresses("a.cart.shop") == ["1"])
        #expect(try addresses("cart.v1") == ["1", "2"])
        #expect(try addresses("shop") == ["1", "3"])
        #expect(try server.ask("till.default.skydns.local", .a).rcode == .nxDomain)
    }

    @Test func aServiceIsNotMixedWithItsNamespace() throws {
        let server = try ViewHarness()
        func addresses(_ name: String) throws -> [String] {
            try server.ask(name + ".skydns.local", .a).answers.map { "\($0.rdata[3])" }.sorted()
        }
        try register(server, "redis", "a", 1, in: "redis")
        try register(server, "exporter", "b", 2, in: "redis")
        #expect(try addresses("redis") == ["1"])
        #expect(try addresses("redis.redis") == ["1"])
        #expect(try addresses("exporter.redis") == ["2"])
        #expect(try server.ask("_redis._tcp.skydns.local", .srv).answers.count == 1)
    }
}
