package import HTTPServer
package import JSON
package import RegistryStore

/// Consul's state as `regdns export` reads it and `regdns import` writes it.
extension ConsulAPI {
    /// `InstanceAttributes.origin` of services registered through the Consul API.
    package static let origin = ServiceRecord.origin

    // MARK: Export

    /// The `extra` of a Consul service, with the registrant of each check in a form that another server understands.
    package func exportedExtra(of entry: Entry) -> [UInt8]? {
        guard ServiceRecord.hasActiveChecks(entry) || ServiceRecord.isOfAgent(entry),
            var record = ServiceRecord(consul: entry)
        else { return entry.instance?.extra }
        // The importing cluster may not have this agent, and must not mistake that for its failure.
        // Nor may it have the definition files, without which it would remove what they defined.
        (record.isOfAgent, record.isFromFile, record.agentDefinition) = (false, false, nil)
        record.checks = exported(record.checks, of: record.checkSubject, in: entry.namespace)
        return record.extra.serialized()
    }

    /// A registered node with its checks; nil for other entries of `Namespace.Kind.consul`.
    package func exportedNode(_ entry: Entry) -> JSONValue? {
        guard var node = NodeRecord(entry) else { return nil }
        node.checks = exported(node.checks, of: node.checkSubject, in: entry.namespace.with(.registrations))
        return node.exported
    }

    private func exported(_ checks: [Check], of subject: CheckSubject, in namespace: Namespace) -> [Check] {
        checks.map { stored in
            var check = stored
            check.isFromFile = false
            check.registrant = changes.registrants.exportedMark(of: stored, subject, in: namespace)
            return check
        }
    }

    /// A session; nil for other entries of `Namespace.Kind.consul`.
    package func exportedSession(_ entry: Entry) -> JSONValue? {
        Session(entry).map { .object([("ID", .string($0.id))] + $0.fields) }
    }

    /// Whether a key of the store is a key of Consul's KV API.
    package static func isKV(_ key: [UInt8]) -> Bool { KeyValues.name(ofKey: key) != nil }

    /// The flags and the lock of a KV key; nil if it has neither.
    package func exportedAttributes(ofKV key: [UInt8], in tenant: Namespace) -> JSONValue? {
        KeyValues.name(ofKey: key).flatMap { keys.attributes(of: $0, tenant).stored }
    }

    // MARK: Import

    private static func invalid(_ detail: String) -> APIError {
        APIError(.badRequest, "Invalid Consul entry", detail: detail)
    }

    /// Returns the name of the only member with this address, unless it is this node.
    package func otherMember(at host: ServiceHost) -> String? {
        let members = agent.members.all.filter { ServiceHost(text: $0.address).canonical == host.canonical }
        return members.count == 1 && members[0].name != agent.node ? members[0].name : nil
    }

    /// Writes an exported service and starts the heartbeats of its TTL checks.
    ///
    /// - Parameter isLocalRequest: whether the importing client is on this machine, as checks of loopback targets
    ///   require.
    package func importService(
        _ registration: Registration, lease: LeaseRequest, isLocalRequest: Bool, in namespace: Namespace
    ) async throws(APIError) {
        guard let instance = registration.instance, var record = ServiceRecord(importing: instance) else {
            throw Self.invalid("extra: expected the Node and ID that form the instance id, and valid Checks")
        }
        try Check.checkCount(record.checks.count)
        let known = changes.record(ofService: record.storeID, in: namespace)
        let current = known?.checks ?? []
        for check in record.checks { try checkTTLIsSupported(check) }
        guard mayRestoreLoopbackChecks(of: record, current: current, isLocalClient: isLocalRequest) else {
            throw Self.invalid(
                "only node \(record.node) may run its loopback check; run the import on that node through its "
                    + "loopback address")
        }
        record.readOwnerStatus(of: instance)
        let subject = record.checkSubject
        let unauthorized = authorizeProbes(
            &record.checks, of: subject, current: current, isLocalClient: isLocalRequest, in: namespace)
        if let unauthorized, record.node == agent.node {
            throw Self.invalid(
                "check \"\(unauthorized)\" probes loopback or a host name; run the import on the server's machine")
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

    /// - Parameter isLocalRequest: Whether the importing client is on this machine, as checks of loopback require.
    package func importNode(
        _ value: JSONValue, isLocalRequest: Bool, in namespace: Namespace
    ) async throws(APIError) {
        guard let saved = NodeRecord(stored: value), !saved.name.isEmpty,
            saved.checks.count == value.member("Checks")?.arrayValue?.count ?? 0
        else { throw Self.invalid("consul_node: expected a name in Node, and valid Checks") }
        try await changes.change(node: saved.name, in: namespace, cause: .request, heartbeats: saved.checks.map(\.id)) {
            current in
            var node = saved
            authorizeProbes(
                &node.checks, of: saved.checkSubject, current: current?.checks ?? [], isLocalClient: isLocalRequest,
                in: namespace)
            return node
        }
    }

    package func importSession(_ value: JSONValue, in namespace: Namespace) async throws(APIError) {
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

    /// Writes a KV key with its flags. A lock that is held on this server stays with its holder, and the exported lock
    /// is restored only if its session exists.
    package func importKV(
        _ key: [UInt8], value: [UInt8], attributes exported: JSONValue?, lease: LeaseRequest, in tenant: Namespace
    ) async throws(APIError) {
        guard let name = KeyValues.name(ofKey: key) else { throw KeyValues.missingName }
        let exported = KeyAttributes(stored: exported)
        try await changes.applyWithRetry {
            var attributes = keys.attributes(of: name, tenant)
            attributes.flags = exported.flags
            attributes.lockIndex = max(attributes.lockIndex, exported.lockIndex)
            if attributes.session == nil, let id = exported.session {
                attributes.setHolder(keys.session(id, tenant))
            }
            let put = Intent.put(namespace: keys.namespace(of: tenant), key: key, value: .bytes(value), lease: lease)
            return [put] + attributes.intents(KeyValues.attributesKey(of: name), in: tenant)
        }
    }
}
