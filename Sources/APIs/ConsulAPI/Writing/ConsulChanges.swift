import APISupport
import HTTPServer
import JSON
import RegistryStore

/// Writes services, nodes and checks to the store.
struct ConsulChanges: Sendable {
    let registry: Registry
    let writer: any RegistryWriter
    let agent: ConsulAgent
    let registrants: CheckRegistrants

    /// The maximum number of attempts when a write conflicts with a concurrent one.
    private static let maxAttempts = 8

    /// The service or node that a check belongs to.
    enum Holder: Sendable {
        /// A service, identified by its ID in the store.
        case service(String)
        case node(String)
    }

    var agentNode: NodeRecord { NodeRecord(name: agent.node, address: agent.address) }

    // MARK: Services

    /// A service with its stored checks only.
    func record(ofService storeID: String, in namespace: Namespace) -> ServiceRecord? {
        registry.entry(namespace: namespace, id: storeID).flatMap { ServiceRecord($0) }?.withoutDerivedChecks()
    }

    /// - Parameters:
    ///   - replacesChecks: Whether to remove existing checks that are not in the registration.
    ///   - preservesStatus: Whether existing checks retain their status.
    func register(
        _ record: ServiceRecord, replacesChecks: Bool, preservesStatus: Bool = true, in namespace: Namespace
    ) async throws(APIError) {
        try await change(.service(record.storeID), in: namespace, heartbeats: record.checks.map(\.id)) { known in
            var record = record
            guard let known else { return record }
            let (oldChecks, newChecks) = (known.checks.byID, record.checks.byID)
            for index in record.checks.indices where preservesStatus {
                guard let old = oldChecks[record.checks[index].id] else { continue }
                (record.checks[index].status, record.checks[index].output) = (old.status, old.output)
            }
            if !replacesChecks {
                record.checks += known.checks.filter { newChecks[$0.id] == nil }
            }
            return record
        }
    }

    /// Deregisters a service. Returns false if it does not exist.
    func deregister(node: String, id: String, in namespace: Namespace) async throws(APIError) -> Bool {
        let storeID = ServiceRecord.storeID(node: node, id: id)
        try await seek(storeID, in: namespace)
        // Instances from other APIs have IDs without a node prefix.
        let entry = registry.entry(namespace: namespace, id: storeID) ?? foreign(id, on: node, in: namespace)
        guard let entry, let record = ServiceRecord(entry) else { return false }
        let heartbeats = record.checks.filter { $0.ttl != nil }.map { check in
            CheckHeartbeat(node: record.node, check: check.id, service: storeID).intent(for: nil, in: namespace)
        }
        try await apply([.delete(namespace: namespace, key: entry.key)] + heartbeats)
        return true
    }

    /// Deregisters a service that this node does not have, in case its registration is on its way from another node.
    func deregisterUnseen(node: String, id: String, in namespace: Namespace) async throws(APIError) {
        let service = DeleteSelector.id(ServiceRecord.storeID(node: node, id: id), origin: ServiceRecord.origin)
        let intents = registry.intents(deletingUnseen: service, in: namespace)
        if !intents.isEmpty { try await apply(intents) }
    }

    /// Returns the instance with this ID on this node, if it was not registered through the Consul API.
    private func foreign(_ id: String, on node: String, in namespace: Namespace) -> Entry? {
        guard let entry = registry.entry(namespace: namespace, id: id), entry.instance?.origin != ServiceRecord.origin,
            ServiceRecord.node(of: entry) == node
        else { return nil }
        return entry
    }

    // MARK: Checks

    /// Returns the service or node of this agent that has the check.
    func holder(ofCheck id: String, in namespace: Namespace) -> Holder? {
        let key = CheckHeartbeat.key(node: agent.node, check: id)
        if let heartbeat = registry.entry(namespace: namespace.with(.consul), key: key).flatMap(CheckHeartbeat.init) {
            return heartbeat.service.isEmpty ? .node(heartbeat.node) : .service(heartbeat.service)
        }
        func has(_ entry: Entry?) -> Bool {
            entry.flatMap { ServiceRecord($0) }?.checks.contains { $0.id == id } ?? false
        }
        // Most check IDs contain their service's ID.
        if id.hasPrefix("service:") {
            let service = id.dropFirst("service:".count)
            for name in [service, service.lastIndex(of: ":").map { service[..<$0] }].compactMap({ $0 }) {
                let storeID = ServiceRecord.storeID(node: agent.node, id: String(name))
                if has(registry.entry(namespace: namespace, id: storeID)) { return .service(storeID) }
            }
        }
        // Search the bytes before parsing: a critical TTL check has no heartbeat entry, so each of its updates gets
        // here.
        let mark = JSONValue.string(id).serialized()
        let services = registry.instances(namespace: namespace).filter { entry in
            ServiceRecord.node(of: entry) == agent.node && entry.instance?.extra?.firstRange(of: mark) != nil
        }
        if let entry = services.first(where: { has($0) }), let id = entry.identity?.id { return .service(id) }
        return node(agent.node, in: namespace)?.checks.contains { $0.id == id } == true ? .node(agent.node) : nil
    }

