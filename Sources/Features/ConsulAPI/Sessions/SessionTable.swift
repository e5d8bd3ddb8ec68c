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

    private struct Lock {
        let key: [UInt8]
        let holder: Name

        /// Returns nil unless the entry is the attributes of a locked key.
        init?(_ entry: Entry) {
            guard let name = KeyValues.name(ofAttributes: entry.key), let id = KeyAttributes(entry).session else {
                return nil
            }
            key = Array(name)
            holder = Name(tenant: entry.namespace.with(.registrations), text: id)
        }
    }

    private(set) var sessions: [Name: Tracked] = [:]
    /// The session IDs of each node.
    private var byNode: [Name: Set<String>] = [:]
    /// The session IDs that depend on each stored check, by node and lowercase check ID.
    private var byCheck: [Name: [String: Set<String>]] = [:]
    /// The KV keys that each session ID holds.
    private var locks: [Name: Set<[UInt8]>] = [:]
    /// The sessions that must be deleted.
    private(set) var invalid: Set<Name> = []
    /// The sessions whose lease must be extended; see `Session.hasShortLease`.
    private(set) var shortLeases: Set<Name> = []
    /// The locked KV keys whose session no longer exists, by tenant. The terms apply to a lock that an earlier version
    /// stored without any.
    var orphanedLocks: [Namespace: [[UInt8]: Session.LockTerms]] = [:]
    /// The number of sessions that watch an agent, by the name of its node.
    private(set) var watchedAgents: [String: Int] = [:]

    var hasWork: Bool { !invalid.isEmpty || !shortLeases.isEmpty || !orphanedLocks.isEmpty }

    /// Starts over from the store's content, when the changes that led to it are unknown.
    mutating func load(_ snapshot: RegistrySnapshot, now: Int64) {
        let known = invalid
        (sessions, byNode, invalid, shortLeases, watchedAgents) = ([:], [:], [], [], [:])
        (byCheck, locks) = ([:], [:])
        for namespace in snapshot.namespaces where namespace.kind == .consul {
            let tenant = namespace.with(.registrations)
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
            for entry in snapshot.entries(in: namespace, range: KeyRange(prefix: KeyValues.attributesKey(of: []))) {
                guard let lock = Lock(entry) else { continue }
                locks[lock.holder, default: []].insert(lock.key)
                releaseIfOrphaned(lock)
            }
        }
    }

    /// - Parameter isOrdered: Whether a session always arrives before its locks. False in a gossip cluster.
    mutating func record(_ batch: ChangeBatch, now: Int64, isOrdered: Bool) {
        var acquired: [Lock] = []
        // A check can move between two entries of a node in one batch, so the whole batch is compared.
        var failed: [Name: Set<String>] = [:]
        var present: [Name: Set<String>] = [:]
        for change in batch.changes where !change.isRenewal {
            guard let entry = change.current ?? change.previous else { continue }
            if Session.isSession(entry) {
                recordSession(change, now: now)
            } else if entry.namespace.kind == .consul, KeyValues.name(ofAttributes: entry.key) != nil {
                if let lock = recordLock(change), isOrdered { acquired.append(lock) }
            } else if !byNode.isEmpty {
                if let previous = change.previous, let node = watchedNode(of: previous) {
                    // An agent's node exists without its entry, which a restore may prune.
                    if change.current == nil, NodeRecord(previous)?.isOfAgent == false { invalidate(onNode: node) }
                    failed[node, default: []].formUnion(watchedChecks(in: previous, node).map { $0.id.lowercased() })
                }
                guard let current = change.current, let node = watchedNode(of: current) else { continue }
                for check in watchedChecks(in: current, node) {
                    failed[node, default: []].insert(check.id.lowercased())
                    if check.status != .critical { present[node, default: []].insert(check.id.lowercased()) }
                }
            }
        }
        for (node, ids) in failed {
            for check in ids.subtracting(present[node] ?? []) {
                for id in byCheck[node]?[check] ?? [] { invalid.insert(Name(tenant: node.tenant, text: id)) }
            }
        }
        for lock in acquired { releaseIfOrphaned(lock) }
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

    /// Returns the checks in an entry, but does not parse it if no session depends on a check of its node.
    private func watchedChecks(in entry: Entry, _ node: Name) -> [Check] {
        byCheck[node] == nil ? [] : SessionChecks.checks(in: entry)
    }

    /// Invalidates the sessions of a node that has been deregistered.
    private mutating func invalidate(onNode node: Name) {
        for id in byNode[node] ?? [] {
            let name = Name(tenant: node.tenant, text: id)
            if sessions[name]?.session.watchesAgent == false { invalid.insert(name) }
        }
    }

    /// Records a change of a key's attributes, and returns its lock if it has one now.
    private mutating func recordLock(_ change: Change) -> Lock? {
        if let previous = change.previous.flatMap({ Lock($0) }) {
            locks[previous.holder]?.remove(previous.key)
            if locks[previous.holder]?.isEmpty == true { locks[previous.holder] = nil }
        }
        guard let current = change.current.flatMap({ Lock($0) }) else { return nil }
        locks[current.holder, default: []].insert(current.key)
        return current
    }

    private mutating func releaseIfOrphaned(_ lock: Lock) {
        guard sessions[lock.holder] == nil, orphanedLocks[lock.holder.tenant]?[lock.key] == nil else { return }
        orphanedLocks[lock.holder.tenant, default: [:]][lock.key] = Session.LockTerms()
    }

    private mutating func recordSession(_ change: Change, now: Int64) {
        let tenant = change.namespace.with(.registrations)
        if let previous = change.previous.flatMap({ Session($0) }) {
            let name = Name(tenant: tenant, text: previous.id)
            remove(previous, name)
            if change.current == nil {
                for key in locks[name] ?? [] { orphanedLocks[tenant, default: [:]][key] = previous.terms }
            }
        }
        if let current = change.current.flatMap({ Session($0) }) {
            insert(current, Name(tenant: tenant, text: current.id), now: now)
        }
    }

    private mutating func insert(_ session: Session, _ name: Name, now: Int64) {
        sessions[name] = Tracked(session: session, seenAt: now)
        let node = Name(tenant: name.tenant, text: session.node.lowercased())
        byNode[node, default: []].insert(session.id)
        for check in session.storedCheckIDs { byCheck[node, default: [:]][check, default: []].insert(session.id) }
        if session.hasShortLease { shortLeases.insert(name) }
        if session.watchesAgent { watchedAgents[session.node, default: 0] += 1 }
    }

    private mutating func remove(_ session: Session, _ name: Name) {
        guard sessions.removeValue(forKey: name) != nil else { return }
        let node = Name(tenant: name.tenant, text: session.node.lowercased())
        byNode[node]?.remove(session.id)
        if byNode[node]?.isEmpty == true { byNode[node] = nil }
        for check in session.storedCheckIDs {
            byCheck[node]?[check]?.remove(session.id)
            if byCheck[node]?[check]?.isEmpty == true { byCheck[node]?[check] = nil }
        }
        if byCheck[node]?.isEmpty == true { byCheck[node] = nil }
        invalid.remove(name)
        shortLeases.remove(name)
        guard session.watchesAgent, let count = watchedAgents[session.node] else { return }
        watchedAgents[session.node] = count > 1 ? count - 1 : nil
    }
}
