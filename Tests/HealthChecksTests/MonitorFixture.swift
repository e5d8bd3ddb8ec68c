import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import HealthChecks

/// One node whose monitor runs only in `settle`. Its scheduler does not run, so no probe is sent.
final class MonitorFixture {
    let clock: VirtualClock
    let registry: Registry
    let service: HealthService
    private var monitor: HealthMonitor

    init(
        node: String = "n1", origin: UInt64 = 1, clock: VirtualClock = VirtualClock(),
        membership: NodeMembership? = nil, signer: HealthService.Signer? = nil,
        refusal: @escaping FakeExternalStore.Refusal = { _ in nil }
    ) throws {
        self.clock = clock
        registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: node, origin: origin,
            clock: clock.registryClock)
        service = HealthService(
            registry: registry, writer: FakeExternalStore(registry, refusal: refusal), clock: clock.registryClock,
            membership: membership, signer: signer)
        monitor = HealthMonitor(service)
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

    /// Delivers a transition of the TCP check.
    ///
    /// - Parameter run: How many checks the node had started when it started this one.
    func probe(_ id: String = "a", _ state: HealthState, run: UInt64 = 1) {
        let transition = CheckTransition(
            key: CheckKey(namespace: .default, instance: id, check: "tcp"), state: state, output: "", isPending: false)
        service.inbox.add(HealthInbox.Transition(run: run, value: transition), of: EntryKey(.default, key(id)))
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
