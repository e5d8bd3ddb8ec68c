import APISupport
import HTTPServer
import JSON
import RegistryStore

/// Writes services, nodes and checks to the store.
///
/// The optimizer copies a method that takes a closure into each caller. The `@inline(never)` attributes keep those
/// copies small, which saves more than a quarter of this module's machine code.
struct ConsulChanges: Sendable {
    let registry: Registry
    let writer: any RegistryWriter
    let agent: ConsulAgent
    let registrants: CheckRegistrants
    let clock: RegistryClock

    /// The reason for a write, which determines its precedence in a cluster.
    enum Cause {
        /// A client's request. It counts as a write even if it changes nothing.
        case request
        /// A client's update of a TTL check. It has the precedence of `health`, and restarts the TTL.
        case heartbeat
        /// A change of health that regdns observed. It loses to every later write of a client.
        case health
    }

    var agentNode: NodeRecord { NodeRecord(name: agent.node, address: agent.address) }

    // MARK: Services

    /// Returns a service of the Consul API.
    func record(ofService storeID: String, in namespace: Namespace) -> ServiceRecord? {
        registry.entry(namespace: namespace, id: storeID).flatMap { ServiceRecord(consul: $0) }
    }

    /// - Parameters:
    ///   - replacesChecks: Whether to remove existing checks that are not in the registration.
    ///   - preservesStatus: Whether existing checks retain their status.
    func register(
        _ record: ServiceRecord, replacesChecks: Bool, preservesStatus: Bool = true, in namespace: Namespace
    ) async throws(APIError) {
        try await refresh(record.storeID, in: namespace)
        // Repeating a registration may need no write.
        try ScopedAccess.require { access throws(RegistryError) in try access.check(service: record.name) }
        let heartbeats = record.checks.map(\.id)
        try await applyWithRetry {
            var record = record
            let entry = registry.entry(namespace: namespace, id: record.storeID)
            let known = entry.flatMap { ServiceRecord(consul: $0) }
            record.health = InstanceHealth(drain: entry?.health?.drain)
            if let known { record.inherit(from: known, checks: !replacesChecks, statuses: preservesStatus) }
            return registrationIntents(record, over: entry, known, heartbeats: heartbeats, in: namespace)
        }
    }

    /// Deregisters a service. Returns false if it does not exist.
    func deregister(node: String, id: String, in namespace: Namespace) async throws(APIError) -> Bool {
        let storeID = ServiceRecord.storeID(node: node, id: id)
        try await fetchMissing(storeID, in: namespace)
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
        // It is not known yet whether a scoped token may delete that service.
        if !intents.isEmpty, ScopedAccess.current == nil { try await apply(intents) }
    }

    /// Returns the instance with this ID on this node, if it was not registered through the Consul API.
    private func foreign(_ id: String, on node: String, in namespace: Namespace) -> Entry? {
        guard let entry = registry.entry(namespace: namespace, id: id), entry.instance?.origin != ServiceRecord.origin,
            ServiceRecord.node(of: entry) == node
        else { return nil }
        return entry
    }

    // MARK: Checks

    func check(_ id: String, of holder: CheckHolder, in namespace: Namespace) -> Check? {
        let checks: [Check]? =
            switch holder {
            case .service(let storeID): record(ofService: storeID, in: namespace)?.checks
            case .node(let name): node(name, in: namespace)?.checks
            }
        return checks?.first { $0.id == id }
    }

    /// Modifies an existing check. Does nothing but restart the TTL if `body` leaves it unchanged.
    func edit(
        check id: String, of holder: CheckHolder, in namespace: Namespace, cause: Cause,
        by body: (inout Check) throws(APIError) -> Void
    ) async throws(APIError) {
        let heartbeats = cause == .health ? [] : [id]
        let exists = try await update(checksOf: holder, in: namespace, cause: cause, heartbeats: heartbeats) {
            (checks) throws(APIError) in
            guard let index = checks.firstIndex(where: { $0.id == id }) else { throw Self.unknown(check: id) }
            try body(&checks[index])
            if cause != .health { checks[index].isAdopted = false }
        }
        if !exists { throw Self.unknown(check: id) }
    }

    /// Modifies the checks of a service or node. Returns false if it does not exist.
    private func update(
        checksOf holder: CheckHolder, in namespace: Namespace, cause: Cause, heartbeats: [String],
        by body: (inout [Check]) throws(APIError) -> Void
    ) async throws(APIError) -> Bool {
        switch holder {
        case .service(let storeID):
            try await update(service: storeID, in: namespace, cause: cause, heartbeats: heartbeats) {
                (record, _) throws(APIError) in try body(&record.checks)
            }
        case .node(let name):
            try await change(node: name, in: namespace, cause: cause, heartbeats: heartbeats) {
                (known) throws(APIError) in
                guard var record = known else { return nil }
                try body(&record.checks)
                return record
            }
        }
    }

