import Basics
package import Logging
package import Metrics
package import RegistryStore
package import ServerRuntime
import ServiceLifecycle
package import Synchronization

/// The server part that runs the checks of all instances that have `health.checks`, and applies drains to all
/// instances.
///
/// `admit`, `report`, `drain` and `undrain` also work while `run` is not running.
package final class HealthService: Service, ServerPart {
    /// Returns a signature that only this machine can make.
    package typealias Signer = @Sendable ([UInt8]) -> String
    /// Returns the active checks that an API stores in its own format, and runs only on the node that received them.
    package typealias AgentChecks = @Sendable (Entry) -> [RunningChecks.Definition]

    /// Runs the checks of the whole server, including those of the Consul API and of containers.
    package let checks: RunningChecks
    package let downServices: DownServiceMonitor
    package let targetPolicy: TargetPolicy
    package let membership: NodeMembership
    /// Nil unless clients can write the store directly, as with etcd.
    package let signer: Signer?

    let registry: Registry
    let writer: any RegistryWriter
    let clock: RegistryClock
    let registrants: LocalRegistrants
    let inbox = HealthInbox()
    let statistics: HealthStatistics
    let isStoreCurrent: (@Sendable () -> Bool)?
    let store: (any ExternalStore)?
    let listBridges: @Sendable () -> [ContainerBridges.Network]
    /// See `InstanceHealth.BridgeHost.machine`.
    let machine: String?
    let unstoredResults: UnstoredResults
    /// Lets this node probe the services of other agents during a store outage.
    package let agentChecks: Mutex<AgentChecks?> = Mutex(nil)
    private let bridges: Mutex<ContainerBridges>
    private let defaultTTL: UInt32
    /// Whether this node cannot hold all entries. It still receives health records and changes to those that it has.
    var lacksRoom: Bool { registry.completeness.has(.refusedEntries) }

    /// The defaults are those of a standalone node.
    ///
    /// - Parameters:
    ///   - defaultTTL: The DNS TTL, in seconds, of a registration that sets none.
    ///   - isStoreCurrent: With an external store, returns whether the mirror is up to date. The service then updates
    ///     `membership` from presence records.
    ///   - store: The external store through which confirmations pass, if any.
    package init(
        registry: Registry, writer: any RegistryWriter, clock: RegistryClock = .system,
        targetPolicy: TargetPolicy = TargetPolicy(), scheduler: (any ProbeScheduling)? = nil,
        membership: NodeMembership? = nil, signer: Signer? = nil, defaultTTL: UInt32 = 3_600,
        isStoreCurrent: (@Sendable () -> Bool)? = nil, store: (any ExternalStore)? = nil,
        listBridges: @escaping @Sendable () -> [ContainerBridges.Network] = { [] }, machine: String? = nil,
        logger: Logger = Logger(label: "health") { _ in SwiftLogNoOpLogHandler() }
    ) {
        self.registry = registry
        self.writer = writer
        self.clock = clock
        self.targetPolicy = targetPolicy
        checks = RunningChecks(scheduler: scheduler ?? CheckScheduler(policy: targetPolicy), clock: clock) {
            registry.affordable(output: $0, in: $1)
        }
        self.membership = membership ?? .standalone(registry.node)
        downServices = DownServiceMonitor(registry: registry, writer: writer, clock: clock)
        self.signer = signer
        self.defaultTTL = defaultTTL
        self.isStoreCurrent = isStoreCurrent
        self.store = store
        unstoredResults = UnstoredResults(registry.localHealth)
        self.listBridges = listBridges
        self.machine = machine
        bridges = Mutex(ContainerBridges(list: listBridges))
        registrants = LocalRegistrants(sign: signer)
        statistics = HealthStatistics(clock: clock, logger: logger)
    }

    /// Validates the targets of `checks` and returns the registration with those checks, ready for a put.
    ///
    /// Unless the registration has a DNS TTL, it gets one no longer than the shortest check period, so that resolvers
    /// notice a failure about as soon as regdns does.
    ///
    /// - Parameter isLocalClient: Whether the client is on this machine, which lets checks probe loopback addresses.
    /// - Throws: `invalid` if a check's target is not allowed.
    package func admit(
        _ checks: [HealthCheck], for registration: Registration, in namespace: Namespace, isLocalClient: Bool
    ) throws(RegistryError) -> Registration {
        var health = InstanceHealth(checks: checks)
        let targets = checks.map { ProbeTarget($0, of: registration, hasLocalRegistrant: false) }
        if checks.probeLoopback(of: registration)
            || isLocalClient && targets.contains(where: targetPolicy.needsThisMachine)
        {
            health.node = membership.localNode
            if isLocalClient { health.localRegistrant = registrants.mark(checks, of: registration, in: namespace) }
        }
        for check in checks {
            try targetPolicy.validate(
                ProbeTarget(check, of: registration, hasLocalRegistrant: health.localRegistrant != nil))
        }
        var admitted = registration.withHealth(health)
        if admitted.ttl == 0 { admitted.ttl = ttl(for: checks) }
        return admitted
    }

    /// Returns the DNS TTL to store for an instance that requests none. It is 0 if there are no checks.
    package func ttl(for checks: [HealthCheck]) -> UInt32 {
        checks.map(\.period).min().map { min(UInt32(clamping: max(1, $0.components.seconds)), defaultTTL) } ?? 0
    }

    /// Returns whether any of the checks targets an IP address on a container bridge of this machine.
    package func probesContainerBridge(_ checks: [HealthCheck], of registration: Registration) -> Bool {
        let now: Int64 = clock.monotonicMilliseconds()
        return checks.filter(\.isActive).contains { check in
            let host: ServiceHost = ProbeTarget(check, of: registration, hasLocalRegistrant: false).host
            return !host.isName && bridges.withLock { !$0.networks(of: host, now: now).isEmpty }
        }
    }

    /// Returns whether a client on this machine registered the checks of a stored instance.
    package func hasLocalRegistrant(_ entry: Entry) -> Bool {
        guard entry.storedValue == nil, entry.health?.node == membership.localNode else { return false }
        return entry.registration.map { registrants.isLocal($0, in: entry.namespace) } ?? false
    }

    package func run() async throws {
        let presence = isStoreCurrent.map {
            PresenceMonitor(
                registry: registry, writer: writer, membership: membership, clock: clock, isStoreCurrent: $0,
                onFailure: statistics.recordFailure)
        }
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { await self.checks.run() }
                group.addTask { await self.retryProbesAfterPartitions() }
                group.addTask { await self.downServices.run() }
                if let presence {
                    group.addTask {
                        var monitor = presence
                        await monitor.run()
                    }
                    group.addTask {
                        var prober = OutageProber(self)
                        await prober.run()
                    }
                }
                var monitor = HealthMonitor(self)
                await monitor.run()
            }
        }
        await presence?.announceShutdown()
    }

    /// Checks that cannot move need no confirmation, so they fail while this node is cut off. Its peers would otherwise
    /// adopt those failures for up to a whole interval.
    private func retryProbesAfterPartitions() async {
        let (changes, change) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        membership.onChange { change.yield() }
        var previous: MembershipView = membership.view
        for await _ in changes {
            let view: MembershipView = membership.view
            if view.hasReconnected(since: previous) { checks.scheduler.retryUnconfirmedFailures() }
            previous = view
        }
    }

    package var statusFields: [StatusField] { statistics.summary.map { [(name: "instance_health", value: $0)] } ?? [] }

    package var degradations: [Degradation] {
        let count = statistics.unreachableCount
        let moved: String = "cannot connect to instances that other nodes reach (\(count)); their checks have moved"
        return [
            statistics.writeProblem.map {
                Degradation(what: "health checks", why: "cannot store results: \($0)", isForOperators: true)
            },
            count == 0 ? nil : Degradation(what: "health checks", why: moved, code: .checksMoved),
        ].compactMap { $0 }
    }

    package func metrics() -> [MetricFamily] {
        let overflows = MetricFamily.counter(
            "regdns_health_queue_overflows_total",
            "Times that the queue of changed instances was full, so that the store was scanned instead.",
            inbox.overflows)
        return statistics.metrics() + [overflows] + checks.scheduler.metrics() + downServices.metrics()
    }
}