    /// Modifies an existing check and restarts its TTL.
    func edit(
        check id: String, in namespace: Namespace, by body: (inout Check) throws(APIError) -> Void
    ) async throws(APIError) {
        guard let holder = holder(ofCheck: id, in: namespace) else { throw Self.unknown(check: id) }
        try await edit(check: id, of: holder, in: namespace, by: body)
    }

    func edit(
        check id: String, of holder: Holder, in namespace: Namespace, by body: (inout Check) throws(APIError) -> Void
    ) async throws(APIError) {
        func changed(_ checks: [Check]) throws(APIError) -> [Check] {
            guard let index = checks.firstIndex(where: { $0.id == id }) else { throw Self.unknown(check: id) }
            var checks = checks
            try body(&checks[index])
            return checks
        }
        switch holder {
        case .service:
            try await change(holder, in: namespace, heartbeats: [id], reasserts: false) { (known) throws(APIError) in
                guard var record = known else { throw Self.unknown(check: id) }
                record.checks = try changed(record.checks)
                return record
            }
        case .node(let name):
            try await change(node: name, in: namespace, heartbeats: [id], reasserts: false) {
                (known) throws(APIError) in
                guard var record = known else { throw Self.unknown(check: id) }
                record.checks = try changed(record.checks)
                return record
            }
        }
    }

    /// Adds or replaces a check of a service or node, retaining the status of the check it replaces. Nil removes the
    /// check.
    func set(
        check: Check?, id: String, of holder: Holder, in namespace: Namespace
    ) async throws(APIError) {
        func changed(_ checks: [Check]) -> [Check] {
            var checks = checks
            let index = checks.firstIndex { $0.id == id }
            guard var check else { return checks.filter { $0.id != id } }
            guard let index else { return checks + [check] }
            (check.status, check.output) = (checks[index].status, checks[index].output)
            checks[index] = check
            return checks
        }
        switch holder {
        case .service(let service):
            try await change(holder, in: namespace, heartbeats: [id]) { (known) throws(APIError) in
                guard var record = known else { throw Self.unknown(service: service) }
                record.checks = changed(record.checks)
                return record
            }
        case .node(let name):
            try await change(node: name, in: namespace, heartbeats: [id]) { known in
                var record = known ?? NodeRecord(name: name, address: agent.address)
                record.checks = changed(record.checks)
                return record
            }
        }
    }

    /// Adds checks to a service. Each replaces the check with the same ID, including its status.
    func replace(checks: [Check], ofService service: String, in namespace: Namespace) async throws(APIError) {
        let checks = checks.withoutDuplicates
        try await change(.service(service), in: namespace, heartbeats: checks.map(\.id)) { (known) throws(APIError) in
            guard var record = known else { throw Self.unknown(service: service) }
            let (old, new) = (record.checks.byID, checks.byID)
            record.checks = record.checks.map { new[$0.id] ?? $0 } + checks.filter { old[$0.id] == nil }
            return record
        }
    }

    /// Removes a check from a node and from its services. Does nothing if it does not exist.
    func remove(check id: String, onNode node: String, in namespace: Namespace) async throws(APIError) {
        if self.node(node, in: namespace)?.checks.contains(where: { $0.id == id }) == true {
            try await set(check: nil, id: id, of: .node(node), in: namespace)
        }
        for entry in registry.instances(namespace: namespace) where ServiceRecord.node(of: entry) == node {
            guard entry.instance?.origin == ServiceRecord.origin, let record = ServiceRecord(entry),
                record.checks.contains(where: { $0.id == id })
            else { continue }
            try await set(check: nil, id: id, of: .service(record.storeID), in: namespace)
        }
    }

