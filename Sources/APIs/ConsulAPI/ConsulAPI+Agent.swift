import HTTPServer
import JSON
import RegistryStore

/// The agent and catalog endpoints that write.
extension ConsulAPI {
    private static let done = HTTPResponse(status: .ok)

    // MARK: Services

    func registerAtAgent(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let body = try ServiceRecord.members(of: request.body)
        var record = try ServiceRecord(body, nameMember: "Name", on: changes.agentNode)
        record.isOfAgent = true
        try record.readChecks(body)
        for (index, check) in record.checks.enumerated() {
            record.checks[index] = try admit(check, of: record.checkSubject, request)
        }
        let replaces = try request.boolean("replace-existing-checks") ?? false
        try await changes.register(record, replacesChecks: replaces, in: request.namespace)
        return Self.done
    }

    func deregisterAtAgent(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        guard try await changes.deregister(node: agent.node, id: request.name, in: request.namespace) else {
            throw ConsulChanges.unknown(service: request.name)
        }
        return Self.done
    }

    /// Rejects a TTL check if the store cannot persist its heartbeats. Otherwise the service would be registered and
    /// stay critical.
    func checkTTLIsSupported(_ check: Check) throws(APIError) {
        guard check.ttl != nil, changes.writer.takesSingleWrites else { return }
        throw APIError(
            .badRequest, "Invalid check",
            detail:
                "TTL checks need --store etcd or memory; use an HTTP, TCP or GRPC check instead")
    }

    /// Validates a new check and returns it as it is to be stored.
    private func admit(_ check: Check, of subject: CheckSubject, _ request: ConsulRequest) throws(APIError) -> Check {
        try checkTTLIsSupported(check)
        guard check.ttl == nil else { return check }
        guard let probe = ProbeDefinition(check) else {
            throw APIError(
                .badRequest, "Invalid check",
                detail: "expected an http:// or https:// URL in HTTP, or host:port in TCP or GRPC")
        }
        try probe.validate(at: subject.address, isLocalRequest: request.isLocalRequest, policy: targetPolicy)
        var check = check
        if request.isLocalRequest {
            changes.registrants.markLocal(&check, of: subject, in: request.namespace)
        } else if probe.needsLocalRegistrant {
            check.registrant = CheckRegistrants.remote
        }
        return check
    }

    /// Turns maintenance mode on or off. It is a critical check that hides a service, or all services of a node.
    func maintain(
        _ request: ConsulRequest, _ holder: CheckHolder, id: String, name: String
    ) async throws(APIError) -> HTTPResponse {
        guard request.value("enable")?.isEmpty == false, let isOn = try request.boolean("enable") else {
            throw APIError(.badRequest, "Missing value for enable", detail: "expected true or false")
        }
        let reason = request.value("reason") ?? ""
        let check = Check(
            id: id, name: name, status: .critical, output: reason.isEmpty ? "Maintenance mode is enabled" : reason)
        try await changes.set(check: isOn ? check : nil, id: id, of: holder, in: request.namespace)
        return Self.done
    }

    // MARK: Checks

    func registerCheck(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let body = try ServiceRecord.members(of: request.body)
        var check = try Check(body, id: nil, name: nil, isOfAgent: true)
        try checkTTLIsSupported(check)
        let service = try body.string("ServiceID") ?? ""
        let storeID = ServiceRecord.storeID(node: agent.node, id: service)
        let holder = service.isEmpty ? CheckHolder.node(agent.node) : .service(storeID)
        if service.isEmpty {
            check = try admit(check, of: changes.agentNode.checkSubject, request)
        } else if check.ttl == nil {
            guard let record = changes.record(ofService: storeID, in: request.namespace) else {
                throw ConsulChanges.unknown(service: service)
            }
            check = try admit(check, of: record.checkSubject, request)
        }
        try await changes.set(check: check, id: check.id, of: holder, in: request.namespace)
        return Self.done
    }

    func deregisterCheck(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        guard let holder = inventory.holder(ofCheck: request.name, in: request.namespace) else {
            throw ConsulChanges.unknown(check: request.name)
        }
        try await changes.set(check: nil, id: request.name, of: holder, in: request.namespace)
        return Self.done
    }