    /// Adds or replaces a check of a service or node, retaining the status of the check it replaces. Nil removes the
    /// check.
    @inline(never)
    func set(check: Check?, id: String, of holder: CheckHolder, in namespace: Namespace) async throws(APIError) {
        func changed(_ checks: [Check]) -> [Check] {
            var checks = checks
            let index = checks.firstIndex { $0.id == id }
            guard var check else { return checks.filter { $0.id != id } }
            guard let index else { return checks + [check] }
            (check.status, check.output) = (checks[index].status, checks[index].output)
            // Enabling maintenance mode again does not change its reason.
            if check.isMaintenance, !checks[index].notes.isEmpty { check.notes = checks[index].notes }
            checks[index] = check
            return checks
        }
        switch holder {
        case .service(let service):
            let exists = try await update(service: service, in: namespace, cause: .request, heartbeats: [id]) {
                record, _ in record.checks = changed(record.checks)
            }
            if !exists { throw unknown(storeID: service, in: namespace) }
        case .node(let name):
            try await change(node: name, in: namespace, cause: .request, heartbeats: [id]) { known in
                var record = known ?? NodeRecord(name: name, address: agent.address)
                record.checks = changed(record.checks)
                if name == agent.node { record.isOfAgent = true }
                return record
            }
        }
    }

    /// Adds catalog checks to a service. Each replaces the check with the same ID, including its status.
    func replace(checks: [Check], ofService service: String, in namespace: Namespace) async throws(APIError) {
        let checks = checks.withoutDuplicates
        let exists = try await update(service: service, in: namespace, cause: .request, heartbeats: checks.map(\.id)) {
            record, _ in
            let (old, new) = (record.checks.byID, checks.byID)
            record.checks =
                record.checks.map { new[$0.id]?.writtenToCatalog(over: $0) ?? $0 } + checks.filter { old[$0.id] == nil }
        }
        if !exists { throw unknown(storeID: service, in: namespace) }
    }

    /// Removes a check from a node and from its services. Does nothing if it does not exist.
    func remove(check id: String, onNode node: String, in namespace: Namespace) async throws(APIError) {
        if self.node(node, in: namespace)?.checks.contains(where: { $0.id == id }) == true {
            try await set(check: nil, id: id, of: .node(node), in: namespace)
        }
        for entry in ServiceRecord.entries(onNode: node, of: namespace, in: registry) {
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

    /// The error for a check of a service that does not exist, or whose checks belong to another API.
    func unknown(storeID: String, in namespace: Namespace) -> APIError {
        guard let instance = registry.entry(namespace: namespace, id: storeID)?.instance else {
            return Self.unknown(service: storeID)
        }
        return APIError(
            .badRequest, "Service \"\(storeID)\" was not registered through the Consul API",
            detail: "its origin is \(instance.origin); use `regdns drain` to take it out of service")
    }

    // MARK: Writing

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
            let isOwn = known.flatMap(CheckHeartbeat.init)?.service == service
            guard let after, after.awaitsHeartbeats else {
                // When a check moves to another service, its heartbeat entry moves with it.
                return known == nil || after == nil && !isOwn ? nil : heartbeat.intent(for: nil, in: namespace)
            }
            // A renewal publishes no change event.
            if let known, isOwn, before?.ttl == after.ttl, before?.awaitsHeartbeats == true {
                return .renew(namespace: known.namespace, key: key)
            }
            return heartbeat.intent(for: after, in: namespace)
        }
    }

    /// Fetches a service from the external store, if there is one, when the local registry does not have it.
    func fetchMissing(_ storeID: String, in namespace: Namespace) async throws(APIError) {
        if registry.entry(namespace: namespace, id: storeID) == nil { try await refresh(storeID, in: namespace) }
    }

    /// Like `seek`, but also replaces an outdated copy, which could make a request look like a repetition.
    func refresh(_ storeID: String, in namespace: Namespace) async throws(APIError) {
        try await writer.fetchMissing([storeID], in: namespace, failing: Self.failure)
    }

    static let failure = "The change was rejected"

    func apply(_ intents: [Intent]) async throws(APIError) {
        do throws(RegistryError) {
            try await writer.apply(intents)
        } catch {
            throw APIError(ofConsul: error, failing: Self.failure)
        }
    }

    /// Applies the intents that `body` returns, and calls it again on a conflict. Returns nil if there are none.
    @discardableResult
    func applyWithRetry(_ body: () throws(APIError) -> [Intent]) async throws(APIError) -> Receipt? {
        try await registry.update(
            through: writer, mappingErrors: { APIError(ofConsul: $0, failing: Self.failure) }, body)
    }
}
