import APISupport
import HTTPServer
import JSON
import RegistryStore

/// The catalog endpoints that write.
extension ConsulAPI {
    /// Handles `catalog/register`: registers a node that has no agent, and optionally a service and checks.
    func register(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let (body, namespace) = (try ServiceRecord.members(of: request.body), request.namespace)
        try BodyFields.catalogRegistration.validate(body)
        try agent.checkIsLocal(datacenter: try body.string("Datacenter"), for: request.namespace)
        let skipsNode = try body.bool("SkipNodeUpdate") ?? false
        let node = try nodeToRegister(body, skipsUpdate: skipsNode, in: namespace)
        var service = try body.object("Service").map { (service) throws(APIError) in
            try ServiceRecord(service, from: .catalog, on: node)
        }
        // The checks by service ID. Those of the node have an empty one.
        var checks: [String: [Check]] = [:]
        var seen: Set<String> = []
        // Of several checks with one ID, the last applies.
        for members in try Check.bodies(in: body).reversed() {
            let check = try Check(catalog: members, onNode: node.name)
            guard seen.insert(check.id).inserted else { continue }
            checks[try members.string("ServiceID") ?? "", default: []].insert(check, at: 0)
        }
        let checksByService = checks
        let nodeChecks = checks.removeValue(forKey: "") ?? []
        if let id = service?.id { service?.checks = checks.removeValue(forKey: id) ?? [] }
        for id in checks.keys { try await requireService(id, on: node, in: namespace) }

        try await write(
            node, checks: nodeChecks, skipsUpdate: skipsNode, isAlone: service == nil && checks.isEmpty, in: namespace)
        if let service {
            try await changes.register(service, replacesChecks: false, preservesStatus: false, in: namespace)
        }
        // One write per service, however many checks it gets.
        for (id, checks) in checks.sorted(by: { $0.key < $1.key }) {
            let storeID = ServiceRecord.storeID(node: node.name, id: id)
            try await changes.replace(checks: checks, ofService: storeID, in: namespace)
        }
        for (id, checks) in checksByService {
            let owner: CheckHolder =
                id.isEmpty ? .node(node.name) : .service(ServiceRecord.storeID(node: node.name, id: id))
            try await removeDuplicates(of: checks, ownedBy: owner, onNode: node.name, in: namespace)
        }
        return .boolean(true)
    }

    /// Writes the node of a registration. A scoped token can only add services to a node as it is.
    ///
    /// - Parameter isAlone: Whether the registration has nothing for a service.
    private func write(
        _ node: NodeRecord, checks: [Check], skipsUpdate: Bool, isAlone: Bool, in namespace: Namespace
    ) async throws(APIError) {
        guard ScopedAccess.current == nil else {
            return try ScopedAccess.require { access throws(RegistryError) in
                guard checks.isEmpty, !isAlone else { throw Self.nodeDenial }
                let existing: NodeRecord? = existingNode(named: node.name, in: namespace)
                if existing == nil || !skipsUpdate { try checkIsUnchanged(node, existing: existing, access) }
            }
        }
        try await releaseID(of: node, skipsUpdate: skipsUpdate, in: namespace)
        try await changes.change(node: node.name, in: namespace, cause: .request, heartbeats: checks.map(\.id)) {
            known in
            var changed = skipsUpdate ? known ?? node : node
            let oldChecks = known?.checks ?? []
            let byID = oldChecks.byID
            changed.checks = (oldChecks + checks.map { $0.writtenToCatalog(over: byID[$0.id]) }).withoutDuplicates
            return changed
        }
    }

