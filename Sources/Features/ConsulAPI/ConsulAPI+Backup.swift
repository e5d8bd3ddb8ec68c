package import FeatureAPI
package import HTTPServer
import HealthChecks
package import JSON
package import RegistryStore

extension ConsulAPI: BackupSection {
    private static func invalid(_ detail: String) -> APIError {
        APIError(.badRequest, "Invalid Consul entry", detail: detail)
    }

    // MARK: Keys

    package func keyNamespace(of tenant: Namespace) -> Namespace { keys.namespace(of: tenant) }

    /// Backups have long keys in their stored form, like those of released nodes, so that a prune can compare the two.
    package func expanded(key: [UInt8], value: [UInt8]) -> (key: [UInt8], value: [UInt8]) {
        guard let long = KeyValues.name(ofKey: key).flatMap({ LongKey.expand($0, value) }) else { return (key, value) }
        return (KeyValues.fullKey(of: long.name), Array(long.value))
    }

    package func attributes(
        ofKey key: [UInt8], in tenant: Namespace, _ snapshot: RegistrySnapshot
    ) -> (saved: JSONValue?, isLocked: Bool) {
        guard let name = KeyValues.name(ofKey: key),
            let entry = snapshot.entry(namespace: tenant.with(.consul), key: KeyValues.attributesKey(of: name))
        else { return (nil, false) }
        let attributes = KeyAttributes(entry)
        return (attributes.stored, attributes.session != nil)
    }

    /// Writes a KV key with its flags. A lock that is held on this server stays with its holder, and the exported lock
    /// is restored only if its session exists.
    package func importKey(
        _ key: [UInt8], value: [UInt8], attributes exported: JSONValue?, lease: LeaseRequest, in tenant: Namespace
    ) async throws(APIError) {
        // The export of a released node has long keys in their stored form.
        let (key, value) = expanded(key: key, value: value)
        guard let name = KeyValues.name(ofKey: key).map(Array.init) else { throw KeyValues.missingName }
        try KeyValues.checkName(byteCount: name.count)
        KeyValues.authorizeStoredKey(of: name)
        let exported = KeyAttributes(stored: exported)
        try await changes.applyWithRetry {
            var attributes = keys.attributes(of: name, tenant)
            attributes.flags = exported.flags
            attributes.lockIndex = max(attributes.lockIndex, exported.lockIndex)
            if attributes.session == nil, let id = exported.session {
                attributes.setHolder(keys.session(id, tenant))
            }
            let put = Intent.put(
                namespace: keys.namespace(of: tenant), key: KeyValues.key(of: name),
                value: .bytes(LongKey.storedValue(value, of: name)), lease: lease)
            return [put] + attributes.intents(KeyValues.attributesKey(of: name), in: tenant)
        }
    }

    /// A session in `saved` is ignored. Returns nil if a session holds the key, or if a key to delete has ever been
    /// locked: it may be missing from the backup only because it was locked at that time.
    package func attributeIntents(
        ofKey key: [UInt8], value: [UInt8], restoring saved: JSONValue?, isDeleting: Bool, in tenant: Namespace
    ) -> [Intent]? {
        guard let name = KeyValues.name(ofKey: key) else { return [] }
        if let long = LongKey.expand(name, value) { KeyValues.authorizeStoredKey(of: long.name) }
        var attributes = keys.attributes(of: name, tenant)
        guard attributes.session == nil, !isDeleting || attributes.lockIndex == 0 && !attributes.wasLocked else {
            return nil
        }
        let saved = KeyAttributes(stored: saved)
        attributes.flags = saved.flags
        // Clients use the lock index as a fencing token, so it never goes back while the key exists.
        attributes.lockIndex = isDeleting ? 0 : max(attributes.lockIndex, saved.lockIndex)
        return attributes.intents(KeyValues.attributesKey(of: name), in: tenant)
    }

    // MARK: Services

    package func exportedExtra(of entry: Entry) -> [UInt8]? {
        guard ServiceRecord.hasActiveChecks(entry) || ServiceRecord.isOfAgent(entry),
            var record = ServiceRecord(consul: entry)
        else { return entry.instance?.extra }
        // The importing cluster may not have this agent, and must not mistake that for its failure.
        // Nor may it have the definition files, without which it would remove what they defined.
        (record.isOfAgent, record.isFromFile, record.isAdopted, record.agentDefinition) = (false, false, false, nil)
        record.checks = exported(record.checks, of: record.checkSubject, in: entry.namespace)
        var instance: InstanceAttributes? = entry.instance
        instance?.apiFields = record.extra.objectValue ?? []
        return instance?.extra
    }

