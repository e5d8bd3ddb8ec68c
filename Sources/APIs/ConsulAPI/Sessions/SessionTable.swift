import RegistryStore

/// The sessions of all tenants, and the work that changes of the store cause for them. It does no I/O.
///
/// It sees every change, so a check that is critical for only one revision still invalidates its sessions.
struct SessionTable {
    /// A session ID, or a lowercase node name, of one tenant.
    struct Name: Hashable {
        let tenant: Namespace
        let text: String
    }

    struct Tracked {
        let session: Session
        /// The monotonic time at which this node first saw the session.
        let seenAt: Int64
    }

    /// The most ended sessions to remember. The locks of further ones are released by the terms stored with each lock.
    private static let maxEnded = 65_536

    private(set) var sessions: [Name: Tracked] = [:]
    /// The session IDs of each node.
    private var byNode: [Name: Set<String>] = [:]
    /// The sessions that must be deleted.
    private(set) var invalid: Set<Name> = []
    /// The sessions whose lease must be extended; see `Session.hasShortLease`.
    private(set) var shortLeases: Set<Name> = []
    /// The tenants that may have locks without a session, with the terms of the sessions that are known to have ended.
    var ended: [Namespace: [String: Session.LockTerms]] = [:]
    /// The number of sessions that watch an agent, by the name of its node.
    private(set) var watchedAgents: [String: Int] = [:]

    var hasWork: Bool { !invalid.isEmpty || !shortLeases.isEmpty || !ended.isEmpty }

    /// Starts over from the store's content, when the changes that led to it are unknown.
    mutating func load(_ snapshot: RegistrySnapshot, now: Int64) {
        let known = invalid
        (sessions, byNode, invalid, shortLeases, watchedAgents) = ([:], [:], [], [], [:])
        for namespace in snapshot.namespaces where namespace.kind == .consul {
            let tenant = namespace.with(.registrations)
            ended[tenant] = ended[tenant] ?? [:]
            let all = snapshot.entries(in: namespace, range: Session.keys).compactMap { Session($0) }
            let nodes = Set(all.filter { !$0.storedCheckIDs.isEmpty }.map { $0.node.lowercased() })
            let healthy = SessionChecks.healthyChecks(of: nodes, in: snapshot, tenant)
            for session in all {
                let name = Name(tenant: tenant, text: session.id)
                insert(session, name, now: now)
                if known.contains(name)
                    || !session.storedCheckIDs.isSubset(of: healthy[session.node.lowercased()] ?? [])
                {
                    invalid.insert(name)
                }
            }
        }
    }

    mutating func record(_ batch: ChangeBatch, now: Int64) {
        // A check can move between two entries of a node in one batch, so the whole batch is compared.
        var failed: [Name: Set<String>] = [:]
        var present: [Name: Set<String>] = [:]
        for change in batch.changes where !change.isRenewal {
            guard let entry = change.current ?? change.previous else { continue }
            if Session.isSession(entry) {
                recordSession(change, now: now)
            } else if !byNode.isEmpty {
                if let previous = change.previous, let node = watchedNode(of: previous) {
                    // An agent's node exists without its entry, which a restore may prune.
                    if change.current == nil, NodeRecord(previous)?.isOfAgent == false {
                        invalidate(on: node) { !$0.watchesAgent }
                    }
                    failed[node, default: []].formUnion(SessionChecks.checks(in: previous).map { $0.id.lowercased() })
                }
                guard let current = change.current, let node = watchedNode(of: current) else { continue }
                for check in SessionChecks.checks(in: current) {
                    failed[node, default: []].insert(check.id.lowercased())
                    if check.status != .critical { present[node, default: []].insert(check.id.lowercased()) }
                }
            }
        }
        for (node, ids) in failed {
            let lost = ids.subtracting(present[node] ?? [])
            if !lost.isEmpty { invalidate(on: node) { !$0.storedCheckIDs.isDisjoint(with: lost) } }
        }
    }

    /// Invalidates the sessions that watch the agent of a node, and that were first seen no later than `time`.
    mutating func invalidate(watchingAgent node: String, seenBy time: Int64) {
        for (name, tracked) in sessions where tracked.session.watchesAgent && tracked.session.node == node {
            if tracked.seenAt <= time { invalid.insert(name) }
        }
    }

    private func watchedNode(of entry: Entry) -> Name? {
        guard let node = SessionChecks.node(of: entry) else { return nil }
        let name = Name(tenant: entry.namespace.with(.registrations), text: node)
        return byNode[name] == nil ? nil : name
    }

    private mutating func invalidate(on node: Name, where isAffected: (Session) -> Bool) {
        for id in byNode[node] ?? [] {
            let name = Name(tenant: node.tenant, text: id)
            if let session = sessions[name]?.session, isAffected(session) { invalid.insert(name) }
        }
    }

    private mutating func recordSession(_ change: Change, now: Int64) {
        let tenant = change.namespace.with(.registrations)
        if let previous = change.previous.flatMap({ Session($0) }) {
            remove(previous, Name(tenant: tenant, text: previous.id))
            if change.current == nil, ended[tenant]?.count ?? 0 < Self.maxEnded {
                ended[tenant, default: [:]][previous.id] = previous.terms
            }
        }
        if let current = change.current.flatMap({ Session($0) }) {
            insert(current, Name(tenant: tenant, text: current.id), now: now)
        }
    }

    private mutating func insert(_ session: Session, _ name: Name, now: Int64) {
        sessions[name] = Tracked(session: session, seenAt: now)
        byNode[Name(tenant: name.tenant, text: session.node.lowercased()), default: []].insert(session.id)
        if session.hasShortLease { shortLeases.insert(name) }
        if session.watchesAgent { watchedAgents[session.node, default: 0] += 1 }
    }

    private mutating func remove(_ session: Session, _ name: Name) {
        guard sessions.removeValue(forKey: name) != nil else { return }
        let node = Name(tenant: name.tenant, text: session.node.lowercased())
        byNode[node]?.remove(session.id)
        if byNode[node]?.isEmpty == true { byNode[node] = nil }
        invalid.remove(name)
        shortLeases.remove(name)
        guard session.watchesAgent, let count = watchedAgents[session.node] else { return }
        watchedAgents[session.node] = count > 1 ? count - 1 : nil
    }
}
