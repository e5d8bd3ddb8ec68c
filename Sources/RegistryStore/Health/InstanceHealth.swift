/// An instance's checks, their results and its drain. It is separate from the status that the instance's owner sets.
package struct InstanceHealth: Hashable, Sendable {
    /// The time in which silence does not count, because the only node that reaches the backend may be restarting.
    package struct GracePeriod: Hashable, Sendable {
        /// The node that ran the checks until it shut down.
        package let node: String
        /// In Unix milliseconds.
        package let endsAt: Int64

        package init(node: String, endsAt: Int64) {
            self.node = node
            self.endsAt = endsAt
        }
    }

    /// The machine whose container bridge a check probes. Unlike `home`, it outlasts a node's name and data.
    package struct BridgeHost: Hashable, Sendable {
        /// Identifies the machine's network until it reboots.
        package let machine: String
        /// The last home of the checks on that machine.
        package let node: String

        package init(machine: String, node: String) {
            self.machine = machine
            self.node = node
        }
    }

    /// The check definitions. Empty if the instance's API stores them in `extra`.
    package var checks: [HealthCheck]
    /// The result of each check, and of the node if it has failed.
    package var results: [CheckResult]
    /// The node that runs the checks. Empty in a put, which lets the store choose.
    package var node: String
    /// The node that received the registration, while another node runs the checks.
    package private(set) var home: String?
    /// Why the checks last moved, while they are not on their `home`. Nil if an earlier release moved them.
    package private(set) var moveReason: String?
    /// It stays until the checks pass again, even after it has ended, so that they get no second one.
    package var grace: GracePeriod?
    /// The home sets it if a check may probe one of its container bridges.
    package var bridgeHost: BridgeHost?
    /// Proof that a client on the machine of `node` registered the checks, which lets them probe loopback addresses.
    /// Such checks never move to another node.
    package var localRegistrant: String?
    /// The drain that applies to the instance. The store sets it from the drain records on every put.
    package var drain: Drain?

    package init(
        checks: [HealthCheck] = [], results: [CheckResult] = [], node: String = "", home: String? = nil,
        moveReason: String? = nil, localRegistrant: String? = nil, drain: Drain? = nil
    ) {
        self.checks = checks
        self.results = results
        self.node = node
        self.home = home
        self.moveReason = moveReason
        self.localRegistrant = localRegistrant
        self.drain = drain
    }

    /// Lets another node run the checks. Their home stays, unless `isHome` makes that node the new one.
    ///
    /// - Parameter reason: Nil retains the reason for the previous move.
    package mutating func move(to other: String, isHome: Bool = false, because reason: String? = nil) {
        let origin = home ?? node
        (node, home) = (other, isHome || origin == other || origin.isEmpty ? nil : origin)
        moveReason = home == nil ? nil : reason ?? moveReason
    }

    /// Whether any result is unhealthy, regardless of the drain.
    package var isFailing: Bool { results.contains { !$0.state.isHealthy } }

    package var crash: CheckResult? { results.first { $0.type == CheckResult.crashType } }

    /// Whether there is nothing to store.
    package var isEmpty: Bool { checks.isEmpty && results.isEmpty && drain == nil }

    /// `maintenance` while the instance is drained, and otherwise the worst state among the results.
    package var state: HealthState { drain == nil ? worstResult?.state ?? .passing : .maintenance }

    /// Why the state is not `passing`, or empty if it is.
    package var reason: String {
        if let drain { return drain.reason.isEmpty ? "drained" : drain.reason }
        return worstResult.flatMap { $0.state == .passing ? nil : $0.reason } ?? ""
    }

    /// When the state began, in Unix milliseconds, or 0 if that is unknown.
    package var since: Int64 {
        if let drain { return drain.since }
        let state = state
        let times = results.filter { $0.state == state }.map(\.since)
        return (state == .passing ? times.max() : times.min()) ?? 0
    }

    /// Whether the instance is critical only because of checks that have passed before, which fail-open may ignore.
    package var allowsFailOpen: Bool { state == .critical && !results.contains(where: \.isPending) }

    /// Returns the status that the APIs show. Health can take an instance out of service but never puts it in.
    package func effectiveStatus(ownerStatus: String) -> String {
        guard CommonAttributes.isUp(ownerStatus), !state.isHealthy else { return ownerStatus }
        return drain == nil ? "DOWN" : "OUT_OF_SERVICE"
    }

    private var worstResult: CheckResult? { results.max { $0.state < $1.state } }
}

extension Registration {
    /// Returns the registration with other health, and with the status that results from it.
    package func withHealth(_ health: InstanceHealth?) -> Registration {
        var registration = self
        registration.instance = instance?.withHealth(health)
        return registration
    }
}

extension Entry {
    /// The entry's health, or nil if it has no checks and is not drained.
    package var health: InstanceHealth? { rare?.health?.value ?? overlaidDrain.map { InstanceHealth(drain: $0) } }

    /// Whether the instance is `UP`, not drained, and has no critical check.
    package var isHealthy: Bool { health?.state.isHealthy != false && instance?.isAnswering != false }

    /// The status that the APIs show, which includes the effect of health.
    package var status: String { instance?.status ?? health?.effectiveStatus(ownerStatus: "UP") ?? "UP" }
}
