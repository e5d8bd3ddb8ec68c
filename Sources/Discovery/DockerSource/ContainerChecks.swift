import Basics
import Catalogs
package import HealthChecks
import Publishing
package import RegistryStore
import Synchronization

/// Runs the health checks that containers declare with variables such as `SERVICE_CHECK_HTTP`.
///
/// The source reports the results with its instances, and does not store the definitions. These checks therefore never
/// move to another node, from which a container's address may be unreachable or belong to another container.
package final class ContainerChecks: Sendable {
    /// The check results for one container.
    struct Results: Hashable, Sendable {
        /// By instance ID.
        var byInstance: [String: CheckResult] = [:]
        /// The IDs of instances that have been critical for so long that they are deregistered.
        var deregistered: Set<String> = []
        var warnings: [String] = []
    }

    private struct Key: Hashable {
        let container: String
        let instance: String

        /// The space keeps it apart from the keys of other checks, whose IDs cannot contain one.
        var inScheduler: CheckKey { CheckKey(namespace: .default, instance: instance, check: "container \(container)") }
    }

    /// The state of one check. Deadlines are in monotonic milliseconds.
    private struct Tracked {
        let definition: ServiceCheck
        let check: ContainerCheck
        var result: CheckResult
        /// When the last heartbeat expires. Set while a TTL check is not critical.
        var expiresAt: Int64?
        /// When the instance is deregistered. Set while the check is critical and has such a limit.
        var deregistersAt: Int64?
        var isDeregistered = false

        /// Sets the deadline that follows from a result that was just set or confirmed.
        mutating func updateDeadlines(now: Int64) {
            let isHealthy = result.state.isHealthy
            expiresAt = isHealthy && !check.check.isActive ? now + check.check.ttl.wholeMilliseconds : nil
            deregistersAt = isHealthy ? nil : deregistersAt ?? check.deregisterAfter.map { now + $0.wholeMilliseconds }
        }
    }

    private struct State {
        /// All checks, by container ID and then instance ID.
        var all: [String: [String: Tracked]] = [:]
        /// Why checks were skipped, by container ID.
        var warnings: [String: [String]] = [:]
        /// Maps the instance ID of each TTL check to its container.
        var ttlCheckOwners: [String: String] = [:]
        /// Containers whose results have changed and have not been reported yet.
        var changed: Set<String> = []
        /// Wakes `run`.
        var signal: AsyncStream<Void>.Continuation?
    }

    private static let maxHeartbeatOutputBytes = 1_024

    private let scheduler: CheckScheduler
    private let clock: RegistryClock
    private let acceptsHeartbeats: Bool
    private let storedInstance: @Sendable (String) -> InstanceAttributes?
    private let state = Mutex(State())

    /// - Parameters:
    ///   - scheduler: Runs the probes. The caller runs it.
    ///   - acceptsHeartbeats: Whether heartbeats can reach this process. If not, TTL checks are skipped.
    ///   - storedInstance: Returns the registry's instance with the given ID.
    package init(
        scheduler: CheckScheduler, clock: RegistryClock, acceptsHeartbeats: Bool = true,
        storedInstance: @escaping @Sendable (String) -> InstanceAttributes? = { _ in nil }
    ) {
        self.scheduler = scheduler
        self.clock = clock
        self.acceptsHeartbeats = acceptsHeartbeats
        self.storedInstance = storedInstance
    }

    // MARK: Containers

    /// Sets a container's checks from its instances. Unchanged checks keep their state. An invalid check is skipped
    /// with a warning, and does not affect its instance.
    ///
    /// - Parameter predatesStartup: Whether the container was running before this process started. If so, its checks
    ///   start with the health that the registry has.
    func setChecks(from items: [CatalogItem], of container: String, predatesStartup: Bool = false) {
        state.withLock { state in
            let before = state.all[container] ?? [:]
            var (found, warnings): ([String: Tracked], [String]) = ([:], [])
            for service in items.compactMap({ PublishedService($0) }) {
                guard let definition = service.check else { continue }
                let id = service.key.id
                do throws(RegistryError) {
                    found[id] =
                        before[id]?.definition == definition
                        ? before[id] : try track(definition, of: service, predatesStartup: predatesStartup)
                } catch {
                    warnings.append("\(id): skipped the health check: \(error.shortText)")
                }
            }
            for (id, old) in before where found[id]?.definition != old.definition {
                scheduler.remove(Key(container: container, instance: id).inScheduler)
                if state.ttlCheckOwners[id] == container { state.ttlCheckOwners[id] = nil }
            }
            for (id, tracked) in found where before[id]?.definition != tracked.definition {
                if !tracked.check.check.isActive { state.ttlCheckOwners[id] = container }
                schedule(tracked, at: Key(container: container, instance: id))
                state.signal?.yield()
            }
            state.all[container] = found.isEmpty ? nil : found
            state.warnings[container] = warnings.isEmpty ? nil : warnings.sorted()
        }
    }

    func forget(_ container: String) { setChecks(from: [], of: container) }

    /// The number of valid checks.
    var count: Int { state.withLock { $0.all.values.reduce(0) { $0 + $1.count } } }

    func results(of container: String) -> Results {
        state.withLock { state in
            let checks = state.all[container] ?? [:]
            return Results(
                byInstance: checks.mapValues(\.result), deregistered: Set(checks.filter(\.value.isDeregistered).keys),
                warnings: state.warnings[container] ?? [])
        }
    }

    /// Returns the initial state of a check.
    private func track(
        _ definition: ServiceCheck, of service: PublishedService, predatesStartup: Bool
    ) throws(RegistryError) -> Tracked {
        let check = try ContainerCheck(definition, of: service, policy: scheduler.policy)
        guard check.check.isActive || acceptsHeartbeats else {
            throw .invalid(
                field: "the type", value: "ttl", expected: "another, because this program cannot receive heartbeats")
        }
        let stored = predatesStartup ? storedInstance(service.key.id) : nil
        var result = CheckResult.pending(check.check, since: clock.unixMilliseconds())
        if let known = stored?.health?.results.first(where: { $0.id == result.id }) {
            result = known
        } else if let state = check.initialState ?? (stored?.isAnswering == true ? .passing : nil) {
            // Earlier releases stored the outcome of a check only as the instance's status.
            (result.state, result.isPending) = (state, false)
        }
        var tracked = Tracked(definition: definition, check: check, result: result)
        tracked.updateDeadlines(now: clock.monotonicMilliseconds())
        return tracked
    }

    private func schedule(_ tracked: Tracked, at key: Key) {
        scheduler.set(key.inScheduler, target: tracked.check.target, initial: tracked.result) {
            [weak self, definition = tracked.definition] transition in
            guard let self else { return }
            state.withLock { state in
                guard state.all[key.container]?[key.instance]?.definition == definition else { return }
                record(transition.state, output: transition.output, at: key, &state)
            }
        }
    }

    // MARK: Results

    /// Reports changed results and applies deadlines until the task is cancelled.
    ///
    /// - Parameter emit: Called with the ID of each container whose results have changed.
    func run(_ emit: (String) -> Void) async {
        let (signals, signal) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        state.withLock { $0.signal = signal }
        // Report the changes that happened while this method was not running.
        signal.yield()
        var timer: Task<Void, Never>?
        defer { timer?.cancel() }
        for await _ in signals {
            timer?.cancel()
            timer = applyDeadlines().map { delay in
                Task { if (try? await Task.sleep(for: .milliseconds(delay))) != nil { signal.yield() } }
            }
            let changed = state.withLock { state in
                defer { state.changed = [] }
                return state.changed
            }
            for container in changed { emit(container) }
        }
    }

    /// Expires overdue heartbeats, and deregisters instances that have been critical for too long. Returns the
    /// milliseconds until the next deadline.
    @discardableResult
    func applyDeadlines() -> Int64? {
        state.withLock { state in
            let now = clock.monotonicMilliseconds()
            var next: Int64?
            for (container, checks) in state.all {
                for (id, tracked) in checks where !tracked.isDeregistered {
                    let key = Key(container: container, instance: id)
                    guard let deadline = tracked.expiresAt ?? tracked.deregistersAt else { continue }
                    if deadline > now {
                        next = min(next ?? .max, deadline - now)
                    } else if tracked.expiresAt != nil {
                        record(.critical, output: "TTL expired", at: key, &state)
                    } else {
                        state.all[container]?[id]?.isDeregistered = true
                        state.changed.insert(container)
                        scheduler.remove(key.inScheduler)
                    }
                }
            }
            return next
        }
    }

    /// Records a heartbeat sent through the Consul API. Returns false if no container has such a TTL check.
    ///
    /// - Parameter check: The Consul check ID, which is `service:` followed by the instance ID.
    func recordHeartbeat(_ check: String, state reported: HealthState, output: String = "") -> Bool {
        guard check.hasPrefix("service:") else { return false }
        let id = String(check.dropFirst("service:".count))
        return state.withLock { state in
            guard let container = state.ttlCheckOwners[id], let known = state.all[container]?[id]?.result else {
                return false
            }
            // Only transitions are stored, so the output of a heartbeat that confirms the state is dropped.
            let newOutput = String(decoding: output.utf8.prefix(Self.maxHeartbeatOutputBytes), as: UTF8.self)
            let isTransition = known.state != reported || known.isPending && known.output.isEmpty
            record(
                reported, output: isTransition ? newOutput : known.output, at: Key(container: container, instance: id),
                &state)
            return true
        }
    }

    private func record(_ observed: HealthState, output: String, at key: Key, _ state: inout State) {
        guard var tracked = state.all[key.container]?[key.instance], !tracked.isDeregistered else { return }
        let before = tracked.result
        if observed != before.state { tracked.result.since = clock.unixMilliseconds() }
        (tracked.result.state, tracked.result.output) = (observed, output)
        if observed.isHealthy { tracked.result.isPending = false }
        tracked.updateDeadlines(now: clock.monotonicMilliseconds())
        state.all[key.container]?[key.instance] = tracked
        guard tracked.result != before else { return }
        state.changed.insert(key.container)
        state.signal?.yield()
    }
}
