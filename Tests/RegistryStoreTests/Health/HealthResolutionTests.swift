import RegdnsTestKit
import Testing

@testable import RegistryStore

/// How a client's put gets its check results, node and drain.
struct HealthResolutionTests {
    private let store: Fixture
    private let host = DrainRecord.Target.host(ServiceHost(text: "10.0.0.1"))

    init() throws { store = try Fixture() }

    @Test("A new check is pending, and repeating the registration is an equal put in every state")
    func repeatedRegistration() throws {
        try store.register(.checked())
        #expect(try store.instance.health?.results.map(\.isPending) == [true])
        #expect(try store.instance.health?.node == "node-1" && store.instance.status == "DOWN")
        for state in [nil, HealthState.passing, .critical] {
            if let state { try store.report(state) }
            store.clock.advance(milliseconds: 1_000)
            #expect(try store.register(.checked()).changes.map(\.contentChanged) == [false])
            #expect(try store.instance.isAnswered == (state == .passing))
        }
    }

    @Test("A result is inherited only if the address and the target are the same")
    func inheritance() throws {
        var (slower, otherPort) = (HealthCheck.tcp, HealthCheck.tcp)
        slower.interval = .seconds(60)
        otherPort.port = 9
        let cases: [(Registration, inherits: Bool)] = [
            (.checked(metadata: "{}"), true), (.checked(service: "moved"), true),
            (.checked(health: InstanceHealth(checks: [slower])), true), (.checked(port: 81), false),
            (.checked(host: "10.0.0.2"), false), (.checked(health: InstanceHealth(checks: [otherPort])), false),
        ]
        for (registration, inherits) in cases {
            try store.register(.checked())
            try store.report(.passing)
            try store.register(registration)
            #expect(try store.instance.isAnswered == inherits)
        }
        try store.register(.checked(health: nil))
        #expect(try store.instance.health == nil && store.instance.isAnswered)
    }

    @Test("A given result applies only to a new check, and results without a definition are retained")
    func givenResults() throws {
        try store.register(.checked(health: InstanceHealth(checks: [.tcp], results: [.tcp(.warning)])))
        try store.register(.checked(health: InstanceHealth(checks: [.tcp], results: [.tcp(.critical)])))
        #expect(try store.instance.health?.state == .warning)
        try store.register(.checked(health: InstanceHealth(results: [.tcp(.critical)])))
        #expect(try store.instance.health?.results == [.tcp(.critical)])
    }

    @Test("The node and its failure are retained until the checks change")
    func node() throws {
        let failure = CheckResult(id: "node", type: CheckResult.nodeType, state: .critical, output: "", since: 1)
        let health = InstanceHealth(checks: [.tcp], results: [.tcp(.passing), failure], node: "other")
        try store.register(.checked(health: health))
        #expect(try store.register(.checked()).changes.map(\.contentChanged) == [false])
        var slower = HealthCheck.tcp
        slower.interval = .seconds(60)
        try store.register(.checked(health: InstanceHealth(checks: [slower])))
        #expect(try store.instance.health?.node == "node-1" && store.instance.isAnswered)
    }

    @Test("The drain comes from the tenant's records, and an instance's drain overrides its host's")
    func drains() throws {
        try store.registry.apply([.drain(host, in: Namespace("other"))])
        try store.register(.checked(health: InstanceHealth(drain: Drain(reason: "forged", since: 0))))
        #expect(try store.instance.health == nil)
        try store.registry.apply([.drain(host, reason: "reboot")])
        #expect(try store.registry.drain(for: store.instance)?.host == "10.0.0.1")
        try store.register(.checked(health: nil))
        #expect(try store.instance.status == "OUT_OF_SERVICE" && store.instance.instance?.ownerStatus == "UP")
        #expect(try store.register(.checked(health: nil)).changes.map(\.contentChanged) == [false])
        try store.registry.apply([.drain(.instance(id: "i"))])
        let resolved = store.registry.resolvingHealth(of: .checked(health: nil), in: .default)
        #expect(resolved.instance?.health?.reason == "deploy")
        try store.registry.apply([.undrain(host), .undrain(.instance(id: "i"))])
        try store.register(.checked(health: nil))
        #expect(try store.instance.health == nil && store.instance.isAnswered)
    }

    @Test("A drain in a rejected batch has no effect")
    func rollback() throws {
        try store.register(.checked())
        _ = refusal { try store.registry.apply([.drain(host), .renew(namespace: .default, key: [1])]) }
        #expect(try store.registry.drain(for: store.instance) == nil)
    }

    @Test("Results and drains do not count towards the size limit, locally or on a peer")
    func sizeLimit() throws {
        var limits = RegistryLimits()
        limits.maxRegistrationBytes = Registration.checked().textBytes
        limits.maxHealthBytes = 1_000
        let pair = try SyncPair(limits: limits)
        try pair.a.registry.apply([.drain(host)])
        try pair.a.register(.checked())
        try pair.a.report(.critical, output: String(repeating: "x", count: 512))
        try pair.a.register(.checked())
        try pair.converge()
        #expect(try pair.b.instance.health == pair.a.instance.health)
        #expect(Self.limit(refusal { try pair.a.register(.checked(metadata: "1")) }) == "registration_bytes")
        let long = String(repeating: "x", count: 1_000)
        #expect(Self.limit(refusal { try pair.a.report(.critical, output: long) }) == "health_bytes")
    }

    @Test(
        "Health records and policies count towards memory quotas only", arguments: [Namespace.Kind.health, .policies])
    func quotas(kind: Namespace.Kind) throws {
        var limits = RegistryLimits()
        (limits.hasTenants, limits.namespaceCapacity, limits.maxMemoryBytes) = (true, 0, 100_000)
        let store = try Fixture(limits: limits)
        let namespace = Namespace.default.with(kind)
        try store.put(store.key("web/a"), #"{"host":"10.0.0.1"}"#, namespace: namespace)
        #expect(store.registry.counts().instances == 0 && store.keys().isEmpty)
        let error = refusal { try store.put([1], String(repeating: "x", count: 95_000), namespace: namespace) }
        #expect(Self.limit(error) == "namespace_memory_bytes")
    }

    private static func limit(_ error: RegistryError?) -> String? {
        guard case .limitExceeded(let limit, _, _)? = error else { return nil }
        return limit
    }
}
