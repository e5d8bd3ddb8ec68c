package import HTTPServer
import RegistryStore

/// Makes checks critical whose heartbeats have ended, and frees the keys of sessions that have: on every node, since
/// the one that took them may be gone.
extension ConsulDoor {
    /// How long to wait before what could not be written is tried again.
    private static let pause: Duration = .seconds(1)
    /// Changes of this time are looked at together: each look is a wake-up that takes the store's lock.
    private static let gathering: Duration = .milliseconds(5)

    /// Follows the store until the task is cancelled: also wakes the clients that wait for a change.
    ///
    /// - Parameter report: told what could not be written, once for each time it begins to fail.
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
                    try await beginMissingBeats()
                    try await keys.letGoOfPastSessions()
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
            // Too many wait for the store: look again a little later.
            try? await Task.sleep(for: Self.pause)
        }
    }

    /// - Returns: those whose end could not be written, and why the last of them could not.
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
            return try await keys.letGo(of: session, entry.namespace.with(.registrations))
        }
        guard let beat = CheckBeat(entry) else { return }
        let holder: ConsulChanges.Holder = beat.service.isEmpty ? .node(beat.node) : .service(beat.service)
        do throws(APIError) {
            try await changes.edit(
                check: beat.check, of: holder, in: entry.namespace.with(.registrations)
            ) { check in
                // Heartbeats that have begun anew, and a check that somebody has made critical, are left alone.
                let isBack = changes.registry.entry(namespace: entry.namespace, key: entry.key) != nil
                if check.isBeating, !isBack { check.runOut() }
            }
        } catch  where error.status == .notFound {
            // The check went together with its heartbeats.
        }
    }

    /// Begins heartbeats that should be there and are not: after a crash, or when the store has forgotten what happened
    /// to them. They end by themselves when nobody sends any.
    private func beginMissingBeats() async throws(APIError) {
        for namespace in changes.registry.namespaces() where namespace.kind == .registrations {
            for record in catalog.ownServices(namespace) {
                for check in record.checks where check.isBeating {
                    let beat = CheckBeat(node: record.node, check: check.id, service: record.storeID)
                    let key = CheckBeat.key(node: record.node, check: check.id)
                    guard changes.registry.entry(namespace: namespace.with(.consul), key: key) == nil else { continue }
                    try await changes.apply([beat.intent(for: check, in: namespace)])
                }
            }
        }
    }
}

extension Check {
    fileprivate mutating func runOut() {
        status = .critical
        let last = output.isEmpty ? "" : " (last output before timeout follows): \(output)"
        output = Self.kept(output: "TTL expired" + last)
    }
}
