import APISupport
import HTTPServer
import RegistryStore

/// Writes node records.
extension ConsulChanges {
    func node(_ name: String, in namespace: Namespace) -> NodeRecord? {
        registry.entry(namespace: namespace.with(.consul), key: NodeRecord.key(of: name)).flatMap { NodeRecord($0) }
    }

    /// Passes the current node, or nil, to `body` and writes the result. Retries on a conflict.
    ///
    /// - Parameter heartbeats: The checks whose TTL restarts.
    /// - Returns: False if `body` returned nil, in which case nothing is written.
    @discardableResult
    func change(
        node name: String, in namespace: Namespace, cause: Cause, heartbeats: [String] = [],
        by body: (NodeRecord?) throws(APIError) -> NodeRecord?
    ) async throws(APIError) -> Bool {
        try ScopedAccess.require { _ throws(RegistryError) in throw ConsulAPI.nodeDenial }
        var change: NodeChange?
        try await applyWithRetry { () throws(APIError) in
            let known = node(name, in: namespace)
            change = nil
            guard let record = try body(known) else { return [] }
            change = try plan(node: name, from: known, to: record, in: namespace, cause: cause, heartbeats: heartbeats)
            return change?.intents ?? []
        }
        guard let change else { return false }
        if let address = change.newAddress { try await moveServices(ofNode: name, to: address, in: namespace) }
        if change.affectsServices { try await updateServices(ofNode: name, in: namespace) }
        return true
    }

    /// The writes that change a node, and what its services need afterwards.
    private struct NodeChange {
        var intents: [Intent]
        var newAddress: String?
        var affectsServices: Bool
    }

    /// Plans one attempt of `change`.
    @inline(never)
    private func plan(
        node name: String, from known: NodeRecord?, to record: NodeRecord, in namespace: Namespace, cause: Cause,
        heartbeats: [String]
    ) throws(APIError) -> NodeChange {
        var record = record
        let oldChecks = known?.checks ?? []
        if record.checks.count > oldChecks.count { try Check.checkCount(record.checks.count) }
        if known?.isOfAgent == true { record.isOfAgent = true }
        // The services of an agent resolve to the address that the agent itself reports.
        let isAgent = record.isOfAgent || agent.members.server(named: name) != nil
        let hasMoved = known != nil && known?.address != record.address && !isAgent
        var value = record.value
        for limit in Check.OutputLimit.steps where value.count > registry.limits.maxValueBytes {
            record.checks.shortenOutputs(to: limit)
            value = record.value
        }
        let isSame: Bool = known?.entry?.storedValue == value || known?.value == value
        let write: Intent? =
            if let entry = known?.entry {
                intent(writing: isSame ? nil : .bytes(value), over: entry, cause: cause, lease: .keep)
            } else {
                .put(
                    namespace: namespace.with(.consul), key: NodeRecord.key(of: name), value: .bytes(value),
                    lease: .permanent, preconditions: [.absent])
            }
        return NodeChange(
            intents: [write].compactMap(\.self)
                + heartbeatIntents(
                    heartbeats, node: name, service: "", from: oldChecks, to: record.checks, in: namespace),
            newAddress: hasMoved ? record.address : nil,
            affectsServices: oldChecks.statuses != record.checks.statuses
                || oldChecks.intervalSeconds != record.checks.intervalSeconds)
    }

    /// Rewrites the services that use their node's address, so that they resolve to the new one.
    private func moveServices(ofNode name: String, to address: String, in namespace: Namespace) async throws(APIError) {
        for listed in ServiceRecord.entries(onNode: name, of: namespace, in: registry)
        where ServiceRecord.hasNoAddress(listed) {
            try await move(service: listed, to: address)
            await Task.yield()
        }
    }

    /// Gives a service the new address of its node.
    func move(service listed: Entry, to address: String) async throws(APIError) {
        let namespace: Namespace = listed.namespace
        try await applyWithRetry {
            guard let entry = registry.entry(namespace: namespace, key: listed.key),
                let known = ServiceRecord(consul: entry), known.nodeAddress != address
            else { return [] }
            var record = known
            record.nodeAddress = address
            return registrationIntents(record, over: entry, known, heartbeats: [], rewriting: entry, in: namespace)
        }
    }

    /// Amends a node's services so that they reflect the node's current checks.
    private func updateServices(ofNode name: String, in namespace: Namespace) async throws(APIError) {
        for entry in ServiceRecord.entries(onNode: name, of: namespace, in: registry) {
            guard let instance = entry.instance, instance.origin == ServiceRecord.origin else { continue }
            try await update(service: instance.id, in: namespace, cause: .health, updatesTTL: true)
            // Each update parses all of the node's checks, and may finish without letting other requests run.
            await Task.yield()
        }
    }

    /// Deregisters a node and all of its services.
    func deregister(node name: String, in namespace: Namespace) async throws(APIError) {
        try ScopedAccess.require { _ throws(RegistryError) in throw ConsulAPI.nodeDenial }
        // A registration that renames a node may have started on an event loop, and this reads every instance.
        await Task.yield()
        try await endSessions(ofNode: name, in: namespace)
        let entries = registry.instances(namespace: namespace).filter { ServiceRecord.node(of: $0) == name }
        let heartbeats = KeyRange(prefix: CheckHeartbeat.key(node: name, check: ""))
        var intents = entries.map { Intent.delete(namespace: namespace, key: $0.key) }
        intents.append(.delete(namespace: namespace.with(.consul), key: NodeRecord.key(of: name)))
        intents.append(
            .deleteRange(namespace: namespace.with(.consul), lower: heartbeats.lower, upper: heartbeats.upper))
        intents += registry.intents(deletingUnseen: Self.selector(node: name), in: namespace)
        try await apply(intents)
    }

    /// Selects all Consul services of a node.
    static func selector(node: String) -> DeleteSelector {
        .idPrefix(ServiceRecord.storeID(node: node, id: ""), origin: ServiceRecord.origin)
    }
}
