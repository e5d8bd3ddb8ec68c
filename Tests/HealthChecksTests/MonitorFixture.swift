import DNSWire
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import HealthChecks

/// A scheduler whose probes have the outcome that the test gives them.
final class ManualProbes: ProbeScheduling {
    let policy = TargetPolicy()
    private let checks = Mutex<[CheckKey: (ProbeTarget, CheckState, @Sendable (CheckTransition) -> Void)]>([:])

    var count: Int { checks.withLock { $0.count } }

    func set(
        _ key: CheckKey, target: ProbeTarget, initial: CheckResult?,
        onTransition: @escaping @Sendable (CheckTransition) -> Void
    ) {
        checks.withLock { $0[key] = (target, CheckState(initial), onTransition) }
    }

    func remove(_ key: CheckKey) { checks.withLock { $0[key] = nil } }

    /// Probes every check once.
    func probe(_ outcome: ProbeOutcome) {
        for (key, (target, old, report)) in checks.withLock({ $0 }) {
            var state = old
            let transition = state.record(policy.blockedOutcome(of: target) ?? outcome, of: target, at: key)
            checks.withLock { $0[key] = (target, state, report) }
            if let transition { report(transition) }
        }
    }
}

extension ProbeOutcome {
    static let success = ProbeOutcome(.passing, "TCP connect: Success")
    static let refused = ProbeOutcome(.critical, "TCP connect: connection refused")
    static let stalled = ProbeOutcome(.timeout, "HTTP GET: no response within 5s")
    static let serverError = ProbeOutcome.errorResponse("HTTP GET: 502 Bad Gateway Output: connection refused")
}

/// One node whose monitor runs only in `settle`.
final class MonitorFixture {
    let clock: VirtualClock
    let registry: Registry
    let store: FakeExternalStore
    let service: HealthService
    let probes = ManualProbes()
    private var monitor: HealthMonitor

    init(
        node: String = "n1", origin: UInt64 = 1, clock: VirtualClock = VirtualClock(),
        membership: NodeMembership? = nil, signer: HealthService.Signer? = nil,
        bridges: [ContainerBridges.Network] = [], machine: String? = nil,
        isStoreCurrent: (@Sendable () -> Bool)? = nil,
        refusal: @escaping FakeExternalStore.Refusal = { _ in nil }
    ) throws {
        self.clock = clock
        registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: node, origin: origin,
            clock: clock.registryClock)
        store = FakeExternalStore(registry, refusal: refusal)
        service = HealthService(
            registry: registry, writer: store, clock: clock.registryClock,
            scheduler: probes, membership: membership, signer: signer, isStoreCurrent: isStoreCurrent, store: store,
            listBridges: { bridges }, machine: machine)
        monitor = HealthMonitor(service)
    }

    /// The instances that only this node's clients see failing.
    var withheld: Set<String> {
        let results = registry.localHealth.results.byInstance[.default] ?? [:]
        return Set(results.filter { $0.value.contains { !$0.state.isHealthy } }.keys)
    }

    static let tcp = HealthCheck(id: "tcp", kind: .tcp)
    static var ttl: HealthCheck {
        var check = HealthCheck(id: "ttl", kind: .ttl)
        check.ttl = .seconds(5)
        return check
    }

    static func registration(_ id: String = "a", host: String = "10.0.0.1") -> Registration {
        Registration(
            host: ServiceHost(text: host), port: 80,
            instance: InstanceAttributes(service: "web", id: id, endpointType: "tcp", endpoint: "\(host):80"))
    }

    func key(_ id: String = "a") -> [UInt8] { registry.layout.primaryKey(service: "web", id: id) }
    func entry(_ id: String = "a") throws -> Entry { try #require(registry.entry(namespace: .default, id: id)) }
    func health(_ id: String = "a") throws -> InstanceHealth { try entry(id).health ?? InstanceHealth() }

    /// - Parameter node: The node that runs the checks, if not this one.
    func register(_ id: String = "a", host: String = "10.0.0.1", _ checks: [HealthCheck] = [], node: String? = nil)
        throws
    {
        var registration = try service.admit(
            checks, for: Self.registration(id, host: host), in: .default, isLocalClient: true)
        if let node, var health = registration.instance?.health {
            health.node = node
            registration = registration.withHealth(health)
        }
        try registry.apply([
            .put(namespace: .default, key: key(id), value: .registration(registration), lease: .permanent)
        ])
    }

    func deregister(_ id: String = "a") throws { try registry.apply([.delete(namespace: .default, key: key(id))]) }

    /// Changes the stored health, as a write of another node would.
    func overwrite(_ id: String = "a", _ change: (inout InstanceHealth) -> Void) throws {
        var health = try health(id)
        change(&health)
        try registry.apply([try #require(try entry(id).amend(to: health))])
    }

    /// Probes every check often enough to change its state, and stores the result.
    func probe(_ outcome: ProbeOutcome, times: Int = HealthCheck.defaultFall) async {
        for _ in 0..<times {
            probes.probe(outcome)
            await settle()
        }
    }

    /// Advances the clock, expires leases, and runs the monitor until it stops writing.
    func settle(after milliseconds: Int64 = 0) async {
        clock.advance(milliseconds: milliseconds)
        registry.expireDue()
        for _ in 0..<10 {
            let revision = registry.revision
            await monitor.step()
            if registry.revision == revision { return }
        }
        Issue.record("the monitor does not stop writing")
    }

    /// Sets the member list, in which the live nodes are the successors.
    func see(_ nodes: [String: MemberList.State]) {
        let successors = nodes.filter { $0.value == .alive }.map(\.key) + [registry.node]
        service.membership.update(MemberList(nodes: nodes, successors: successors), now: clock.registryClock.now)
    }
}
