import HealthChecks
import RegistryStore

/// The program behind a checked instance. Times are in microseconds.
struct SimulatedBackend {
    /// How the instance is registered.
    enum Kind: CaseIterable {
        case plain
        /// Its check never moves to another node, like one of a loopback address.
        case pinned
        /// A container on the bridge of node 0. Nodes with an odd number have another container at its address.
        case bridged
        /// Its client repeats the registration at random nodes. Its check has a `rise` of 3, and slow probes.
        case repeating
    }

    enum State { case up, down, failingRequests, hung }

    let kind: Kind
    var state = State.up
    /// The nodes that have no working path to it.
    var blindNodes: Set<Int> = []
    /// Whether those nodes can connect, and then receive nothing.
    var pathsStall = false
    var stateChangedAt: Int64 = 0
    /// Until when it stays in its state.
    var heldUntil: Int64 = 0
    /// When its routes or its registration last changed.
    var disturbedAt: Int64 = 0
    /// When it was last registered, or changed its routes while some node had none.
    var confusedAt: Int64 = 0

    /// The node that all registrations of a bridged backend go to.
    static let bridgeHost = 0
    static let bridge = ContainerBridges.Network(address: 0xffff_ac11_0001, mask: ~0xffff)
    static let interval: Int64 = 1_000_000
    static let timeout: Int64 = 500_000
    static let passing = ProbeOutcome(.passing, "probe: Success")

    static func hasBridge(node: Int) -> Bool { node == bridgeHost || !node.isMultiple(of: 2) }

    /// Whether the backend's address belongs to another program on a node.
    func isShadowed(on node: Int) -> Bool { kind == .bridged && node != Self.bridgeHost && Self.hasBridge(node: node) }

    /// Returns the outcome of a probe, and how long it takes.
    func probe(from node: Int, hasRoute: Bool) -> (outcome: ProbeOutcome, duration: Int64) {
        let silence = (ProbeOutcome(.timeout, "probe: no response within 500ms"), Self.timeout)
        if isShadowed(on: node) { return (Self.passing, 0) }
        guard hasRoute else { return pathsStall ? silence : (ProbeOutcome(.critical, "probe: no route to host"), 0) }
        return switch state {
        case .up: (Self.passing, kind == .repeating ? Self.timeout / 2 : 0)
        case .down: (ProbeOutcome(.critical, "probe: connection refused"), 0)
        case .failingRequests: (.errorResponse("probe: 500 Internal Server Error"), 0)
        case .hung: silence
        }
    }
}

extension SimulatedBackend.Kind {
    var host: String { self == .bridged ? "172.17.0.2" : "10.0.0.1" }

    var check: HealthCheck {
        var check = HealthCheck(id: "tcp", kind: .tcp)
        check.interval = .microseconds(SimulatedBackend.interval)
        check.timeout = .microseconds(SimulatedBackend.timeout)
        if self == .repeating { check.rise = 3 }
        return check
    }
}
