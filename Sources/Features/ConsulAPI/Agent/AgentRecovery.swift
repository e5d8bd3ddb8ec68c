import HTTPServer
import HealthChecks
import RegistryStore

/// Registers again what other nodes removed while this agent was away, and adopts the records of its former name.
struct AgentRecovery: Sendable {
    /// How long to wait after a removal arrives, in milliseconds. A client's later deregistration can be further on in
    /// the same sync.
    static let delayMilliseconds: Int64 = 1_000
    /// How long the former name can appear alive after a restart, in milliseconds. If it stays alive, it is another
    /// node, and this one runs on a copy of its data directory.
    static let renameMilliseconds: Int64 = 300_000

    private let changes: ConsulChanges
    private let inventory: AgentInventory
    private let membership: NodeMembership
    /// Monotonic milliseconds.
    private let startedAt: Int64

    init(changes: ConsulChanges, inventory: AgentInventory, membership: NodeMembership) {
        self.changes = changes
        self.inventory = inventory
        self.membership = membership
        startedAt = changes.clock.monotonicMilliseconds()
    }

    /// Restores and adopts the records that are due. One that fails is tried again by the next call.
    ///
    /// - Parameter isUrgent: Whether to skip the delay, because a client is about to use the agent's services.
    func step(isUrgent: Bool = false) async throws(APIError) {
        let (removals, former) = (inventory.removals, inventory.formerRecords)
        guard !removals.isEmpty || !former.isEmpty else { return }
        let view = membership.view
        var due: [(key: RecordKey, entry: Entry)] = []
        let now = changes.clock.monotonicMilliseconds()
        let latest = now - Self.delayMilliseconds
        for (key, removal) in removals where isUrgent || view.isSettled && removal.noticedAt <= latest {
            due.append((key, removal.entry))
        }
        switch inventory.formerNode.map(view.state) {
        case .formerSelf: due += former.map { ($0.key, $0.value) }
        case .alive where now - startedAt > Self.renameMilliseconds: inventory.forgetFormerNode()
        default: break
        }
        var failure: APIError?
        // A service's health depends on its node's checks, so nodes come first.
        for (key, entry) in due.filter(\.key.isNode) + due.filter({ !$0.key.isNode }) {
            do throws(APIError) {
                try await recover(key, entry, isRenamed: former[key] != nil)
                inventory.forget(key)
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
    }

    private func recover(_ key: RecordKey, _ last: Entry, isRenamed: Bool) async throws(APIError) {
        let current = key.entry(in: changes.registry)
        guard current == nil ? wasRemovedForAbsence(last) : isRenamed else { return }
        if key.isNode {
            try await recoverNode(current ?? last, in: key.namespace, isRenamed: isRenamed)
        } else {
            try await recoverService(current ?? last, isRenamed: isRenamed)
        }
    }

    /// Returns false if a client deregistered the record, or its `DeregisterCriticalServiceAfter` has passed.
    private func wasRemovedForAbsence(_ entry: Entry) -> Bool {
        guard let record = ServiceRecord(consul: entry) else { return changes.registry.wasExpiredByPeer(entry) }
        let selectors = [.id(record.storeID, origin: ServiceRecord.origin), ConsulChanges.selector(node: record.node)]
        guard changes.registry.wasExpiredByPeer(entry, unlessDeletedBy: selectors) else { return false }
        let now = changes.clock.unixMilliseconds()
        return !record.checks.contains { check in
            guard check.status == .critical, let limit = check.deregisterAfter else { return false }
            return record.health?.results.first { $0.id == check.id }?.since ?? 0 <= now - limit
        }
    }

    private func recoverService(_ entry: Entry, isRenamed: Bool) async throws(APIError) {
        guard let saved = ServiceRecord(consul: entry) else { return }
        let (namespace, registry) = (entry.namespace, changes.registry)
        var record = saved
        (record.node, record.nodeAddress, record.isOfAgent) = (changes.agent.node, changes.agent.address, true)
        if isRenamed { try await moveDrain(from: saved.storeID, to: record.storeID, in: namespace) }
        try await changes.applyWithRetry {
            var intents = isRenamed ? removal(of: entry, node: saved.node, checks: saved.checks, in: namespace) : []
            // A client may have registered the service again already.
            if registry.entry(namespace: namespace, id: record.storeID) == nil {
                intents += changes.registrationIntents(
                    record, over: nil, nil, heartbeats: record.checks.map(\.id), in: namespace)
            }
            return intents
        }
    }

    private func recoverNode(_ entry: Entry, in namespace: Namespace, isRenamed: Bool) async throws(APIError) {
        guard let saved = NodeRecord(entry) else { return }
        let agent = changes.agent
        let present = changes.node(agent.node, in: namespace)?.checks.byID ?? [:]
        let started = saved.checks.filter { present[$0.id] == nil }.map(\.id)
        try await changes.change(node: agent.node, in: namespace, cause: .request, heartbeats: started) { current in
            var node = current ?? saved
            (node.name, node.address, node.isOfAgent) = (agent.node, current?.address ?? agent.address, true)
            node.checks = (saved.checks + (current?.checks ?? [])).withoutDuplicates
            return node
        }
        guard isRenamed else { return }
        try await changes.applyWithRetry { removal(of: entry, node: saved.name, checks: saved.checks, in: namespace) }
    }

    /// Returns the intents that delete a record of the former name, and its heartbeat entries.
    private func removal(of entry: Entry, node: String, checks: [Check], in namespace: Namespace) -> [Intent] {
        [.delete(namespace: entry.namespace, key: entry.key)]
            + changes.heartbeatIntents(
                [], node: node, service: entry.instance?.id ?? "", from: checks, to: [], in: namespace)
    }

    /// A drain refers to the instance ID, which contains the node's name.
    private func moveDrain(from oldID: String, to newID: String, in tenant: Namespace) async throws(APIError) {
        let namespace = tenant.with(.health)
        let (oldKey, newKey) = (DrainRecord.Target.instance(id: oldID).key, DrainRecord.Target.instance(id: newID).key)
        guard let value = changes.registry.entry(namespace: namespace, key: oldKey)?.storedValue else { return }
        try await changes.apply([
            .put(namespace: namespace, key: newKey, value: .bytes(value), lease: .permanent),
            .delete(namespace: namespace, key: oldKey),
        ])
    }
}
