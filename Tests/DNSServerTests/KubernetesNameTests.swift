import DNSWire
import Testing

@testable import DNSServer
@testable import RegistryStore

/// Names of instances from a Kubernetes source.
struct KubernetesNameTests {
    private func register(_ server: ViewHarness, _ service: String, _ id: String, _ host: UInt32, in namespace: String)
        throws
    {
        let instance = InstanceAttributes(
            service: service, id: id, tags: ["v1", "kubernetes"], endpointType: "tcp", endpoint: "endpoint",
            extra: InstanceAttributes.extra(kubernetesNamespace: namespace), origin: "kubernetes@c")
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
            try server.sendQuery(name + ".skydns.local", .a).answers.map { "\($0.rdata[3])" }.sorted()
        }
        try register(server, "cart", "a", 1, in: "shop")
        try register(server, "cart", "b", 2, in: "default")
        try register(server, "till", "c", 3, in: "shop")
        #expect(try addresses("cart") == ["1", "2"])
        #expect(try addresses("cart.shop") == ["1"])
        #expect(try addresses("a.cart.shop") == ["1"])
        #expect(try addresses("cart.v1") == ["1", "2"])
        #expect(try addresses("shop") == ["1", "3"])
        #expect(try server.sendQuery("till.default.skydns.local", .a).rcode == .nxDomain)
    }

    /// Registers or replaces an instance of the service `db` in the namespace `shop`.
    private func putPod(
        _ server: ViewHarness, id: String, _ host: ServiceHost, port: Int, type: String = "tcp", hostName: String = "",
        portNames: [String] = []
    ) throws {
        let instance = InstanceAttributes(
            service: "db", id: id, tags: ["kubernetes"], endpointType: type, endpoint: "endpoint",
            extra: InstanceAttributes.extra(kubernetesNamespace: "shop", hostName: hostName, portNames: portNames),
            origin: "kubernetes@c")
        _ = try server.registry.apply([
            .put(
                namespace: .default, key: server.registry.layout.primaryKey(service: "db", id: id),
                value: .registration(Registration(host: host, port: port, instance: instance)), lease: .permanent)
        ])
    }

    private func wire(_ name: String) throws -> [UInt8] { try #require(TreeName.make(text: name + ".skydns.local")) }

    @Test func hostNamesResolveAndAreTargets() throws {
        let server = try ViewHarness()
        func targets(_ name: String) throws -> [[UInt8]] {
            try server.sendQuery(name + ".skydns.local", .srv).answers.map { Array($0.rdata.dropFirst(6)) }
        }
        try putPod(server, id: "i1", .ipv4(0x0A00_0001), port: 5432)
        #expect(try targets("db.shop") == [wire("i1.db.shop")])
        try putPod(server, id: "i1", .ipv4(0x0A00_0001), port: 5432, hostName: "db-0")
        let pod = try wire("db-0.db.shop")
        #expect(try targets("db") == [pod] && targets("i1.db") == [pod])
        try putPod(server, id: "i2", .ipv6(0xfd00 << 48, 1), port: 5432, hostName: "db-0")
        for name in ["db", "db.shop", "db-0.db.shop", "i1.db.shop", "_db._tcp.shop"] {
            #expect(try targets(name) == [pod] && server.sendQuery(name + ".skydns.local", .a).answers.count == 1)
        }
        #expect(try server.sendQuery("db-0.db.shop.skydns.local", .aaaa).answers.count == 1)
        #expect(try server.sendQuery("1.0.0.10.in-addr.arpa", .ptr).answers.map(\.rdata) == [pod])
        #expect(try server.sendQuery("_db._tcp.shop.skydns.local", .ptr).answers.count == 2)
        try server.remove("db", 2)
        try putPod(server, id: "i1", .ipv4(0x0A00_0001), port: 5432, hostName: "db-1")
        #expect(try server.numbers("db-0.db.shop") == nil && server.numbers("db-1.db.shop") == [1])
        #expect(server.view.invariantViolations().isEmpty)
    }

    @Test func namedPortsHaveTheirOwnNames() throws {
        let server = try ViewHarness()
        func ports(_ name: String) throws -> [UInt8]? {
            let response = try server.sendQuery(name + ".db.shop.skydns.local", .srv)
            return response.rcode == .nxDomain ? nil : response.answers.map { $0.rdata[5] }
        }
        try putPod(server, id: "a", .ipv4(1), port: 1, hostName: "sql", portNames: ["pg", "sql"])
        try putPod(server, id: "b", .ipv4(1), port: 2, type: "http", portNames: ["metrics"])
        try putPod(server, id: "c", .ipv4(1), port: 3, type: "udp", portNames: ["log"])
        #expect(try ports("_pg._tcp") == [1] && ports("_sql._tcp") == [1] && ports("_metrics._tcp") == [2])
        #expect(try ports("_log._udp") == [3] && ports("_log._tcp") == nil && ports("_tcp") == [])
        try putPod(server, id: "b", .ipv4(1), port: 2, type: "http", portNames: ["stats"])
        #expect(try ports("_metrics._tcp") == nil && ports("_stats._tcp") == [2])
    }

    @Test func servicesWithoutPortsHaveNoSRVRecords() throws {
        let server = try ViewHarness()
        try putPod(server, id: "i1", .ipv4(0x0A00_0001), port: 0)
        for name in ["db.shop", "i1.db.shop"] {
            #expect(try server.numbers(name) == [1] && server.sendQuery(name + ".skydns.local", .srv).answers.isEmpty)
        }
    }

    @Test func aServiceIsNotMixedWithItsNamespace() throws {
        let server = try ViewHarness()
        func addresses(_ name: String) throws -> [String] {
            try server.sendQuery(name + ".skydns.local", .a).answers.map { "\($0.rdata[3])" }.sorted()
        }
        try register(server, "redis", "a", 1, in: "redis")
        try register(server, "exporter", "b", 2, in: "redis")
        #expect(try addresses("redis") == ["1"])
        #expect(try addresses("redis.redis") == ["1"])
        #expect(try addresses("exporter.redis") == ["2"])
        #expect(try server.sendQuery("_redis._tcp.skydns.local", .srv).answers.count == 1)
    }
}
