package import APISupport
import HTTPServer
import JSON
package import RegistryStore

/// What a scoped token may do with Consul's checks, sessions and nodes.
extension ConsulAPI: ScopedAccess.Rule {
    /// The operations, other than transactions, that scoped tokens may call.
    static let scopedOperations: [String] = [
        "AgentServices", "AgentChecks", "AgentService", "AgentRegister", "AgentDeregister", "AgentMaintenance",
        "AgentRegisterCheck", "AgentDeregisterCheck", "AgentCheck", "AgentHealth", "AgentSelf", "AgentMembers",
        "CatalogRegister", "CatalogDeregister", "ListServices", "ListNodes", "GetService", "GetNode", "GetHealth",
        "GetChecks", "GetNodeChecks", "GetState", "ListDatacenters", "GetKey", "PutKey", "DeleteKey", "CreateSession",
        "RenewSession", "DestroySession", "GetSession", "ListSessions", "Leader", "Peers", "RaftConfiguration",
        "Coordinates",
    ]

    /// A check's ID is unique on its node, so a new check must not take that of the node or of another service. An
    /// imported service must not change the address of a node that other services use.
    package func check(
        _ registration: Registration, over previous: Entry?, _ access: ScopedAccess
    ) throws(RegistryError) {
        guard let instance = registration.instance, instance.origin == ServiceRecord.origin,
            let record = ServiceRecord(importing: instance)
        else { return }
        let old: ServiceRecord? = previous.flatMap { ServiceRecord(consul: $0) }
        if record.node != agent.node, record.nodeAddress != old?.nodeAddress,
            existingNode(named: record.node, in: access.namespace) == nil
        {
            try checkIsUnchanged(NodeRecord(name: record.node, address: record.nodeAddress), existing: nil, access)
        }
        let known: [String: Check] = old?.checks.byID ?? [:]
        let added: [Check] = record.checks.filter { known[$0.id] == nil }
        for check in added where check.id != Check.serviceMaintenance + record.id {
            guard check.isMaintenance || check.id.lowercased() == Check.agentFailure.id.lowercased() else { continue }
            throw Self.nodeDenial
        }
        for (_, holder) in inventory.holders(ofChecks: added.map(\.id), onNode: record.node, in: access.namespace) {
            try Self.check(holder, access)
        }
    }

    package func check(
        key: [UInt8], value: [UInt8]?, in namespace: Namespace, _ access: ScopedAccess
    ) throws(RegistryError) -> Bool {
        guard namespace.kind == .consul else { return false }
        if let name = KeyValues.name(ofKey: key) ?? KeyValues.name(ofAttributes: key) {
            try access.checkWrite(key: KeyValues.key(of: name))
            return true
        }
        let previous: Entry? = access.registry.entry(namespace: namespace, key: key)
        if Session.keys.contains(key) {
            let new: Session? = value.flatMap { try? JSONValue.parse($0) }.map { Session(id: "", stored: $0) }
            for case let session? in [previous.flatMap { Session($0) }, new] { try session.checkOwner(access) }
        } else if CheckHeartbeat.isHeartbeat(key: key) {
            for case let service? in [previous?.storedValue, value] {
                try Self.check(service.isEmpty ? .node("") : .service(String(decoding: service, as: UTF8.self)), access)
            }
        } else {
            throw Self.nodeDenial
        }
        return true
    }

    /// Throws unless the checks of `holder` are the token's.
    static func check(_ holder: CheckHolder, _ access: ScopedAccess) throws(RegistryError) {
        guard case .service(let id) = holder else { throw nodeDenial }
        try access.check(instanceID: id)
    }

    /// Throws if a catalog registration would change its node, which all of the node's services share.
    ///
    /// - Parameter existing: Nil unless the node is registered or is a member.
    func checkIsUnchanged(
        _ node: NodeRecord, existing: NodeRecord?, _ access: ScopedAccess
    ) throws(RegistryError) {
        let hasSameFields: Bool =
            (node.id.isEmpty || node.id.lowercased() == existing?.shownID.lowercased())
            && node.meta.allSatisfy { pair in existing?.meta.contains { $0 == pair } ?? false }
            && (node.locality == nil || node.locality == existing?.locality)
            && (node.taggedAddresses == nil || node.taggedAddresses == existing?.taggedAddresses)
        guard hasSameFields, existing == nil || existing?.address == node.address else { throw Self.nodeDenial }
        guard existing == nil else { return }
        // Without a record, the node has the address that its services give it.
        let index: NodeInstances = catalog.summary.nodeInstances.current(access.namespace)
        for entry in index.instances(onNode: node.name.lowercased(), of: access.namespace)
        where !access.scope.includes(entry) {
            guard ServiceRecord(entry)?.nodeAddress == node.address else { throw Self.nodeDenial }
        }
    }

    static let nodeDenial: RegistryError = .needsUnscopedToken("changing a node, its checks or its maintenance mode")
}

extension Session {
    /// Throws unless the token may write every key that the session's creator could lock with it.
    func checkOwner(_ access: ScopedAccess) throws(RegistryError) {
        guard let keyPrefixes else { throw .needsUnscopedToken("the session of a token without a scope") }
        guard !keyPrefixes.isEmpty else { throw .denied(key: KeyValues.key(of: [])) }
        for prefix in keyPrefixes where !access.scope.includes(key: Array(prefix.utf8)) {
            throw .denied(key: Array(prefix.utf8))
        }
    }
}

extension KeyValues {
    /// Throws unless the request's token allows the operations, whether or not they turn out to change anything.
    /// Any prefix may be listed, because lists pass through `readable(_:)`.
    func checkScope(of operations: [KeyOperation], in tenant: Namespace) throws(APIError) {
        try ScopedAccess.require { access throws(RegistryError) in
            for operation in operations where operation.verb != .getTree {
                let key: [UInt8] = Self.fullKey(of: operation.key.utf8)
                guard access.scope.includes(key: key) else { throw .denied(key: key) }
                guard operation.verb?.isWrite == true else { continue }
                try access.checkIsWritable()
                if operation.verb == .lock { try session(operation.session, tenant)?.checkOwner(access) }
            }
        }
    }

    /// Returns the value entries that the request's token may read.
    static func readable(_ entries: [Entry]) -> [Entry] {
        guard let scope = ScopedAccess.current?.scope else { return entries }
        return entries.filter { scope.includes(key: fullKey(of: name(of: $0))) }
    }
}