    /// Handles `catalog/deregister`: removes a service, a check or a whole node.
    func deregister(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let (body, namespace) = (try ServiceRecord.members(of: request.body), request.namespace)
        try BodyFields.catalogDeregistration.validate(body)
        try agent.checkIsLocal(datacenter: try body.string("Datacenter"), for: request.namespace)
        guard let name = try body.nonEmptyString("Node") else { throw NodeRecord.missingName }
        // The response is a success even if there is nothing to remove, so a lagging mirror must not decide that.
        let known = try body.nonEmptyString("ServiceID").flatMap {
            changes.record(ofService: ServiceRecord.storeID(node: name, id: $0), in: namespace)
        }
        if known == nil { try await consistentReads?.catchUpWithCatalog(of: namespace) }
        // Earlier versions stored each service under the spelling that it was registered with.
        let spellings = Set([name, existingNode(named: name, in: namespace)?.name ?? name])
        for node in spellings.sorted() {
            if let service = try body.nonEmptyString("ServiceID") {
                if try await !changes.deregister(node: node, id: service, in: namespace) {
                    try await changes.deregisterUnseen(node: node, id: service, in: namespace)
                }
            } else if let check = try body.nonEmptyString("CheckID") {
                try await changes.remove(check: check, onNode: node, in: namespace)
            } else {
                try await changes.deregister(node: node, in: namespace)
            }
        }
        return .boolean(true)
    }

    func existingNode(named name: String, in namespace: Namespace) -> NodeRecord? {
        NodeLookup(registry: changes.registry, members: agent.members).node(named: name, in: namespace)
    }

    /// Reads the node of a registration. Node names are case-insensitive, but the IDs of services contain them, so an
    /// existing node retains its spelling.
    private func nodeToRegister(
        _ body: JSONMembers, skipsUpdate: Bool, in namespace: Namespace
    ) throws(APIError) -> NodeRecord {
        var node = try NodeRecord(body, requiresAddress: !skipsUpdate)
        if let existing = existingNode(named: node.name, in: namespace) {
            node.name = existing.name
            if skipsUpdate {
                node.address = existing.address
                // A member's `--locality` applies by address, so its services do not store it.
                node.locality = changes.node(existing.name, in: namespace)?.locality
            }
        }
        // A running agent determines its own address.
        if let member = agent.members.server(named: node.name), member.status == .alive {
            node.address = member.address
        }
        guard !node.address.isEmpty else {
            throw APIError(
                .badRequest, "Must provide node and address",
                detail: "Address: missing, and node \"\(node.name)\" is not registered")
        }
        return node
    }

    /// Removes the node that has the ID of `node` under another name. That is how Consul renames a node: its services
    /// and checks do not carry over. Throws if the name belongs to a running agent with another ID.
    private func releaseID(of node: NodeRecord, skipsUpdate: Bool, in namespace: Namespace) async throws(APIError) {
        guard !node.id.isEmpty else { return }
        if let existing = existingNode(named: node.name, in: namespace) {
            let id = existing.shownID
            guard !skipsUpdate, id.lowercased() != node.id.lowercased() else { return }
            guard existing.agentStatus != .alive else {
                throw APIError(
                    .internalServerError, "failed inserting node: Error while renaming Node ID: \"\(node.id)\"",
                    detail: "Node name \(node.name) is reserved by node \(id) with name \(node.name) "
                        + "(\(existing.address))")
            }
        }
        // Earlier versions let nodes share an ID, in which case it identifies none of them.
        let names = inventory.nodeNames(withID: node.id, in: namespace)
        guard names.count == 1, let name = names.first, agent.members.server(named: name) == nil else { return }
        try await changes.deregister(node: name, in: namespace)
    }

    /// Throws unless the service exists, so that a registration with a check for it fails before anything is written.
    private func requireService(_ id: String, on node: NodeRecord, in namespace: Namespace) async throws(APIError) {
        let storeID = ServiceRecord.storeID(node: node.name, id: id)
        try await changes.fetchMissing(storeID, in: namespace)
        guard changes.record(ofService: storeID, in: namespace) == nil else { return }
        if changes.registry.entry(namespace: namespace, id: storeID) != nil {
            throw changes.unknown(storeID: storeID, in: namespace)
        }
        throw APIError(
            .internalServerError, "failed inserting check: Missing service registration on node \"\(node.name)\"",
            detail: "ServiceID: \"\(id)\" is not registered")
    }
}
