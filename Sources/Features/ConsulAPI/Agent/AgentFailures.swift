import HTTPServer
import HealthChecks
import RegistryStore

/// Acts for other agents that are gone: marks their services as critical, and later removes them. A
/// `RestartRecord` delays both.
///
/// Only an agent's successor writes, and only amendments and expiries, so that the agent can undo both.
struct AgentFailures {
    /// How long the services of a failed agent remain, in milliseconds. This is Consul's `reconnect_timeout`.
    static let reapMilliseconds: Int64 = 72 * 3_600_000
    /// How long the services of an agent that has left remain. It must have shut down by then, because otherwise it
    /// would store their removal in the data directory from which it restores them.
    static let leaveMilliseconds: Int64 = 3_000
    /// How far apart gossip can deliver the news of an agent's return and the agent's own writes.
    static let returnMilliseconds: Int64 = 3_000

    /// What was last done about a node.
    private struct Handled {
        var status: NodeStatus
        var isSuccessor: Bool
        /// When this process first found the node gone, in Unix milliseconds.
        var goneSince: Int64?
        /// When its records must be examined again, in Unix milliseconds.
        var dueAt: Int64?
        /// Whether the agent may be returning, so that its own writes should decide about the marks.
        var mayBeReturning: Bool = false
        /// Whether it had a `RestartRecord`, which a network partition can delay until after its services are marked.
        var isRestarting: Bool = false
    }

    private let changes: ConsulChanges
    private let inventory: AgentInventory
    private let membership: NodeMembership
    private var generation: UInt64?
    private var nodes: [String: Handled] = [:]
    /// The earliest `Handled.dueAt`.
    private var dueAt: Int64?

    init(changes: ConsulChanges, inventory: AgentInventory, membership: NodeMembership) {
        self.changes = changes
        self.inventory = inventory
        self.membership = membership
    }

    /// Handles the nodes whose status or records have changed, and those that are due. A node whose writes fail is
    /// handled again by the next call.
    mutating func step() async throws(APIError) {
        let (now, current) = (changes.clock.unixMilliseconds(), membership.generation)
        var changed = inventory.takeChangedRemote()
        for (name, node) in nodes where node.status.isGone && node.status != .absent && !node.isRestarting {
            if RestartRecord(of: name, in: changes.registry) != nil { changed[name] = inventory.records(ofNode: name) }
        }
        var names = Array(changed.keys)
        if current != generation || dueAt ?? .max <= now {
            names = inventory.remoteNodes
            let existing = Set(names)
            nodes = nodes.filter { existing.contains($0.key) }
            (generation, dueAt) = (current, nil)
        }
        let view = membership.view.ofAPI(managing: .consul)
        var failure: APIError?
        // The order makes a simulation repeatable.
        for name in names.sorted() {
            let status = view.state(of: name)
            // `AgentRecovery` adopts these records.
            if name == inventory.formerNode, status == .formerSelf { continue }
            let old = nodes[name]
            var node = Handled(status: status, isSuccessor: view.isSuccessor(for: name), dueAt: old?.dueAt)
            node.goneSince = status == .alive || status == .unknown ? nil : old?.goneSince ?? now
            var keys = changed[name] ?? []
            let (isNew, isDue) = (old?.status != status, old?.dueAt ?? .max <= now)
            if isNew || isDue || old?.isSuccessor != node.isSuccessor {
                (keys, node.dueAt) = (inventory.records(ofNode: name), nil)
            }
            if changes.registry.isReplicating, isNew || !isDue {
                switch status {
                case .alive: node.mayBeReturning = !view.legacyNodes.contains(name)
                // A record without a mark shows that another node has heard from the agent.
                case .failed, .left: node.mayBeReturning = !isNew && old?.isSuccessor == true
                default: break
                }
            }
            let restart: RestartRecord? = RestartRecord(of: name, in: changes.registry)
            node.isRestarting = restart != nil
            do throws(APIError) {
                for key in keys {
                    let time = try await handle(key, ofNode: name, node, restart, now: now)
                    if let time { node.dueAt = min(time, node.dueAt ?? time) }
                }
                if node.isSuccessor, status != .alive { try await applyNodeChecks(to: changed[name] ?? [], of: name) }
            } catch {
                (failure, node.dueAt) = (error, now)
            }
            nodes[name] = node
            if let time = node.dueAt { dueAt = min(time, dueAt ?? time) }
        }
        // Nodes that only the catalog API knows come and go without a change of membership.
        if nodes.count > 2 * max(inventory.remoteNodeCount, 512) { generation = nil }
        if let failure { throw failure }
    }

