package import HTTPServer
import RegistryStore

/// Marks expired TTL checks critical and releases the keys of expired sessions. This runs on every node, because the
/// node that created them may have failed.
extension ConsulAPI {
    /// The delay before retrying a failed write.
    private static let pause: Duration = .seconds(1)
    /// Changes are batched for this long, because each pass is a wake-up that takes the store's lock.
    private static let gathering: Duration = .milliseconds(5)

    /// Follows the store until the task is cancelled. This also wakes blocking queries.
    ///
    /// - Parameter report: Called with the error each time writes start to fail.
    package func follow(report: @Sendable (APIError) -> Void) async {
        var open: [Entry] = []
        var hasMissedSome = true
        while !Task.isCancelled {
            index.follow()
            let news = index.takeEnded()
            let wasOpen = !open.isEmpty
            var failure: APIError?
            (open, failure) = await end(open + news.entries)
            hasMissedSome = hasMissedSome || news.hasMissedSome
            if hasMissedSome {
                do throws(APIError) {
                    try await keys.extendShortSessions()
                    try await restoreMissingHeartbeats()
                    try await keys.releaseOrphanedLocks()
                    hasMissedSome = false
                } catch {
                    failure = error
                }
            }
            if let failure {
                if !wasOpen { report(failure) }
                try? await Task.sleep(for: Self.pause)
            } else {
                await waitForChange(after: news.position)
                try? await Task.sleep(for: Self.gathering)
            }
        }
    }

    private func waitForChange(after position: Int64) async {
        do throws(RegistryError) {
            _ = try await changes.registry.waitForChange(after: position)
        } catch {
            // The store has too many waiters, so poll instead.
            try? await Task.sleep(for: Self.pause)
        }
    }

    /// Handles expired entries. Returns those whose follow-up write failed, and the last error.
    private func end(_ entries: [Entry]) async -> (open: [Entry], failure: APIError?) {
        var open: [Entry] = []
        var failure: APIError?
        for entry in entries {
            do throws(APIError) {
                try await end(entry)
            } catch {
                open.append(entry)
                failure = error
            }
        }
        return (open, failure)
    }

    private func end(_ entry: Entry) async throws(APIError) {
        if let session = Session(entry) {
            return try await keys.releaseLocks(of: session, entry.namespace.with(.registrations))
        }
        guard let beat = CheckHeartbeat(entry) else { return }
        let holder: ConsulChanges.Holder = beat.service.isEmpty ? .node(beat.node) : .service(beat.service)
        do throws(APIError) {
            try await changes.edit(
                check: beat.check, of: holder, in: entry.namespace.with(.registrations)
            ) { check in
                // Do nothing if heartbeats have resumed or the check is already critical.
                let isBack = changes.registry.entry(namespace: entry.namespace, key: entry.key) != nil
                if check.awaitsHeartbeats, !isBack { check.expireTTL() }
            }
        } catch  where error.status == .notFound {
            // The check was deleted along with its heartbeat entry.
        }
    }

    /// Recreates heartbeat entries that are missing after a crash or after history was compacted. They expire normally
    /// if no heartbeat arrives.
    private func restoreMissingHeartbeats() async throws(APIError) {
        for namespace in changes.registry.namespaces() where namespace.kind == .registrations {
            for record in catalog.ownServices(namespace) {
                for check in record.checks where check.awaitsHeartbeats {
                    let beat = CheckHeartbeat(node: record.node, check: check.id, service: record.storeID)
                    let key = CheckHeartbeat.key(node: record.node, check: check.id)
                    guard changes.registry.entry(namespace: namespace.with(.consul), key: key) == nil else { continue }
                    try await changes.apply([beat.intent(for: check, in: namespace)])
                }
            }
        }
    }
}

extension Check {
    fileprivate mutating func expireTTL() {
        status = .critical
        let last = output.isEmpty ? "" : " (last output before timeout follows): \(output)"
        output = Self.kept(output: "TTL expired" + last)
    }
}