    private func exported(_ checks: [Check], of subject: CheckSubject, in namespace: Namespace) -> [Check] {
        checks.map { stored in
            var check = stored
            (check.isFromFile, check.isAdopted) = (false, false)
            check.registrant = changes.registrants.exportedMark(of: stored, subject, in: namespace)
            return check
        }
    }

    package func otherNode(at host: ServiceHost) -> String? {
        let members = agent.members.all.filter { ServiceHost(text: $0.address).canonical == host.canonical }
        return members.count == 1 && members[0].name != agent.node ? members[0].name : nil
    }

    /// Writes an exported service and starts the heartbeats of its TTL checks.
    package func importInstance(
        _ registration: Registration, lease: LeaseRequest, isLocalClient: Bool, in namespace: Namespace
    ) async throws(APIError) {
        guard let instance = registration.instance, var record = ServiceRecord(importing: instance) else {
            throw Self.invalid("extra: expected the Node and ID that form the instance id, and valid Checks")
        }
        try Check.checkCount(record.checks.count)
        let current = changes.record(ofService: record.storeID, in: namespace)?.checks ?? []
        for check in record.checks { try checkTTLIsSupported(check) }
        guard mayRestoreLoopbackChecks(of: record, current: current, isLocalClient: isLocalClient) else {
            throw Self.invalid(
                "only node \(record.node) may run its loopback check; run the import on that node through its "
                    + "loopback address")
        }
        record.readOwnerStatus(of: instance)
        let unauthorized = authorizeProbes(
            &record.checks, of: record.checkSubject, current: current, isLocalClient: isLocalClient, in: namespace)
        if let unauthorized, record.node == agent.node {
            throw Self.invalid(
                "check \"\(unauthorized)\" probes loopback or a host name; run the import through a loopback address")
        }
        let registration = changes.registration(
            importing: record, from: registration, lacksAgent: lacksAgent(record, in: namespace), in: namespace)
        let put = Intent.put(
            namespace: namespace, key: changes.registry.layout.primaryKey(service: instance.service, id: instance.id),
            value: .registration(registration), lease: lease)
        let heartbeats = changes.heartbeatIntents(
            record.checks.map(\.id), node: record.node, service: record.storeID, from: current,
            to: record.checks, in: namespace)
        try await changes.apply([put] + heartbeats)
    }

    /// Prepares a service from a backup. Checks that still exist keep their current status.
    ///
    /// The file cannot authorize a probe of loopback or of a host name. Such a check is probed only if the same probe
    /// is already authorized, or if the client could register it: on the machine of the service's own node.
    package func restoredInstance(
        _ saved: Registration, isLocalClient: Bool, in namespace: Namespace
    ) throws(APIError) -> RestoredInstance {
        guard let instance = saved.instance, var record = ServiceRecord(importing: instance) else {
            throw APIError(.badRequest, "Invalid Consul service", detail: "extra: expected a valid Node, ID and Checks")
        }
        try Check.checkCount(record.checks.count)
        for check in record.checks { try checkTTLIsSupported(check) }
        record.readOwnerStatus(of: instance)
        let savedWeight = record.weight
        let current = changes.record(ofService: record.storeID, in: namespace)?.checks ?? []
        record.checks = record.checks.keepingStatus(of: current)
        record.isNodeCritical = changes.node(record.node, in: namespace)?.checks.status == .critical
        guard mayRestoreLoopbackChecks(of: record, current: current, isLocalClient: isLocalClient) else {
            return .requiresNode(record.node)
        }
        let unauthorized = authorizeProbes(
            &record.checks, of: record.checkSubject, current: current, isLocalClient: isLocalClient, in: namespace)
        let hasNoAgent = lacksAgent(record, in: namespace)

        var base: Registration = followingNode(saved, &record, in: namespace)
        if record.weight != savedWeight, saved.srvWeight != 0 { base.weight = record.weight }
        let registration = changes.registration(importing: record, from: base, lacksAgent: hasNoAgent, in: namespace)
        let intents = changes.heartbeatIntents(
            record.checks.idsWithNewTTL(comparedTo: current), node: record.node, service: record.storeID, from: current,
            to: record.checks, in: namespace)
        let warning =
            hasNoAgent
            ? "it is critical until node \(record.node) joins and runs its checks; start a node with that name within "
                + "72 hours, or register the service again"
            : unauthorized.map { Self.warning(unauthorized: $0, node: record.node) }
        return .write(registration, intents: intents, warning: warning)
    }

