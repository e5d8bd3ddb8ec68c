import Discovery
package import HealthChecks
package import RegistryStore
import Synchronization

/// Translates the health checks that containers declare with variables such as `SERVICE_CHECK_HTTP` for
/// `RunningChecks`.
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

    private struct State {
        /// The checks by container ID and then instance ID.
        var definitions: [String: [String: ServiceCheck]] = [:]
        /// Why checks were skipped, by container ID.
        var warnings: [String: [String]] = [:]
        /// Containers whose results have changed and have not been reported yet.
        var changed: Set<String> = []
        /// Wakes `run`.
        var signal: AsyncStream<Void>.Continuation?
    }

    private let running: RunningChecks
    private let clock: RegistryClock
    private let acceptsHeartbeats: Bool
    private let storedInstance: @Sendable (String) -> InstanceAttributes?
    private let willDeregister: @Sendable (String) -> Void
    private let state = Mutex(State())

    /// - Parameters:
    ///   - running: The caller runs it.
    ///   - acceptsHeartbeats: Whether heartbeats can reach this process. If not, TTL checks are skipped.
    ///   - storedInstance: Returns the registry's instance with the given ID.
    ///   - willDeregister: Called with the ID of an instance that its check is about to remove.
    package init(
        running: RunningChecks, clock: RegistryClock, acceptsHeartbeats: Bool = true,
        storedInstance: @escaping @Sendable (String) -> InstanceAttributes? = { _ in nil },
        willDeregister: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        self.running = running
        self.clock = clock
        self.acceptsHeartbeats = acceptsHeartbeats
        self.storedInstance = storedInstance
        self.willDeregister = willDeregister
    }

    /// Sets a container's checks from its instances. Unchanged checks keep their state. An invalid check is skipped
    /// with a warning, and does not affect its instance.
    ///
    /// - Parameter predatesStartup: Whether the container was running before this process started. If so, its checks
    ///   start with the health that the registry has.
    func setChecks(from items: [SourceItem], of container: String, predatesStartup: Bool = false) {
        state.withLock { state in
            let before = state.definitions[container] ?? [:]
            var (found, warnings): ([String: ServiceCheck], [String]) = ([:], [])
            for service in items.compactMap({ PublishedService($0) }) {
                guard let check = service.check else { continue }
                let id = service.key.id
                do throws(RegistryError) {
                    let definition = try definition(of: check, service, predatesStartup: predatesStartup)
                    if before[id] != check { running.remove(Self.group(container, id)) }
                    running.set(Self.group(container, id), to: [definition], instance: id) { [weak self] in
                        self?.markChanged(container)
                    }
                    found[id] = check
                } catch {
                    warnings.append("\(id): skipped the health check: \(error.shortText)")
                }
            }
            for id in before.keys where found[id] == nil { running.remove(Self.group(container, id)) }
            state.definitions[container] = found.isEmpty ? nil : found
            state.warnings[container] = warnings.isEmpty ? nil : warnings.sorted()
        }
    }

    func forget(_ container: String) { setChecks(from: [], of: container) }

    /// The number of valid checks.
    var count: Int { state.withLock { $0.definitions.values.reduce(0) { $0 + $1.count } } }

    func results(of container: String) -> Results {
        state.withLock { state in
            var results = Results(warnings: state.warnings[container] ?? [])
            for id in (state.definitions[container] ?? [:]).keys {
                guard let status = running.status(of: Self.group(container, id)).values.first else { continue }
                results.byInstance[id] = status.result
                if status.isDeregistered { results.deregistered.insert(id) }
            }
            return results
        }
    }

    /// Calls `emit` with the ID of each container whose results have changed, until the task is cancelled.
    func run(_ emit: (String) -> Void) async {
        let (signals, signal) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        state.withLock { $0.signal = signal }
        // Report the changes that happened while this method was not running.
        signal.yield()
        for await _ in signals {
            let changed = state.withLock { state in
                defer { state.changed = [] }
                return state.changed
            }
            for container in changed {
                for id in results(of: container).deregistered { willDeregister(id) }
                emit(container)
            }
        }
    }

    private func markChanged(_ container: String) {
        state.withLock { state in
            state.changed.insert(container)
            state.signal?.yield()
        }
    }

    private func definition(
        of definition: ServiceCheck, _ service: PublishedService, predatesStartup: Bool
    ) throws(RegistryError) -> RunningChecks.Definition {
        let check = try ContainerCheck(definition, of: service, policy: running.scheduler.policy)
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
        return RunningChecks.Definition(check.target, initial: result, deregisterAfter: check.deregisterAfter)
    }

    private static func group(_ container: String, _ instance: String) -> RunningChecks.Group {
        RunningChecks.Group(.default, "container \(container) \(instance)")
    }
}
