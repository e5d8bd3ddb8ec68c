import APISupport
import Basics
import HTTPServer
import HealthChecks
import RegistryStore
import Synchronization

/// Ends the sessions whose checks or nodes have failed, and releases the locks of sessions that have ended.
///
/// Every node does this for all sessions, because any other node may have failed. The writes are conditional, so doing
/// them twice is harmless.
final class SessionMonitor: Sendable {
    private struct State {
        var table = SessionTable()
        /// The revision up to which `table` has seen the changes; nil if it must be loaded.
        var position: Int64?
        /// Whether the last attempt failed. Requests then leave the work to `run`, rather than wait for a timeout.
        var isFailing = false
        var isWorking = false
        var invalidated = 0
    }

    /// How long a new session is exempt from its node's failure. That node may have had no reason to announce itself
    /// before, and does so within a second of seeing the session.
    static let graceMilliseconds: Int64 = 3_000
    private static let changesPerRead = 256
    /// Changes are batched for this long, because each pass takes the store's lock.
    private static let batchInterval: Duration = .milliseconds(25)
    /// How often to retry failed writes and to look for failed nodes.
    private static let pollInterval: Duration = .milliseconds(500)

    private let keys: KeyValues
    private let agent: ConsulAgent
    private let membership: NodeMembership
    private let state = Mutex(State())
    private let writing = AsyncSemaphore(1)

    init(keys: KeyValues, agent: ConsulAgent, membership: NodeMembership) {
        self.keys = keys
        self.agent = agent
        self.membership = membership
    }

    /// The number of sessions, and how many this node has ended because of a check or a node.
    var counts: (sessions: Int, invalidated: Int) { state.withLock { ($0.table.sessions.count, $0.invalidated) } }

    /// Does the pending work, so that a request sees the effects of the writes that came before it.
    func settle() async {
        // A cancelled read must not interrupt the writes, or let them overlap with those of another task.
        guard follow(), !state.withLock({ $0.isFailing }) else { return }
        await Task { await ScopedAccess.lifted { _ = await step(unlessFailing: true) } }.value
    }

    /// Runs until the task is cancelled.
    ///
    /// - Parameter report: Called with the error each time writes start to fail.
    func run(report: @Sendable (APIError) -> Void) async {
        var wasFailing = false
        while !Task.isCancelled {
            let revision = keys.registry.revision
            checkAgents()
            let failure = await step(unlessFailing: false)
            if let failure, !wasFailing, !Task.isCancelled { report(failure) }
            wasFailing = failure != nil
            let watchesOthers = state.withLock { $0.table.watchedAgents.keys.contains { $0 != agent.node } }
            if wasFailing {
                try? await Task.sleep(for: Self.pollInterval)
            } else {
                await waitForChange(after: revision, isPolling: watchesOthers || !keys.writer.hasContent)
                try? await Task.sleep(for: Self.batchInterval)
            }
        }
    }

    private func waitForChange(after revision: Int64, isPolling: Bool) async {
        await withTaskGroup(of: Void.self) { [registry = keys.registry] group in
            group.addTask {
                // If the store has too many waiters, poll instead.
                if (try? await registry.waitForChange(after: revision)) == nil {
                    try? await Task.sleep(for: Self.pollInterval)
                }
            }
            if isPolling { group.addTask { try? await Task.sleep(for: Self.pollInterval) } }
            await group.next()
            group.cancelAll()
        }
    }

    // MARK: Finding work

    /// Whether `settle` has nothing to do. False if finding that out would mean waiting for a lock.
    var isKnownToBeSettled: Bool {
        guard let revision = keys.registry.revision(mayWait: false) else { return false }
        return state.withLockIfAvailable { $0.position == revision && !$0.table.hasWork && !$0.isWorking } ?? false
    }

    /// Reads the store's new changes. Returns whether any work is pending or in progress.
    @discardableResult
    private func follow() -> Bool {
        guard keys.writer.hasContent else { return false }
        let now = keys.clock.monotonicMilliseconds()
        return state.withLock { state in
            while let position = state.position {
                let feed = try? keys.registry.changesAndRevision(after: position, limit: Self.changesPerRead)
                if feed?.through == position, feed?.batches.isEmpty == true { break }
                guard let feed, !feed.batches.contains(where: \.restarts) else {
                    state.position = nil
                    break
                }
                for batch in feed.batches {
                    state.table.record(batch, now: now, isOrdered: keys.supportsConditionalWrites)
                }
                state.position = feed.through
                if feed.batches.isEmpty || feed.through == position { break }
            }
            if state.position == nil {
                let snapshot = keys.registry.snapshot()
                state.table.load(snapshot, now: now)
                state.position = snapshot.revision
            }
            return state.table.hasWork || state.isWorking
        }
    }

    /// Announces this node if sessions depend on it, and invalidates the sessions of nodes that are gone.
    func checkAgents() {
        follow()
        let nodes = state.withLock { Array($0.table.watchedAgents.keys) }
        // A session has its node's name as the client wrote it.
        let local = agent.node.lowercased()
        membership.setNeedsPresence(
            nodes.contains { $0.lowercased() == local }, for: "consul sessions", isOptional: true)
        let seenBy = keys.clock.monotonicMilliseconds() - Self.graceMilliseconds
        for node in nodes where node.lowercased() != local {
            guard membership.state(of: agent.members.server(named: node)?.name ?? node).isGone else { continue }
            state.withLock { $0.table.invalidate(watchingAgent: node, seenBy: seenBy) }
        }
    }

    // MARK: Writing

    /// Does the pending work. Returns the last error; what failed remains pending.
    func step(unlessFailing: Bool) async -> APIError? {
        guard follow() else {
            state.withLock { $0.isFailing = false }
            return nil
        }
        return await writing.take {
            guard !unlessFailing || !state.withLock({ $0.isFailing }) else { return nil }
            state.withLock { $0.isWorking = true }
            let failures = [await updateSessions(), await releaseLocks()]
            let failure = failures.compactMap(\.self).last
            state.withLock { ($0.isWorking, $0.isFailing) = (false, failure != nil) }
            return failure
        }
    }

    private func updateSessions() async -> APIError? {
        follow()
        let (invalid, shortLeases) = state.withLock { ($0.table.invalid, $0.table.shortLeases) }
        do throws(APIError) {
            for (tenant, names) in Dictionary(grouping: invalid, by: \.tenant) {
                let count = try await keys.endSessions(names.map(\.text), in: tenant)
                state.withLock { $0.invalidated += count }
            }
            for name in shortLeases.subtracting(invalid) {
                try await keys.transact(name.tenant) { transaction in
                    guard let session = transaction.session(name.text), session.hasShortLease else { return }
                    transaction.add(session.intent(in: name.tenant, if: []))
                }
            }
            return nil
        } catch {
            return error
        }
    }

    private func releaseLocks() async -> APIError? {
        follow()
        let orphaned = state.withLock { state in
            defer { state.table.orphanedLocks = [:] }
            return state.table.orphanedLocks
        }
        var failure: APIError?
        for (tenant, locks) in orphaned {
            do throws(APIError) {
                try await keys.releaseOrphanedLocks(locks, in: tenant)
            } catch {
                failure = error
                state.withLock { $0.table.orphanedLocks[tenant, default: [:]].merge(locks) { new, _ in new } }
            }
        }
        return failure
    }
}