    package func conflict(revertingTo saved: Registration, after nodes: Set<String>, in namespace: Namespace) -> String?
    {
        guard var record = saved.instance.flatMap(ServiceRecord.init(importing:)) else { return nil }
        if !nodes.contains(record.node), changes.record(ofService: record.storeID, in: namespace) != nil,
            followingNode(saved, &record, in: namespace).host != saved.host
        {
            return "it has the address of its Consul node, which has moved"
        }
        return inventory.holders(ofChecks: record.checks.map(\.id), onNode: record.node, in: namespace)
            .first { $0.holder != .service(record.storeID) }.map { "the ID of its check \"\($0.id)\" is in use" }
    }

    package func lease(of restored: Registration) -> LeaseRequest {
        ConsulChanges.lease(from: nil, to: restored.instance.flatMap(ServiceRecord.init(importing:))?.checks ?? [])
    }

    /// Moves a service that uses its node's address, if a catalog node has moved and was not restored with it.
    private func followingNode(_ saved: Registration, _ record: inout ServiceRecord, in namespace: Namespace)
        -> Registration
    {
        guard record.address.isEmpty, let node = changes.node(record.node, in: namespace), !node.isOfAgent,
            node.name != agent.node, !node.address.isEmpty, node.address != record.nodeAddress
        else { return saved }
        record.nodeAddress = node.address
        record.port = saved.port
        var moved: Registration = saved
        moved.host = record.baseRegistration.host
        moved.instance = saved.instance?.replacing(endpoint: record.baseRegistration.instance?.endpoint)
        return moved
    }

    private static func warning(unauthorized check: String, node: String) -> String {
        "check \"\(check)\" may not probe loopback; if it must, register it again, or run the restore on node \(node) "
            + "through its loopback address"
    }

    /// Returns whether the service, or its node, has checks that only an agent that is not alive can update.
    private func lacksAgent(_ record: ServiceRecord, in namespace: Namespace) -> Bool {
        let checks = record.checks + (changes.node(record.node, in: namespace)?.checks ?? [])
        return checks.contains(where: \.isOfAgent) && membership.state(of: record.node) != .alive
    }

    /// Returns whether each check of a loopback address already exists, or the client could register it here.
    private func mayRestoreLoopbackChecks(of record: ServiceRecord, current: [Check], isLocalClient: Bool) -> Bool {
        let currentByID = current.byID
        return record.checks.allSatisfy { check in
            guard let target = ProbeDefinition(check)?.target(at: record.effectiveAddress, hasLocalRegistrant: false),
                target.needsLocalRegistrant, currentByID[check.id]?.hasSameProbe(as: check) != true
            else { return true }
            return record.node == agent.node && (isLocalClient || (try? targetPolicy.validate(target)) != nil)
        }
    }

    /// Replaces every claim of a local registrant, and makes the checks critical that no agent can run, such as
    /// scripts. Returns the ID of a check whose claim could not be confirmed.
    @discardableResult
    private func authorizeProbes(
        _ checks: inout [Check], of subject: CheckSubject, current: [Check], isLocalClient: Bool,
        in namespace: Namespace
    ) -> String? {
        var unauthorized: String?
        let currentByID = current.byID
        for (index, check) in checks.enumerated()
        where check.isOfAgent && check.ttl == nil && ProbeDefinition(check) == nil {
            checks[index].status = .critical
            checks[index].output = "Not probed: the definition is not a valid HTTP, TCP or gRPC check"
        }
        for (index, saved) in checks.enumerated()
        where saved.needsLocalRegistrant && CheckRegistrants.claimsLocal(saved) {
            var check = saved
            if isLocalClient, subject.node == agent.node {
                changes.registrants.markLocal(&check, of: subject, in: namespace)
            } else if let same = currentByID[check.id], same.hasSameProbe(as: check) {
                check.registrant = same.registrant
            } else {
                check.registrant = CheckRegistrants.remote
            }
            if check.registrant == CheckRegistrants.remote { unauthorized = check.id }
            checks[index] = check
        }
        return unauthorized
    }

    // MARK: Nodes and sessions

    /// Nodes precede sessions in key order, as an import needs.
    package func exportedRecord(_ entry: Entry) -> (field: String, value: JSONValue)? {
        guard var node = NodeRecord(entry) else {
            return Session(entry).map { ("consul_session", .object([("ID", .string($0.id))] + $0.fields)) }
        }
        node.checks = exported(node.checks, of: node.checkSubject, in: entry.namespace.with(.registrations))
        return ("consul_node", node.exported)
    }

