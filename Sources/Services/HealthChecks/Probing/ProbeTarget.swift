package import RegistryStore

/// A check, and the facts about its instance that decide where its probes may go.
package struct ProbeTarget: Hashable, Sendable {
    package var check: HealthCheck
    package var instanceHost: ServiceHost
    package var instancePort: Int
    /// Whether a client on this machine registered the check, which allows loopback targets.
    package var hasLocalRegistrant: Bool
    /// Further hosts that count as the instance's own, such as the address of its Consul node.
    package var otherOwnHosts: [ServiceHost]
    /// The maximum length of a probe's output in bytes, up to `maxOutputBytes`.
    package var outputBytes: Int
    /// How many more probes must fail after `fall` before the check is critical. Until then it is a warning.
    package var warningProbes = 0
    /// Whether the scheduler also reports changes of `ProbeHistory`, which decide where a check runs.
    var reportsHistory = false
    /// The container bridges of this machine, if it is not the check's home. Their addresses mean other backends here.
    var localBridges: [ContainerBridges.Network] = []

    package static let defaultOutputBytes = 512
    package static let maxOutputBytes = 4_096

    package init(
        check: HealthCheck, instanceHost: ServiceHost, instancePort: Int, hasLocalRegistrant: Bool = false,
        otherOwnHosts: [ServiceHost] = [], outputBytes: Int = ProbeTarget.defaultOutputBytes
    ) {
        self.check = check
        self.instanceHost = instanceHost
        self.instancePort = instancePort
        self.hasLocalRegistrant = hasLocalRegistrant
        self.otherOwnHosts = otherOwnHosts
        self.outputBytes = outputBytes
    }

    /// The host that probes go to.
    package var host: ServiceHost { check.host.map { ServiceHost(text: $0) } ?? instanceHost.canonical }

    /// The port that probes go to.
    package var port: Int { check.port ?? instancePort }

    /// Whether probes go to this machine's loopback interface, so that no other node can run the check.
    package var needsLocalRegistrant: Bool { check.isActive && host.isLoopback }

    /// Like `needsLocalRegistrant`, but also true for any host name, because a name can resolve to loopback.
    package var mayNeedLocalRegistrant: Bool { check.isActive && (host.isLoopback || host.isName) }

    /// The check's timeout, capped so that no probe holds its slot for long.
    var timeout: Duration { min(max(check.timeout, .milliseconds(1)), HealthCheck.maxTimeout) }

    var interval: Duration { min(max(check.interval, HealthCheck.minInterval), HealthCheck.maxInterval) }

    var outputLimit: Int { min(max(outputBytes, 1), Self.maxOutputBytes) }

    /// Whether the instance's host is a name, so that its own addresses are known only after a lookup.
    var hasResolvableInstance: Bool { instanceHost.isName && !instanceHost.isLoopback }

    /// Returns whether `host` is one of the instance's own hosts.
    func owns(_ host: ServiceHost) -> Bool {
        host.isSame(as: instanceHost) || otherOwnHosts.contains { host.isSame(as: $0) }
    }
}

extension ProbeTarget {
    init(_ check: HealthCheck, of registration: Registration, hasLocalRegistrant: Bool) {
        self.init(
            check: check, instanceHost: registration.host, instancePort: registration.port,
            hasLocalRegistrant: hasLocalRegistrant)
    }
}
