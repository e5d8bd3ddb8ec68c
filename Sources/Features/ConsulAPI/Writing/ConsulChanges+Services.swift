import HTTPServer
import JSON
import RegistryStore

/// Turns service records into intents.
extension ConsulChanges {
    /// Returns the intents that write a whole registration as a client's request.
    ///
    /// - Parameters:
    ///   - entry: The instance that has the service's ID, which may belong to another API.
    ///   - known: That instance's record, if it is a Consul service.
    ///   - heartbeats: The checks whose TTL restarts.
    ///   - original: The entry that regdns rewrites without a new registration. Its priority, a weight of 0 and a
    ///     status override, which Consul's fields cannot hold, are preserved.
    func registrationIntents(
        _ record: ServiceRecord, over entry: Entry?, _ known: ServiceRecord?, heartbeats: [String],
        rewriting original: Entry? = nil, in namespace: Namespace
    ) -> [Intent] {
        var record = record
        let context = prepare(&record, in: namespace)
        var base = record.baseRegistration.withDefault(region: registry.region, over: entry)
        base.ttl = dnsTTL(of: record, context)
        if let stored = original?.registration {
            base.srvPriority = stored.srvPriority
            if stored.srvWeight == 0 { base.srvWeight = 0 }
            base.instance?.statusOverride = stored.instance?.statusOverride
        }
        let registration = record.registration(from: base, replacing: known, context)
        let key = registry.layout.primaryKey(service: record.name, id: record.storeID)
        let lease = Self.lease(from: known?.checks, to: record.checks)
        var intents: [Intent] = []
        // Skip an unchanged registration, so that it wakes no blocking queries.
        if entry?.registration != registration || lease != .keep {
            intents = Intent.put(.registration(registration), at: key, in: namespace, lease: lease, over: entry)
        } else if let intent = entry.flatMap(intent(repeating:)) {
            intents.append(intent)
        }
        return intents
            + heartbeatIntents(
                heartbeats, node: record.node, service: record.storeID, from: known?.checks ?? [], to: record.checks,
                in: namespace)
    }

    /// Modifies the checks or the health of a service, and brings it up to date with its node's checks. Retries on a
    /// conflict.
    ///
    /// - Parameters:
    ///   - heartbeats: The checks whose TTL restarts.
    ///   - updatesTTL: Whether to recompute the DNS TTL. A client's request always does.
    /// - Returns: False if there is no such Consul service. For `Cause.health`, that includes a value that was written
    ///   through the etcd API, which regdns never rewrites on its own initiative.
    @discardableResult @inline(never)
    func update(
        service storeID: String, in namespace: Namespace, cause: Cause, heartbeats: [String] = [],
        updatesTTL: Bool = false, by body: (inout ServiceRecord, Entry) throws(APIError) -> Void = { _, _ in }
    ) async throws(APIError) -> Bool {
        if cause != .health { try await refresh(storeID, in: namespace) }
        var exists = false
        try await applyWithRetry { () throws(APIError) in
            let intents = try plan(
                service: storeID, in: namespace, cause: cause, heartbeats: heartbeats, updatesTTL: updatesTTL, by: body)
            exists = intents != nil
            return intents ?? []
        }
        return exists
    }

    /// Returns the intents of one attempt of `update`, or nil if there is no such service.
    @inline(never)
    private func plan(
        service storeID: String, in namespace: Namespace, cause: Cause, heartbeats: [String], updatesTTL: Bool,
        by body: (inout ServiceRecord, Entry) throws(APIError) -> Void
    ) throws(APIError) -> [Intent]? {
        guard let entry = registry.entry(namespace: namespace, id: storeID),
            cause != .health || entry.storedValue == nil, let known = ServiceRecord(consul: entry)
        else { return nil }
        var record = known
        try body(&record, entry)
        if cause != .health { record.isAdopted = false }
        let registration = registration(record, over: entry, known, updatesTTL: updatesTTL || cause == .request)
        var (value, lease) = (registration, Self.lease(from: known.checks, to: record.checks))
        // A merge on an earlier version can discard a failure and retain its lease.
        if entry.lease != nil, entry.storedValue == nil, record.checks.deregisterAfter == nil,
            record.checks.contains(where: { $0.deregisterAfter != nil })
        {
            (value, lease) = (registration ?? entry.registration, .permanent)
        }
        let write = intent(writing: value.map(PutValue.registration), over: entry, cause: cause, lease: lease)
        return [write].compactMap(\.self)
            + heartbeatIntents(
                heartbeats, node: record.node, service: storeID, from: known.checks, to: record.checks, in: namespace)
    }

    /// Returns the intent that replaces an entry's value.
    ///
    /// - Parameter value: Nil if the value is unchanged.
    func intent(writing value: PutValue?, over entry: Entry, cause: Cause, lease: LeaseRequest) -> Intent? {
        let (namespace, key, revision) = (entry.namespace, entry.key, entry.modRevision)
        guard let value else { return cause == .request ? intent(repeating: entry) : nil }
        let isRawService = entry.storedValue != nil && entry.instance != nil
        return cause != .request && !isRawService
            ? .amend(entry, to: value, lease: lease)
            : .put(namespace: namespace, key: key, value: value, lease: lease, preconditions: [.modRevision(revision)])
    }