    static func unknown(check id: String) -> APIError {
        APIError(
            .notFound, "Unknown check ID \"\(id)\"",
            detail: "ensure that the check ID is passed, not the check name, to the agent that has it")
    }

    static func unknown(service id: String) -> APIError {
        APIError(
            .notFound, "Unknown service ID \"\(id)\"",
            detail: "ensure that the service ID is passed, not the service name, to the agent that has it")
    }

    // MARK: Nodes

    func node(_ name: String, in namespace: Namespace) -> NodeRecord? {
        registry.entry(namespace: namespace.with(.consul), key: NodeRecord.key(of: name)).flatMap { NodeRecord($0) }
    }

    /// Passes the current node, or nil, to `body` and writes the result. Retries on a conflict.
    ///
    /// - Parameters:
    ///   - heartbeats: The checks whose TTL restarts.
    ///   - reasserts: Whether an unchanged record still counts as a write in a cluster. Check results do not.
    func change(
        node name: String, in namespace: Namespace, heartbeats: [String], reasserts: Bool = true,
        by body: (NodeRecord?) throws(APIError) -> NodeRecord
    ) async throws(APIError) {
        let key = NodeRecord.key(of: name)
        var affectsServices = false
        try await applyWithRetry { () throws(APIError) in
            let known = node(name, in: namespace)
            let record = try body(known)
            if record.checks.count > known?.checks.count ?? 0 { try Check.checkCount(record.checks.count) }
            affectsServices =
                (known?.checks.status == .critical) != (record.checks.status == .critical)
                || known?.checks.intervalSeconds != record.checks.intervalSeconds
            var intents: [Intent] = []
            if known?.value != record.value {
                intents.append(
                    .put(
                        namespace: namespace.with(.consul), key: key, value: .bytes(record.value), lease: .permanent,
                        preconditions: [known?.entry.map { .modRevision($0.modRevision) } ?? .absent]))
            } else if reasserts, registry.isReplicating {
                intents.append(.reassert(namespace: namespace.with(.consul), key: key))
            }
            return intents
                + self.heartbeatIntents(
                    heartbeats, node: name, service: "", from: known?.checks ?? [], to: record.checks, in: namespace)
        }
        if affectsServices { try await writeServices(ofNode: name, in: namespace) }
    }

    /// Rewrites a node's services so that they reflect the node's current checks.
    private func writeServices(ofNode name: String, in namespace: Namespace) async throws(APIError) {
        for entry in registry.instances(namespace: namespace)
        where entry.instance?.origin == ServiceRecord.origin && ServiceRecord.node(of: entry) == name {
            guard let id = entry.identity?.id else { continue }
            do throws(APIError) {
                try await change(.service(id), in: namespace, heartbeats: [], reasserts: false) {
                    (known) throws(APIError) in
                    guard let known else { throw Self.unknown(service: id) }
                    return known
                }
            } catch  where error.status == .notFound {
                // The service was deregistered in the meantime.
            }
        }
    }

    /// Deregisters a node and all of its services.
    func deregister(node name: String, in namespace: Namespace) async throws(APIError) {
        let entries = registry.instances(namespace: namespace).filter { ServiceRecord.node(of: $0) == name }
        let heartbeats = KeyRange(prefix: CheckHeartbeat.key(node: name, check: ""))
        var intents = entries.map { Intent.delete(namespace: namespace, key: $0.key) }
        intents.append(.delete(namespace: namespace.with(.consul), key: NodeRecord.key(of: name)))
        intents.append(
            .deleteRange(namespace: namespace.with(.consul), lower: heartbeats.lower, upper: heartbeats.upper))
        let services = DeleteSelector.idPrefix(ServiceRecord.storeID(node: name, id: ""), origin: ServiceRecord.origin)
        intents += registry.intents(deletingUnseen: services, in: namespace)
        try await apply(intents)
    }

    // MARK: Writing

