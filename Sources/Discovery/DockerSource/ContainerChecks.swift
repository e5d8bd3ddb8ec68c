import Catalogs
package import ConsulAPI
import HTTPServer
import Publishing
import Synchronization

/// Runs the health checks that containers declare with variables such as `SERVICE_CHECK_HTTP`.
///
/// They behave like checks registered through the Consul API: unhealthy instances are removed from DNS responses.
package final class ContainerChecks: Sendable {
    /// The check results for one container, as sets of instance IDs.
    struct Results: Hashable, Sendable {
        var unhealthy: Set<String> = []
        /// Instances that have been unhealthy for so long that they are deregistered.
        var deregistered: Set<String> = []
        var warnings: [String] = []
    }

    private struct CheckKey: Hashable {
        let container: String
        let id: String
    }

    private struct CheckState {
        let definition: ServiceCheck
        /// The parsed check, or nil if it is invalid or unsupported and therefore skipped.
        let check: DiscoveredCheck?
        let warning: String?
        var isHealthy: Bool
        var unhealthySince: ContinuousClock.Instant
        /// When the next probe is due or, for a TTL check, when the last heartbeat expires.
        var next: ContinuousClock.Instant
        var isProbing = false
        var isDeregistered = false
    }

    private struct State {
        /// All checks, by container ID and then instance ID.
        var all: [String: [String: CheckState]] = [:]
        /// Maps the instance ID of each TTL check to its container.
        var ttlCheckOwners: [String: String] = [:]
        /// Containers whose results have changed and have not been reported yet.
        var changed: Set<String> = []
        /// Wakes the task that reports `changed`.
        var signal: AsyncStream<Void>.Continuation?
    }

    /// The maximum number of concurrent probes. Other due checks wait.
    private static let maxConcurrentRequests = 64
    /// The interval at which due checks are started.
    private static let step: Duration = .milliseconds(250)
    /// New checks start at a random time within this period, so that checks added together do not all probe at once.
    private static let spread: Duration = .seconds(1)

    private let probe: @Sendable (ActiveCheck) async -> CheckOutcome
    /// Returns whether the registry lists the instance with the given ID as healthy.
    private let wasHealthy: @Sendable (String) -> Bool
    private let now: @Sendable () -> ContinuousClock.Instant
    private let acceptsHeartbeats: Bool
    private let state = Mutex(State())

    /// - Parameter acceptsHeartbeats: Whether heartbeats can reach this process. If not, TTL checks are skipped.
    package init(
        acceptsHeartbeats: Bool = true, wasHealthy: @escaping @Sendable (String) -> Bool,
        probe: @escaping @Sendable (ActiveCheck) async -> CheckOutcome = { await CheckProbe().run($0) },
        now: @escaping @Sendable () -> ContinuousClock.Instant = { .now }
    ) {
        self.wasHealthy = wasHealthy
        self.probe = probe
        self.now = now
        self.acceptsHeartbeats = acceptsHeartbeats
    }

    // MARK: Containers

    /// Sets a container's checks from its instances. Unchanged checks keep their state.
    ///
    /// - Parameter predatesStartup: Whether the container was running before this process started. If so, its checks
    ///   start with the health that the registry has.
    func take(_ items: [CatalogItem], of container: String, predatesStartup: Bool = false) {
        state.withLock { state in
            var found: [String: CheckState] = [:]
            for service in items.compactMap({ PublishedService($0) }) {
                guard let definition = service.check else { continue }
                let known = state.all[container]?[service.key.id]
                found[service.key.id] =
                    known?.definition == definition ? known : make(definition, of: service, predatesStartup)
            }
            for id in (state.all[container] ?? [:]).keys where state.ttlCheckOwners[id] == container {
                state.ttlCheckOwners[id] = nil
            }
            for (id, one) in found where one.check?.ttl != nil { state.ttlCheckOwners[id] = container }
            state.all[container] = found.isEmpty ? nil : found
        }
    }

    /// The number of active checks.
    var count: Int { state.withLock { $0.all.values.reduce(0) { $0 + $1.values.count { $0.check != nil } } } }

    func forget(_ container: String) { take([], of: container) }

    /// Returns the initial state of a check. An unusable check counts as healthy and carries a warning.
    private func make(_ definition: ServiceCheck, of service: PublishedService, _ predatesStartup: Bool) -> CheckState {
        let now = now()
        do throws(APIError) {
            let check = try DiscoveredCheck(definition.json, at: service.address)
            guard check.ttl == nil || acceptsHeartbeats else {
                throw APIError(
                    .badRequest, "Invalid check", detail: "this program cannot receive heartbeats for TTL checks")
            }
            let next = check.ttl ?? min(Self.spread, check.probe?.interval ?? .zero) * Double.random(in: 0..<1)
            let isHealthy = check.startsHealthy || predatesStartup && wasHealthy(service.key.id)
            return CheckState(
                definition: definition, check: check, warning: nil, isHealthy: isHealthy, unhealthySince: now,
                next: now + next)
        } catch {
            return CheckState(
                definition: definition, check: nil,
                warning: "\(service.key.id): skipped the health check: \(error.detail)",
                isHealthy: true, unhealthySince: now, next: now)
        }
    }

    func results(of container: String) -> Results {
        state.withLock { state in
            var results = Results()
            for (id, one) in state.all[container] ?? [:] {
                if !one.isHealthy { results.unhealthy.insert(id) }
                if one.isDeregistered { results.deregistered.insert(id) }
                if let warning = one.warning { results.warnings.append(warning) }
            }
            results.warnings.sort()
            return results
        }
    }

    // MARK: Running

    /// Runs the checks until the task is cancelled.
    ///
    /// - Parameter emit: Called with the ID of each container whose results have changed.
    func run(_ emit: @escaping @Sendable (String) -> Void) async {
        let (signals, signal) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        state.withLock { $0.signal = signal }
        // Report the changes that happened while this method was not running.
        signal.yield()
        await withDiscardingTaskGroup { group in
            group.addTask {
                for await _ in signals {
                    let changed = self.state.withLock { state in
                        defer { state.changed = [] }
                        return state.changed
                    }
                    for container in changed { emit(container) }
                }
            }
            while (try? await Task.sleep(for: Self.step)) != nil {
                for (key, request) in takeDue() {
                    group.addTask {
                        let outcome = await self.probe(request)
                        // A cancelled probe says nothing about the service's health.
                        self.note(Task.isCancelled ? nil : !outcome.isCritical, at: key)
                    }
                }
            }
            group.cancelAll()
        }
    }

    /// Expires overdue TTL checks, marks instances that have been unhealthy for too long, and returns the probes to
    /// start now.
    private func takeDue() -> [(CheckKey, ActiveCheck)] {
        state.withLock { state in
            let now = now()
            var probesInFlight = 0
            var due: [(next: ContinuousClock.Instant, key: CheckKey, request: ActiveCheck)] = []
            for (container, checks) in state.all {
                for (id, one) in checks {
                    let key = CheckKey(container: container, id: id)
                    if one.isProbing { probesInFlight += 1 }
                    guard let check = one.check, !one.isDeregistered else { continue }
                    if !one.isHealthy, let time = check.deregisterAfter, one.unhealthySince + time <= now {
                        state.all[container]?[id]?.isDeregistered = true
                        change(key, &state)
                    } else if one.next <= now, !one.isProbing {
                        if let request = check.probe?.check {
                            due.append((one.next, key, request))
                        } else {
                            set(false, at: key, &state)
                        }
                    }
                }
            }
            let next = due.sorted { $0.next < $1.next }.prefix(max(0, Self.maxConcurrentRequests - probesInFlight))
            for one in next { state.all[one.key.container]?[one.key.id]?.isProbing = true }
            return next.map { ($0.key, $0.request) }
        }
    }

    /// Records a probe result and schedules the next probe. `isHealthy` is nil if the probe was cancelled.
    private func note(_ isHealthy: Bool?, at key: CheckKey) {
        state.withLock { state in
            guard var one = state.all[key.container]?[key.id], let request = one.check?.probe else { return }
            one.isProbing = false
            one.next = now() + request.interval
            state.all[key.container]?[key.id] = one
            if let isHealthy { set(isHealthy, at: key, &state) }
        }
    }

    private func set(_ isHealthy: Bool, at key: CheckKey, _ state: inout State) {
        guard var one = state.all[key.container]?[key.id], one.isHealthy != isHealthy else { return }
        (one.isHealthy, one.unhealthySince) = (isHealthy, now())
        state.all[key.container]?[key.id] = one
        change(key, &state)
    }

    /// Queues a container for reporting, because its results have changed.
    private func change(_ key: CheckKey, _ state: inout State) {
        state.changed.insert(key.container)
        state.signal?.yield()
    }

    // MARK: Heartbeats

    /// Records a heartbeat sent through the Consul API. Returns false if no container has such a TTL check.
    ///
    /// - Parameter check: The Consul check ID, which is `service:` followed by the instance ID.
    func recordHeartbeat(_ check: String, isHealthy: Bool) -> Bool {
        guard check.hasPrefix("service:") else { return false }
        let id = String(check.dropFirst("service:".count))
        return state.withLock { state in
            guard let container = state.ttlCheckOwners[id], let ttl = state.all[container]?[id]?.check?.ttl else {
                return false
            }
            state.all[container]?[id]?.next = now() + ttl
            set(isHealthy, at: CheckKey(container: container, id: id), &state)
            return true
        }
    }
}