    package func importRecord(
        field: String, value: JSONValue, isLocalClient: Bool, in namespace: Namespace
    ) async throws(APIError) {
        guard field == "consul_node" else { return try await importSession(value, in: namespace) }
        guard let saved = NodeRecord(saved: value) else {
            throw Self.invalid("consul_node: expected a name in Node, and valid Checks")
        }
        try await changes.change(node: saved.name, in: namespace, cause: .request, heartbeats: saved.checks.map(\.id)) {
            current in
            var node = saved
            authorizeProbes(
                &node.checks, of: saved.checkSubject, current: current?.checks ?? [], isLocalClient: isLocalClient,
                in: namespace)
            return node
        }
    }

    private func importSession(_ value: JSONValue, in namespace: Namespace) async throws(APIError) {
        guard let id = value.member("ID")?.stringValue, !id.isEmpty else {
            throw Self.invalid("consul_session: expected a string in ID")
        }
        guard keys.supportsConditionalWrites else {
            throw Self.invalid("consul_session: a gossip cluster has no sessions; use --store etcd")
        }
        let session = Session(id: id, stored: value)
        try session.checkTTL()
        try await changes.apply([session.intent(in: namespace, if: [])])
    }

    /// Writes a node from a backup. Checks that still exist keep their current status.
    ///
    /// A loopback check that the client may not authorize is restored, and becomes critical. Without it, the node's
    /// services would resolve whatever its result.
    package func restoreRecord(
        _ value: JSONValue, isDryRun: Bool, isLocalClient: Bool, in namespace: Namespace
    ) async throws(APIError) -> String? {
        guard let saved = NodeRecord(saved: value) else {
            throw APIError(.badRequest, "Invalid Consul node", detail: "expected a name in Node, and valid Checks")
        }
        var unauthorized: String?
        func restored(over current: NodeRecord?) -> NodeRecord {
            var node = saved
            node.checks = saved.checks.keepingStatus(of: current?.checks ?? [])
            unauthorized = authorizeProbes(
                &node.checks, of: saved.checkSubject, current: current?.checks ?? [], isLocalClient: isLocalClient,
                in: namespace)
            return node
        }
        let known = changes.node(saved.name, in: namespace)
        if isDryRun {
            _ = restored(over: known)
        } else {
            let started = saved.checks.idsWithNewTTL(comparedTo: known?.checks ?? [])
            try await changes.change(node: saved.name, in: namespace, cause: .request, heartbeats: started) {
                restored(over: $0)
            }
        }
        return unauthorized.map { Self.warning(unauthorized: $0, node: saved.name) }
    }

    /// Deletes a node's record and checks. Unlike a catalog deregistration, this keeps the services on the node.
    package func pruneRecord(named name: String, in namespace: Namespace) async throws(APIError) {
        // Lookups ignore case, so this may find a node that the restore has just written under another spelling.
        guard let node = changes.node(name, in: namespace), node.name == name else { return }
        if !node.checks.isEmpty {
            // Otherwise a critical node check would keep the remaining services unhealthy.
            try await changes.change(node: name, in: namespace, cause: .request) { _ in
                NodeRecord(name: node.name, address: node.address)
            }
        }
        try await changes.apply([.delete(namespace: namespace.with(.consul), key: NodeRecord.key(of: name))])
    }
}

extension NodeRecord {
    /// Unlike `init(stored:)`, this fails if a check is invalid.
    fileprivate init?(saved value: JSONValue) {
        guard let fields = JSONSlice(value.serialized())?.fields else { return nil }
        self.init(stored: fields)
        guard !name.isEmpty, checks.count == value.member("Checks")?.arrayValue?.count ?? 0 else { return nil }
    }
}

extension [Check] {
    /// These checks, with the status and output of the current check that has the same ID and probe.
    fileprivate func keepingStatus(of current: [Check]) -> [Check] {
        let currentByID = current.byID
        return map { saved in
            guard let same = currentByID[saved.id], same.hasSameProbe(as: saved) else { return saved }
            var check = saved
            (check.status, check.output) = (same.status, same.output)
            return check
        }
    }

    /// The checks whose TTL timer has to start or stop. A restore is not a heartbeat for the others.
    fileprivate func idsWithNewTTL(comparedTo current: [Check]) -> [String] {
        let currentByID = current.byID
        return filter { $0.ttl != currentByID[$0.id]?.ttl }.map(\.id)
    }
}
