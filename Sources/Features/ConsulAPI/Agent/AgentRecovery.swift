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
    let adoptions: AgentAdoptions
    private let startedAt: Moment

    init(changes: ConsulChanges, inventory: AgentInventory, membership: NodeMembership) {
        self.changes = changes
        self.inventory = inventory
        self.membership = membership
        adoptions = AgentAdoptions(changes: changes, membership: membership)
        startedAt = changes.clock.now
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
        case .alive where now - startedAt.monotonic > Self.renameMilliseconds: inventory.forgetFormerNode()
        default: break
        }
        var failure: APIError?
        // A service's health depends on its node's checks, so nodes come first.
        for (key, entry) in due.filter(\.key.isNode) + due.filter({ !$0.key.isNode }) {
            // An urgent step may have started on an event loop.
            await Task.yield()
            do throws(APIError) {
                try await recover(key, entry, isRenamed: former[key] != nil)
                inventory.forget(key)
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
    }

    /// Gives this agent's new address to the services that have none of their own.
    func moveServices() async throws(APIError) {
        guard membership.view.isSettled, !changes.registry.completeness.has(.loading) else { return }
        let delay: Int64 = changes.registry.isReplicating ? Self.delayMilliseconds : 0
        var failure: APIError?
        for (key, since) in inventory.misplacedSince() where since + delay <= changes.clock.monotonicMilliseconds() {
            guard let entry = key.entry(in: changes.registry) else { continue }
            do throws(APIError) { try await changes.move(service: entry, to: changes.agent.address) } catch {
                failure = error
            }
        }
        if let failure { throw failure }
    }

    private func recover(_ key: RecordKey, _ last: Entry, isRenamed: Bool) async throws(APIError) {
        let current = key.entry(in: changes.registry)
        guard current == nil ? wasRemovedForAbsence(last) && !isOutdated(last) : isRenamed else { return }
        if isRenamed {
            let source = EntryKey(last.namespace, last.key)
            // The former name went on running after the data directory was copied.
            if current == nil, changes.registry.isSuperseded(last.version, at: source) { return }
            try await adoptions.review(source)
            // A peer's amendment has brought the record back. A client may have deregistered its copy meanwhile.
            guard membership.adoptions.row(.copy, at: source) == nil else {
                try await changes.applyWithRetry { removal(of: key) }
                return
            }
        }
        if key.isNode {
            try await recoverNode(key, current ?? last, isRenamed: isRenamed)
        } else {
            try await recoverService(key, current ?? last, isRenamed: isRenamed)
        }
    }

    /// Returns whether the peers removed a later write than the data directory had, because it is an old copy.
    ///
    /// A later version from after startup only means that a client has repeated its registration, which the inventory
    /// does not see.
    private func isOutdated(_ entry: Entry) -> Bool {
        guard let removal = changes.registry.operation(namespace: entry.namespace, key: entry.key) else { return false }
        let writtenAt: Int64 = removal.version.milliseconds
        return entry.version.milliseconds < writtenAt && writtenAt < startedAt.unix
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

    private func recoverService(_ key: RecordKey, _ entry: Entry, isRenamed: Bool) async throws(APIError) {
        guard let saved = ServiceRecord(consul: entry) else { return }
        let (namespace, registry) = (entry.namespace, changes.registry)
        var record = saved
        (record.node, record.nodeAddress, record.isOfAgent) = (changes.agent.node, changes.agent.address, true)
        if isRenamed {
            // This machine's own definition files decide about what comes from files.
            record.isAdopted = registry.isReplicating && !record.isFromFile
            try await moveDrain(from: saved.storeID, to: record.storeID, in: namespace)
        }
        let receipt: Receipt? = try await changes.applyWithRetry {
            var intents = isRenamed ? removal(of: key) : []
            // A client may have registered the service again already.
            if registry.entry(namespace: namespace, id: record.storeID) == nil {
                intents += changes.registrationIntents(
                    record, over: nil, nil, heartbeats: record.checks.map(\.id), rewriting: entry, in: namespace)
            }
            return intents
        }
        if isRenamed, receipt?.changes.contains(where: { $0.current?.instance != nil }) == true {
            membership.adoptions.record(.copy, of: entry)
        }
    }

    private func recoverNode(_ key: RecordKey, _ entry: Entry, isRenamed: Bool) async throws(APIError) {
        guard var saved = NodeRecord(entry) else { return }
        for index in saved.checks.indices where isRenamed {
            saved.checks[index].isAdopted = changes.registry.isReplicating && !saved.checks[index].isFromFile
        }
        let (agent, namespace) = (changes.agent, key.namespace)
        let present = changes.node(agent.node, in: namespace)?.checks.byID ?? [:]
        let started = saved.checks.filter { present[$0.id] == nil }.map(\.id)
        try await changes.change(node: agent.node, in: namespace, cause: .request, heartbeats: started) { current in
            var node = current ?? saved
            (node.name, node.address, node.isOfAgent) = (agent.node, current?.address ?? agent.address, true)
            node.checks = (saved.checks + (current?.checks ?? [])).withoutDuplicates
            return node
        }
        guard isRenamed else { return }
        if !started.isEmpty { membership.adoptions.record(.copy, of: entry) }
        try await changes.applyWithRetry { removal(of: key) }
    }

    /// Returns the intents that remove a record of the former name.
    private func removal(of key: RecordKey) -> [Intent] {
        guard let entry = key.entry(in: changes.registry) else { return [] }
        // In a cluster the name may belong to another node. That node undoes an expiry, and needs its heartbeats.
        guard !changes.registry.isReplicating else { return [.expire(entry)] }
        let checks: [Check]? = key.isNode ? NodeRecord(entry)?.checks : ServiceRecord(consul: entry)?.checks
        return [.delete(namespace: entry.namespace, key: entry.key)]
            + changes.heartbeatIntents(
                [], node: inventory.formerNode ?? "", service: entry.instance?.id ?? "", from: checks ?? [], to: [],
                in: key.namespace)
    }

    /// A drain refers to the instance ID, which contains the node's name. In a cluster the old one stays, like that of
    /// any instance that may return.
    private func moveDrain(from oldID: String, to newID: String, in tenant: Namespace) async throws(APIError) {
        let namespace = tenant.with(.health)
        let (oldKey, newKey) = (DrainRecord.Target.instance(id: oldID).key, DrainRecord.Target.instance(id: newID).key)
        guard let value = changes.registry.entry(namespace: namespace, key: oldKey)?.storedValue else { return }
        var intents: [Intent] = [.put(namespace: namespace, key: newKey, value: .bytes(value), lease: .permanent)]
        if !changes.registry.isReplicating { intents.append(.delete(namespace: namespace, key: oldKey)) }
        try await changes.apply(intents)
    }
}
