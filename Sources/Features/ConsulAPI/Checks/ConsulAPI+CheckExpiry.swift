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
        /// The checks that the last full scan found without a heartbeat entry, while they still lack one.
        var missing: [MissingHeartbeat] = []
    }

    private func followChecks(report: @Sendable (APIError) -> Void) async {
        var backlog = ExpiryBacklog()
        var isFailing = false
        // The first scan must see what an external store has.
        while !changes.writer.hasContent, (try? await Task.sleep(for: .milliseconds(20))) != nil {}
        while !Task.isCancelled {
            let (position, failure) = await expireChecks(&backlog)
            if let failure {
                if !isFailing { report(failure) }
                try? await Task.sleep(for: Self.retryDelay)
            } else {
                await waitForChange(after: position, until: backlog.dueAt)
                try? await Task.sleep(for: Self.batchInterval)
            }
            isFailing = failure != nil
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
        if backlog.needsFullScan || ended.needsFullScan {
            (backlog.missing, backlog.needsFullScan) = (changes.missingHeartbeats(), false)
        }
        do throws(APIError) { try await changes.restore(backlog.missing) } catch { failure = error }
        backlog.missing.removeAll { changes.check(awaiting: $0) == nil }
        let expired: [MissingHeartbeat] = backlog.pending.compactMap(MissingHeartbeat.init) + backlog.missing
        checks.running.setUnstoredExpiries(expired.flatMap(affectedChecks))
        return (ended.position, failure)
    }

    /// Returns the instances that an expired heartbeat entry makes critical, each with the ID of the check.
    private func affectedChecks(of missing: MissingHeartbeat) -> [(instance: Entry, check: String)] {
        let (registry, heartbeat, namespace) = (changes.registry, missing.heartbeat, missing.namespace)
        guard !missing.isBack(in: registry) else { return [] }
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
        guard let missing = MissingHeartbeat(ended: entry) else { return }
        if let renewal = renewal(of: missing) { return try await changes.apply([renewal]) }
        let heartbeat: CheckHeartbeat = missing.heartbeat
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
}

extension Check {
    fileprivate mutating func expireTTL() {
        status = .critical
        output = Self.truncated(output: CheckExpiry.output(after: output))
    }
}