    /// Returns the intent for a client's request that leaves this node's copy of an entry unchanged. The request must
    /// still override another node's change that has not arrived yet. With Redis, `refresh` has just read the entry.
    private func intent(repeating entry: Entry) -> Intent? {
        if registry.isReplicating { return .reassert(namespace: entry.namespace, key: entry.key) }
        guard registry.isMirror, !writer.takesSingleWrites else { return nil }
        return .require(ReadKeys(namespace: entry.namespace, key: entry.key, entry: entry))
    }

    /// Returns the entry's registration with the record's checks and health, or nil if they are unchanged. What other
    /// APIs have set, such as the owner's status, is preserved.
    private func registration(
        _ record: ServiceRecord, over entry: Entry, _ known: ServiceRecord, updatesTTL: Bool
    ) -> Registration? {
        guard let stored = entry.registration else { return nil }
        var record = record
        let context = prepare(&record, in: entry.namespace)
        var base = stored
        if record.weight != known.weight, stored.srvWeight != 0 { base.weight = record.weight }
        if updatesTTL { base.ttl = dnsTTL(of: record, context) }
        // A service of an earlier version gets typed health with its next change, and not before.
        if known.health?.results.isEmpty != false, record.agentFailedSince == nil, base == stored,
            record.extra == known.extra
        {
            return nil
        }
        var registration = record.registration(from: base, replacing: known, context)
        if registration == stored { return nil }
        if !record.isOfAgent, record.node == agent.node, record.checks.contains(where: \.isOfAgent) {
            record.isOfAgent = true
            registration = record.registration(from: base, replacing: known, context)
        }
        return registration == stored ? nil : registration
    }

    /// Returns the registration to write for a service from an export or a backup.
    ///
    /// A service in the format of an earlier version stays in it, so that importing it twice changes nothing and
    /// exporting it again yields the same file.
    ///
    /// - Parameter lacksAgent: Whether its checks need an agent that is not alive. It is then critical like the
    ///   services of a failed agent, until that agent clears the mark.
    func registration(
        importing saved: ServiceRecord, from base: Registration, lacksAgent: Bool, in namespace: Namespace
    ) -> Registration {
        let entry = registry.entry(namespace: namespace, id: saved.storeID)
        let known = entry.flatMap { ServiceRecord(consul: $0) }
        var record = saved
        record.health = known?.health ?? InstanceHealth(drain: entry?.health?.drain)
        (record.isOfAgent, record.agentFailedSince) = (known?.isOfAgent ?? false, known?.agentFailedSince)
        let nodeChecks = node(record.node, in: namespace)?.checks ?? []
        // Typed health can show a critical node only together with the node's check.
        let lacksNodeCheck = record.isNodeCritical && nodeChecks.status != .critical
        let untyped = record.untypedRegistration(from: base)
        let isUntyped = untyped == entry?.registration || record.ownerStatus != base.instance?.ownerStatus
        let staysUntyped = lacksNodeCheck || isUntyped && known?.health?.results.isEmpty != false
        if staysUntyped, !lacksAgent || record.checks.status == .critical { return untyped }
        if lacksAgent, record.agentFailedSince == nil { record.agentFailedSince = clock.unixMilliseconds() }
        record.isNodeCritical = nodeChecks.status == .critical
        return record.registration(from: base, replacing: known, healthContext(nodeChecks))
    }

    /// Updates what a record stores about its node.
    private func prepare(_ record: inout ServiceRecord, in namespace: Namespace) -> ServiceRecord.HealthContext {
        let nodeChecks = node(record.node, in: namespace)?.checks ?? []
        record.isNodeCritical = nodeChecks.status == .critical
        if record.node == agent.node { record.agentFailedSince = nil }
        return healthContext(nodeChecks)
    }

    private func healthContext(_ nodeChecks: [Check]) -> ServiceRecord.HealthContext {
        .init(nodeChecks: nodeChecks, now: clock.unixMilliseconds(), maxBytes: registry.limits.maxRegistrationBytes)
    }

    /// Resolvers must not cache an instance for longer than it takes a check to notice a failure.
    private func dnsTTL(of record: ServiceRecord, _ context: ServiceRecord.HealthContext) -> UInt32 {
        (context.nodeChecks + record.checks).intervalSeconds.map { min($0, agent.dnsTTL) } ?? 0
    }

    /// Returns the lease that implements `DeregisterCriticalServiceAfter`.
    static func lease(from old: [Check]?, to new: [Check]) -> LeaseRequest {
        let after = new.deregisterAfter
        if let old, old.deregisterAfter == after { return .keep }
        return after.map { .own(milliseconds: $0) } ?? .permanent
    }
}