    /// Marks, unmarks or removes one record. Returns when it must be examined again.
    private func handle(
        _ key: RecordKey, ofNode name: String, _ node: Handled, _ restart: RestartRecord?, now: Int64
    ) async throws(APIError) -> Int64? {
        guard let entry = key.entry(in: changes.registry), key.isNode || entry.storedValue == nil else { return nil }
        let isOfAgent = key.isNode ? NodeRecord(entry)?.isOfAgent == true : ServiceRecord.isOfAgent(entry)
        let failedSince = ServiceRecord.agentFailedSince(entry.health)
        switch node.status {
        case .unknown:
            // The lookup makes the membership decide whether the node is absent.
            if isOfAgent || failedSince != nil { _ = membership.state(of: name) }
            return nil
        case .alive:
            // An agent clears the mark itself, unless it runs an earlier version.
            guard failedSince != nil, node.isSuccessor else { return nil }
            if node.mayBeReturning { return now + Self.returnMilliseconds }
            try await mark(key, failedSince: nil)
            return nil
        // A node that has never been a member was registered through the catalog API, or imported. One whose build
        // lacks this API is absent too.
        case .absent, .formerSelf: guard isOfAgent || failedSince != nil else { return nil }
        case .failed, .left: break
        }
        guard node.isSuccessor, isOfAgent || !key.isNode else { return nil }
        let restart: RestartRecord? = restart?.covers(entry) == true ? restart : nil
        // The agent's clock may be ahead.
        let holdEnd: Int64 = min(restart?.holdsUntil ?? now, (node.goneSince ?? now) + RestartRecord.holdMilliseconds)
        if now < holdEnd, !key.isNode {
            if failedSince != nil { try await mark(key, failedSince: nil) }
            return holdEnd
        }
        if failedSince == nil, !key.isNode {
            if node.mayBeReturning { return now + Self.returnMilliseconds }
            try await mark(key, failedSince: now)
        }
        // Agents of earlier versions, and those of an external store, cannot restore their services after a restart.
        let canRestore = isOfAgent && !changes.registry.isMirror
        let hasLeft: Bool = node.status == .left && restart == nil
        let retention: Int64 = hasLeft && canRestore ? Self.leaveMilliseconds : Self.reapMilliseconds
        let since = min((key.isNode ? node.goneSince : failedSince) ?? now, now)
        guard since <= now - retention else { return since + retention }
        try await changes.applyWithRetry {
            // A newer entry is examined when its change arrives.
            key.entry(in: changes.registry)?.modRevision == entry.modRevision ? [.expire(entry)] : []
        }
        return nil
    }

    private func mark(_ key: RecordKey, failedSince: Int64?) async throws(APIError) {
        guard case .service(let storeID) = key.holder else { return }
        try await changes.update(service: storeID, in: key.namespace, cause: .health) { record, _ in
            record.agentFailedSince = failedSince
        }
    }

    /// Repairs services whose write crossed a change of their node's checks, on a node that has no agent to do so.
    private func applyNodeChecks(to changed: Set<RecordKey>, of name: String) async throws(APIError) {
        for (namespace, keys) in Dictionary(grouping: changed, by: \.namespace) {
            guard changes.node(name, in: namespace)?.checks.isEmpty == false else { continue }
            for key in keys.contains(where: \.isNode) ? Array(inventory.records(ofNode: name)) : keys {
                guard case .service(let storeID) = key.holder, key.namespace == namespace else { continue }
                try await changes.update(service: storeID, in: namespace, cause: .health)
                await Task.yield()
            }
        }
    }
}
