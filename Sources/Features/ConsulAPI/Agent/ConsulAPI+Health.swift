import APISupport
package import HTTPServer
import HealthChecks
import RegistryStore

/// The background work of the agent.
extension ConsulAPI {
    /// The most services to write concurrently, which hides the latency of an external store.
    private static let maxConcurrentWrites = 16
    private static let maxRecordsPerTask = 32
    /// The pause after a batch of changes, so that a service with many checks is written once for many results.
    private static let writeInterval = Duration.milliseconds(20)
    /// How often to retry failed writes, and to look for failed agents and removed services.
    private static let superviseInterval = Duration.milliseconds(500)

    /// Runs the active checks and handles the failure of agents until the task is cancelled. It learns of changes from
    /// `follow(report:)`, which must run too.
    ///
    /// - Parameter report: Called with the error each time writes start to fail.
    package func runChecks(report: @escaping @Sendable (APIError) -> Void) async {
        inventory.refresh()
        await withDiscardingTaskGroup { group in
            group.addTask { await supervise(every: Self.superviseInterval, report: report) }
            for await _ in inventory.localChanges {
                await reconcileChanged()
                try? await Task.sleep(for: Self.writeInterval)
            }
        }
    }

    /// Reconciles the services and nodes of this agent that have changed.
    func reconcileChanged() async {
        membership.setNeedsPresence(inventory.hasLocalRecords, for: "consul", isOptional: true)
        let keys: [RecordKey] = Array(inventory.takeChangedLocal())
        // Most records need no write, and a task for each would cost as much as comparing it.
        let perTask: Int = min(1 + keys.count / Self.maxConcurrentWrites, Self.maxRecordsPerTask)
        await withTaskGroup(of: Void.self) { group in
            for (index, start) in stride(from: 0, to: keys.count, by: perTask).enumerated() {
                if index >= Self.maxConcurrentWrites { await group.next() }
                group.addTask { for key in keys[start...].prefix(perTask) { await checks.reconcile(key) } }
            }
        }
    }

    /// Does the periodic work at each interval, and after each change of the membership, so that a failed agent's
    /// services leave DNS when its `serfHealth` turns critical.
    func supervise(every interval: Duration, report: (APIError) -> Void) async {
        let (wakeups, wake) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        membership.onChange { wake.yield() }
        let timer = Task { repeat { wake.yield() } while (try? await Task.sleep(for: interval)) != nil }
        defer { timer.cancel() }
        var failures = AgentFailures(changes: changes, inventory: inventory, membership: membership)
        var isFailing = false
        for await _ in wakeups {
            let failure = await superviseOnce(&failures)
            if let failure, !isFailing, !Task.isCancelled { report(failure) }
            isFailing = failure != nil
        }
    }

    /// Does the periodic work. Returns the error of a write that has failed since the last call.
    func superviseOnce(_ failures: inout AgentFailures) async -> APIError? {
        var failure = checks.retryFailedWrites()
        do throws(APIError) { try await recovery.step() } catch { failure = error }
        do throws(APIError) { try await endRestart() } catch { failure = error }
        do throws(APIError) { try await recovery.adoptions.reviewAll() } catch { failure = error }
        do throws(APIError) { try await recovery.moveServices() } catch { failure = error }
        do throws(APIError) { try await resyncServices() } catch { failure = error }
        do throws(APIError) { try await failures.step() } catch { failure = error }
        return failure
    }

    /// Restores this agent's services before a client's write, which would otherwise miss them.
    func recoverBeforeWrite() async {
        guard inventory.formerNode != nil || changes.registry.isReplicating else { return }
        inventory.refresh()
        // `supervise` retries and reports a failure, which must not fail a write to another service.
        await ScopedAccess.lifted { try? await recovery.step(isUrgent: true) }
    }
}
