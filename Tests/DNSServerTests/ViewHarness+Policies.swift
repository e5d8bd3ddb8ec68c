import DNSWire
import RegistryStore

@testable import ConsulAPI
@testable import DNSServer

/// Shorthands for routing policies and health. Instances are numbered as in `ViewHarness+Instances`.
extension ViewHarness {
    /// The state of an instance's only check.
    enum Check: CaseIterable {
        case passing, warning, critical, pending

        func health(output: String = "") -> InstanceHealth {
            let state: HealthState = self == .passing ? .passing : self == .warning ? .warning : .critical
            let result = CheckResult(
                id: "http", type: "http", state: state, output: output, since: 1_700_000_000_000,
                isPending: self == .pending)
            return InstanceHealth(results: [result], node: "test")
        }
    }

    static func policyIntent(_ service: String, _ json: String?, in namespace: Namespace = .default) -> Intent {
        let (namespace, key) = (namespace.with(.policies), RoutingPolicy.key(of: service))
        guard let json else { return .delete(namespace: namespace, key: key) }
        return .put(namespace: namespace, key: key, value: .bytes(Array(json.utf8)), lease: .permanent)
    }

    /// Sets a policy, or removes it if `json` is nil.
    func setPolicy(_ service: String, _ json: String?, in namespace: Namespace = .default) throws {
        _ = try registry.apply([Self.policyIntent(service, json, in: namespace)])
    }

    /// Sets all parts of the policy of `web`.
    func store(policy text: String) throws {
        try apply(
            RoutingPolicy.Part.allCases.map { part in
                .put(
                    namespace: Namespace.default.with(.policies), key: RoutingPolicy.key(of: "web", part: part),
                    value: .bytes(Array(text.utf8)), lease: .permanent)
            })
    }

    func instanceIntent(
        _ service: String, _ number: Int, _ check: Check? = nil, output: String = "", status: String = "UP",
        weight: Int = 0, priority: Int = 0, tags: [String] = [], host: ServiceHost? = nil, port: Int = 80,
        in namespace: Namespace = .default
    ) -> Intent {
        let instance = InstanceAttributes(
            service: service, id: "i\(number)", tags: tags, status: status, endpointType: "tcp", endpoint: "endpoint")
        let registration = Registration(
            host: host ?? .ipv4(0x0A00_0000 + UInt32(number)), port: port, priority: priority, weight: weight,
            instance: instance)
        return .put(
            namespace: namespace, key: registry.layout.primaryKey(service: service, id: "i\(number)"),
            value: .registration(registration.withHealth(check?.health(output: output))), lease: .permanent)
    }

    /// Registers or updates an instance without a lease.
    func set(
        _ service: String, _ number: Int, _ check: Check? = nil, output: String = "", status: String = "UP",
        weight: Int = 0, priority: Int = 0, tags: [String] = [], host: ServiceHost? = nil, port: Int = 80,
        in namespace: Namespace = .default
    ) throws {
        let intent = instanceIntent(
            service, number, check, output: output, status: status, weight: weight, priority: priority, tags: tags,
            host: host, port: port, in: namespace)
        _ = try registry.apply([intent])
    }

    /// Applies many intents in batches.
    func apply(_ intents: [Intent]) throws {
        for start in stride(from: 0, to: intents.count, by: 100) {
            _ = try registry.apply(Array(intents[start...].prefix(100)))
        }
    }

    /// Drains an instance the way the health service does: it writes the record and then the instance.
    func drain(_ service: String, _ number: Int, _ check: Check? = nil, reason: String) throws {
        try writeDrain(.instance(id: "i\(number)"), reason: reason)
        try set(service, number, check)
    }

    func writeDrain(_ target: DrainRecord.Target, reason: String) throws {
        let record = DrainRecord(target, reason: reason, since: 1_700_000_000_000)
        let namespace = Namespace.default.with(.health)
        _ = try registry.apply([
            .put(namespace: namespace, key: target.key, value: .bytes(record.value), lease: .permanent)
        ])
    }

    /// A server that also has Consul-style names.
    static func withConsulNames() throws -> ViewHarness {
        let domain = ConsulDomain(name: try OwnerName("consul"), datacenter: "dc1", directory: FixedConsulDirectory())
        return try ViewHarness { $0.serve(domain) }
    }

    /// The number of responses that the engine has had to compose.
    var composedCount: UInt64 { engine.value.counters.composed }
}

extension ViewHarness.Answer {
    /// The numbers of the instances with an A or AAAA record in the answer section, in order.
    var numbers: [Int] {
        answers.filter { $0.type == .a || $0.type == .aaaa }.map { $0.rdata.suffix(2).reduce(0) { $0 << 8 | Int($1) } }
    }

    var isTruncated: Bool { flags.contains(.truncated) }
}