    /// Passes the current service, or nil, to `body` and writes the result. Retries on a conflict.
    ///
    /// - Parameter reasserts: Whether an unchanged record still counts as a write in a cluster. Check results do not.
    private func change(
        _ holder: Holder, in namespace: Namespace, heartbeats: [String], reasserts: Bool = true,
        by body: (ServiceRecord?) throws(APIError) -> ServiceRecord
    ) async throws(APIError) {
        guard case .service(let storeID) = holder else { return }
        try await seek(storeID, in: namespace)
        try await applyWithRetry { () throws(APIError) in
            let entry = registry.entry(namespace: namespace, id: storeID)
            let known = entry.flatMap { ServiceRecord($0) }?.withoutDerivedChecks()
            var record = try body(known)
            let nodeChecks = node(record.node, in: namespace)?.checks ?? []
            record.isNodeCritical = nodeChecks.status == .critical
            var registration = record.registration
            // Resolvers must not cache the instance for longer than it takes a check to notice a failure.
            registration.ttl = (nodeChecks + record.checks).intervalSeconds.map { min($0, agent.dnsTTL) } ?? 0
            let key = registry.layout.primaryKey(service: record.name, id: storeID)
            let lease = Self.lease(from: known?.checks, to: record.checks)
            var intents: [Intent] = []
            // Skip an unchanged registration, so that it wakes no blocking queries.
            if entry?.registration != registration || lease != .keep {
                let condition = entry.map { Precondition.modRevision($0.modRevision) }
                if let entry, entry.key != key {
                    intents.append(
                        .delete(namespace: namespace, key: entry.key, preconditions: [condition].compactMap { $0 }))
                }
                intents.append(
                    .put(
                        namespace: namespace, key: key, value: .registration(registration), lease: lease,
                        preconditions: intents.isEmpty ? [condition ?? .absent] : []))
            } else if let entry, reasserts, registry.isReplicating {
                intents.append(.reassert(namespace: namespace, key: entry.key))
            }
            return intents
                + self.heartbeatIntents(
                    heartbeats, node: record.node, service: storeID, from: known?.checks ?? [], to: record.checks,
                    in: namespace)
        }
    }

    /// Returns the lease that implements `DeregisterCriticalServiceAfter`. Nothing else makes a Consul service expire.
    private static func lease(from old: [Check]?, to new: [Check]) -> LeaseRequest {
        let after = new.deregisterAfter
        if let old, old.deregisterAfter == after { return .keep }
        return after.map { .own(milliseconds: $0) } ?? .permanent
    }

    /// Returns the intents that restart the TTLs of the checks in `ids` and delete the heartbeat entries of removed
    /// checks.
    func heartbeatIntents(
        _ ids: [String], node: String, service: String, from old: [Check], to new: [Check], in namespace: Namespace
    ) -> [Intent] {
        let (oldChecks, newChecks, named) = (old.byID, new.byID, Set(ids))
        let gone = old.filter { $0.ttl != nil && newChecks[$0.id] == nil && !named.contains($0.id) }.map(\.id)
        return (ids + gone).compactMap { id in
            let (before, after) = (oldChecks[id], newChecks[id])
            guard before?.ttl != nil || after?.ttl != nil else { return nil }
            let heartbeat = CheckHeartbeat(node: node, check: id, service: service)
            let key = CheckHeartbeat.key(node: node, check: id)
            let known = registry.entry(namespace: namespace.with(.consul), key: key)
            guard let after, after.awaitsHeartbeats else {
                return known == nil ? nil : heartbeat.intent(for: nil, in: namespace)
            }
            // A renewal publishes no change event.
            if let known, before?.ttl == after.ttl, before?.awaitsHeartbeats == true {
                return .renew(namespace: known.namespace, key: key)
            }
            return heartbeat.intent(for: after, in: namespace)
        }
    }

    /// Fetches a service from the external store, if there is one, when the local registry does not have it.
    private func seek(_ storeID: String, in namespace: Namespace) async throws(APIError) {
        guard registry.entry(namespace: namespace, id: storeID) == nil else { return }
        try await writer.seek([storeID], in: namespace, failing: Self.failure)
    }

    private static let failure = "The change was rejected"

    func apply(_ intents: [Intent]) async throws(APIError) {
        do throws(RegistryError) {
            try await writer.apply(intents)
        } catch {
            throw APIError(ofConsul: error, failing: Self.failure)
        }
    }

    /// Applies the intents that `body` returns, and calls it again on a conflict.
    func applyWithRetry(_ body: () throws(APIError) -> [Intent]) async throws(APIError) {
        for _ in 0..<Self.maxAttempts {
            let intents = try body()
            if intents.isEmpty { return }
            do throws(RegistryError) {
                try await writer.apply(intents)
                return
            } catch .preconditionFailed, .notFound {
                continue
            } catch {
                throw APIError(ofConsul: error, failing: Self.failure)
            }
        }
        throw APIError(.conflict, Self.failure, detail: "too many concurrent updates; try again")
    }
}
