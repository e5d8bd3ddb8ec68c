import DNSWire
import RegistryStore

@testable import DNSServer
@testable import DNSZones

/// Shorthands for tests in which an instance is identified by a number: its ID is `i<number>`, and its address is
/// `10.0.0.0` plus the number.
extension ViewHarness {
    /// Registers an instance without a lease.
    func add(
        _ service: String, _ number: Int, tags: [String] = [], status: String = "UP", weight: Int = 0,
        priority: Int = 0, kubernetesNamespace: String? = nil, origin: String = "amalgam8"
    ) throws {
        let instance = InstanceAttributes(
            service: service, id: "i\(number)", tags: tags, status: status, endpointType: "tcp", endpoint: "endpoint",
            extra: kubernetesNamespace.map { InstanceAttributes.extra(kubernetesNamespace: $0) },
            origin: kubernetesNamespace == nil ? origin : "kubernetes@c")
        let registration = Registration(
            host: .ipv4(0x0A00_0000 + UInt32(number)), port: 80, priority: priority, weight: weight, instance: instance)
        _ = try registry.apply([
            .put(
                namespace: .default, key: registry.layout.primaryKey(service: service, id: "i\(number)"),
                value: .registration(registration), lease: .permanent)
        ])
    }

    func remove(_ service: String, _ number: Int) throws {
        try delete(String(decoding: registry.layout.primaryKey(service: service, id: "i\(number)"), as: UTF8.self))
    }

    /// The numbers of the instances in the A response for a name relative to the domain; nil for NXDOMAIN.
    func numbers(_ name: String) throws -> [Int]? {
        let response = try sendQuery(name + ".skydns.local", .a, tcp: true)
        guard response.rcode != .nxDomain else { return nil }
        return response.answers.map { Int($0.rdata[2]) << 8 | Int($0.rdata[3]) }.sorted()
    }

    /// Serves one zone with an SOA record and the given lines.
    func serveZone(_ apex: String, _ lines: String...) throws {
        let text = (["$ORIGIN \(apex).", "$TTL 60", "@ SOA ns root 1 1 1 1 30"] + lines + [""]).joined(separator: "\n")
        view.setZones([view.prepare(try ZoneFileParser.parse(Array(text.utf8), file: "test.zone"))])
    }
}