    func updateCheck(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let body = try ServiceRecord.members(of: request.body)
        guard let status = try Check.status(try body.string("Status")) else {
            throw APIError(.badRequest, "Invalid check status", detail: "Status: missing")
        }
        return try await set(status, try body.string("Output") ?? "", ofCheck: request.name, request)
    }

    /// Handles a TTL check's heartbeat.
    func set(
        _ status: Check.Status, _ output: String, ofCheck id: String, _ request: ConsulRequest
    ) async throws(APIError) -> HTTPResponse {
        guard let holder = inventory.holder(ofCheck: id, in: request.namespace) else {
            throw ConsulChanges.unknown(check: id)
        }
        try await changes.edit(check: id, of: holder, in: request.namespace, cause: .heartbeat) {
            (check) throws(APIError) in
            guard check.ttl != nil else {
                throw APIError(
                    .badRequest, "CheckID \"\(id)\" does not have associated TTL",
                    detail: "only the status of a TTL check can be set")
            }
            (check.status, check.output) = (status, Check.truncated(output: output))
        }
        return Self.done
    }

    // MARK: The catalog

    /// Handles `catalog/register`: registers a node that has no agent, and optionally a service and checks.
    func register(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let body = try ServiceRecord.members(of: request.body)
        try ConsulRequest.check(datacenter: try body.string("Datacenter"), is: agent.datacenter)
        let skipsNode = try body.bool("SkipNodeUpdate") ?? false
        var node = try NodeRecord(body, requiresAddress: !skipsNode)
        if node.address.isEmpty { node.address = try address(ofNode: node.name, in: request.namespace) }
        let service = try body.object("Service").map { (service) throws(APIError) in
            try ServiceRecord(service, nameMember: "Service", on: node)
        }
        var checks: [(check: Check, service: String)] = []
        for members in try Check.bodies(in: body) {
            let check = try Check(members, id: nil, name: try members.string("CheckID"), isOfAgent: false)
            checks.append((check, try members.string("ServiceID") ?? ""))
        }
        let ofNode = checks.filter { $0.service.isEmpty }.map(\.check)
        try await changes.change(node: node.name, in: request.namespace, cause: .request) { known in
            var changed = skipsNode ? known ?? node : node
            changed.checks = ((known?.checks ?? []) + ofNode).withoutDuplicates
            return changed
        }
        var ofServices = checks.filter { !$0.service.isEmpty }
        if var record = service {
            record.checks = ofServices.filter { $0.service == record.id }.map(\.check)
            ofServices.removeAll { $0.service == record.id }
            try await changes.register(record, replacesChecks: false, preservesStatus: false, in: request.namespace)
        }
        // One write per service, however many checks it gets.
        for (service, checks) in Dictionary(grouping: ofServices, by: \.service).sorted(by: { $0.key < $1.key }) {
            let storeID = ServiceRecord.storeID(node: node.name, id: service)
            try await changes.replace(checks: checks.map(\.check), ofService: storeID, in: request.namespace)
        }
        return .boolean(true)
    }

    /// Returns the address of an existing node, for a registration with `SkipNodeUpdate` that has none.
    private func address(ofNode name: String, in namespace: Namespace) throws(APIError) -> String {
        if let node = changes.node(name, in: namespace) { return node.address }
        if name == agent.node { return agent.address }
        throw APIError(
            .badRequest, "Must provide node and address",
            detail: "Address: missing, and node \"\(name)\" is not registered")
    }

    /// Handles `catalog/deregister`: removes a service, a check or a whole node.
    func deregister(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let body = try ServiceRecord.members(of: request.body)
        try ConsulRequest.check(datacenter: try body.string("Datacenter"), is: agent.datacenter)
        guard let node = try body.string("Node"), !node.isEmpty else {
            throw APIError(.badRequest, "Must provide node", detail: "Node: missing or empty")
        }
        if let service = try body.string("ServiceID"), !service.isEmpty {
            if try await !changes.deregister(node: node, id: service, in: request.namespace) {
                try await changes.deregisterUnseen(node: node, id: service, in: request.namespace)
            }
        } else if let check = try body.string("CheckID"), !check.isEmpty {
            try await changes.remove(check: check, onNode: node, in: request.namespace)
        } else {
            try await changes.deregister(node: node, in: request.namespace)
        }
        return .boolean(true)
    }
}

/// The agent's description of itself.
