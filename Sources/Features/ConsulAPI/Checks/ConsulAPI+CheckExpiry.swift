package import HTTPServer
import HealthChecks
import RegistryStore

/// Marks expired TTL checks critical and releases the keys of expired sessions. This runs on every node, because the
/// node that created them may have failed.
extension ConsulAPI {
    /// The delay before retrying a failed write.
    private static let retryDelay: Duration = .seconds(1)
    /// Changes are batched for this long, because each pass is a wake-up that takes the store's lock.
    private static let batchInterval: Duration = .milliseconds(5)

    /// Follows the store until the task is cancelled. This also wakes blocking queries.
    ///
    /// - Parameter report: Called with the error each time writes start to fail.
    package func follow(report: @Sendable (APIError) -> Void) async {
        async let sessionWork: Void = sessions.run(report: report)
        await followChecks(report: report)
        await sessionWork
    }

    /// The work that `expireChecks` leaves for its next call.
    struct ExpiryBacklog {
        /// The expired entries whose follow-up write failed.
        var pending: [Entry] = []
        /// The expired entries that are left to their agent, and until which monotonic time. There is at most one for
        /// each TTL check.
        var deferred: [EntryKey: (entry: Entry, until: Int64)] = [:]
        /// No deferred entry is due before this time.
        var dueAt: Int64?
        var needsFullScan: Bool = true
    }

    private func followChecks(report: @Sendable (APIError) -> Void) async {
        var backlog = ExpiryBacklog()
        while !Task.isCancelled {
            let hadPending = !backlog.pending.isEmpty
            let (position, failure) = await expireChecks(&backlog)
            if let failure {
                if !hadPending { report(failure) }
                try? await Task.sleep(for: Self.retryDelay)
            } else {
                await waitForChange(after: position, until: backlog.dueAt)
                try? await Task.sleep(for: Self.batchInterval)
            }
        }
    }

    /// Handles the heartbeat entries that have expired. Returns how far it has read the store, and the last error.
    func expireChecks(_ backlog: inout ExpiryBacklog) async -> (position: Int64, failure: APIError?) {
        inventory.refresh()
        let ended = index.takeEnded()
        var failure: APIError?
        let due: [Entry] = takeDue(adding: ended.entries, &backlog)
        index.noteDeferredExpiries(backlog.deferred.count)
        (backlog.pending, failure) = await handleEnded(backlog.pending + due)
        checks.running.setUnstoredExpiries(backlog.pending.flatMap(affectedChecks))
        backlog.needsFullScan = backlog.needsFullScan || ended.needsFullScan
        if backlog.needsFullScan {
            do throws(APIError) {
                try await restoreMissingHeartbeats()
                backlog.needsFullScan = false
            } catch {
                failure = error
            }
        }
        return (ended.position, failure)
    }

    /// Returns the instances that an expired heartbeat entry makes critical, each with the ID of the check.
    private func affectedChecks(of entry: Entry) -> [(instance: Entry, check: String)] {
        let (registry, namespace) = (changes.registry, entry.namespace.with(.registrations))
        guard let heartbeat = CheckHeartbeat(entry), registry.entry(namespace: entry.namespace, key: entry.key) == nil
        else { return [] }
        switch heartbeat.holder {
        case .service(let id): return registry.entry(namespace: namespace, id: id).map { [($0, heartbeat.check)] } ?? []
        case .node(let name):
            return ServiceRecord.entries(onNode: name, of: namespace, in: registry).map { ($0, heartbeat.check) }
        }
    }

    /// Defers the expired entries that their agent should handle, and returns those that this node must handle now.
    private func takeDue(adding ended: [Entry], _ backlog: inout ExpiryBacklog) -> [Entry] {
        let now: Int64 = changes.clock.monotonicMilliseconds()
        var due: [Entry] = []
        for entry in ended {
            guard let heartbeat = CheckHeartbeat(entry) else { continue }
            if !CheckExpiry.defers(to: heartbeat.node, membership, in: changes.registry) {
                due.append(entry)
            } else if changes.check(heartbeat.check, of: heartbeat.holder, in: entry.namespace.with(.registrations))?
                .awaitsHeartbeats == true
            {
                let until: Int64 = now + CheckExpiry.deferralMilliseconds
                backlog.deferred[EntryKey(entry.namespace, entry.key)] = (entry, until)
                backlog.dueAt = backlog.dueAt ?? until
            }
        }
        guard backlog.dueAt ?? .max <= now else { return due }
        due += backlog.deferred.filter { $0.value.until <= now }.sorted { $0.key < $1.key }.map(\.value.entry)
        backlog.deferred = backlog.deferred.filter { $0.value.until > now }
        backlog.dueAt = backlog.deferred.values.map(\.until).min().map { max($0, now + 1_000) }
        return due
    }

    /// - Parameter deadline: The monotonic time at which to return anyway.
    private func waitForChange(after position: Int64, until deadline: Int64?) async {
        guard let deadline else { return await waitForChange(after: position) }
        let delay: Duration = .milliseconds(deadline - changes.clock.monotonicMilliseconds())
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await waitForChange(after: position) }
            group.addTask { try? await Task.sleep(for: delay) }
            await group.next()
            group.cancelAll()
        }
    }

    private func waitForChange(after position: Int64) async {
        do throws(RegistryError) {
            _ = try await changes.registry.waitForChange(after: position)
        } catch {
            // The store has too many waiters, so poll instead.
            try? await Task.sleep(for: Self.retryDelay)
        }
    }

    /// Handles expired entries. Returns those whose follow-up write failed, and the last error.
    private func handleEnded(_ entries: [Entry]) async -> (pending: [Entry], failure: APIError?) {
        var pending: [Entry] = []
        var failure: APIError?
        for entry in entries {
            do throws(APIError) {
                try await handleEnded(entry)
            } catch {
                pending.append(entry)
                failure = error
            }
        }
        return (pending, failure)
    }

    private func handleEnded(_ entry: Entry) async throws(APIError) {
        guard let heartbeat = CheckHeartbeat(entry) else { return }
        do throws(APIError) {
            try await changes.edit(
                check: heartbeat.check, of: heartbeat.holder, in: entry.namespace.with(.registrations), cause: .health
            ) { check in
                // Do nothing if heartbeats have resumed or the check is already critical.
                let hasResumed = changes.registry.entry(namespace: entry.namespace, key: entry.key) != nil
                if check.awaitsHeartbeats, !hasResumed { check.expireTTL() }
            }
        } catch  where error.status == .notFound {
            // The check was deleted along with its heartbeat entry.
        }
    }

    /// Recreates heartbeat entries that are missing after a crash or after history was compacted. They expire normally
    /// if no heartbeat arrives.
    private func restoreMissingHeartbeats() async throws(APIError) {
        for namespace in changes.registry.namespaces() where namespace.kind == .registrations {
            let entries = changes.registry.instances(namespace: namespace).filter { $0.storedValue == nil }
            for record in localServices(among: entries) {
                for check in record.checks where check.awaitsHeartbeats {
                    let heartbeat = CheckHeartbeat(node: record.node, check: check.id, service: record.storeID)
                    let key = CheckHeartbeat.key(node: record.node, check: check.id)
                    guard changes.registry.entry(namespace: namespace.with(.consul), key: key) == nil else { continue }
                    try await changes.apply([heartbeat.intent(for: check, in: namespace)])
                }
            }
        }
    }
}

extension Check {
    fileprivate mutating func expireTTL() {
        status = .critical
        output = Self.truncated(output: CheckExpiry.output(after: output))
    }
}
