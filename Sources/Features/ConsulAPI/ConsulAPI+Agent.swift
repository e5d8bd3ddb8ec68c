import APISupport
import HTTPServer
import HealthChecks
import JSON
import RegistryStore

/// The agent endpoints that write.
extension ConsulAPI {
    private static let done = HTTPResponse(status: .ok)

    // MARK: Services

    func registerAtAgent(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let record = try ServiceRecord(try ServiceRecord.members(of: request.body), from: .agent, on: changes.agentNode)
        try await register(
            record, replacesChecks: try request.boolean("replace-existing-checks") ?? false,
            isLocalClient: request.isLocalRequest, in: request.namespace)
        return Self.done
    }

    /// Registers a service at this agent.
    func register(
        _ record: ServiceRecord, replacesChecks: Bool, isLocalClient: Bool, in namespace: Namespace
    ) async throws(APIError) {
        var record = record
        for (index, check) in record.checks.enumerated() {
            record.checks[index] = try admit(check, of: record.checkSubject, isLocalClient: isLocalClient, namespace)
        }
        try await changes.register(record, replacesChecks: replacesChecks, in: namespace)
        try await removeDuplicates(
            of: record.checks, ownedBy: .service(record.storeID), onNode: agent.node, in: namespace)
    }

    func deregisterAtAgent(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        guard try await changes.deregister(node: agent.node, id: request.name, in: request.namespace) else {
            throw ConsulChanges.unknown(service: request.name)
        }
        return Self.done
    }

    // MARK: Maintenance

    func setServiceMaintenance(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        guard !request.name.isEmpty else { throw APIError(.badRequest, "Missing service ID", detail: "") }
        let storeID = ServiceRecord.storeID(node: agent.node, id: request.name)
        do throws(APIError) {
            return try await setMaintenance(
                request, of: .service(storeID), id: Check.serviceMaintenance + request.name,
                name: Check.serviceMaintenanceName)
        } catch  where error.status == .notFound {
            throw APIError(.notFound, "No service registered with ID \"\(request.name)\"", detail: error.detail)
        }
    }

    func setNodeMaintenance(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        try await setMaintenance(
            request, of: .node(agent.node), id: Check.nodeMaintenance, name: "Node Maintenance Mode")
    }

    /// Turns maintenance mode on or off. It is a critical check that hides a service, or all services of a node.
    private func setMaintenance(
        _ request: ConsulRequest, of holder: CheckHolder, id: String, name: String
    ) async throws(APIError) -> HTTPResponse {
        try ScopedAccess.require { access throws(RegistryError) in try Self.check(holder, access) }
        guard let text = request.value("enable") else {
            throw APIError(.badRequest, "Missing value for enable", detail: "expected true or false")
        }
        guard !text.isEmpty, let isOn = try? request.boolean("enable") else {
            throw APIError(.badRequest, "Invalid value for enable: \"\(text)\"", detail: "expected true or false")
        }
        let reason = request.value("reason") ?? ""
        // Consul's tools read the reason from `Notes`. The other APIs of regdns show the output.
        var check = Check(
            id: id, name: name, status: .critical, output: reason.isEmpty ? "Maintenance mode is enabled" : reason)
        let subject = id == Check.nodeMaintenance ? "node" : "service"
        check.notes =
            reason.isEmpty
            ? "Maintenance mode is enabled for this \(subject), but no reason was provided. This is a default message."
            : reason
        check.declaredType = Check.maintenanceType
        try await changes.set(check: isOn ? check : nil, id: id, of: holder, in: request.namespace)
        return Self.done
    }

    // MARK: Checks

    func registerCheck(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let body = try ServiceRecord.members(of: request.body)
        try await register(
            try Check(agent: body, id: nil, name: nil), ofService: try body.nonEmptyString("ServiceID"),
            isLocalClient: request.isLocalRequest, in: request.namespace)
        return Self.done
    }

    /// Registers a check at this agent.
    ///
    /// - Parameter service: The ID of its service; nil for a check of the node.
    func register(
        _ check: Check, ofService service: String?, isLocalClient: Bool, in namespace: Namespace
    ) async throws(APIError) {
        try checkTTLIsSupported(check)
        var (holder, subject) = (CheckHolder.node(agent.node), changes.agentNode.checkSubject)
        if let service {
            let storeID = ServiceRecord.storeID(node: agent.node, id: service)
            try await changes.fetchMissing(storeID, in: namespace)
            guard let record = changes.record(ofService: storeID, in: namespace) else {
                let error = changes.unknown(storeID: storeID, in: namespace)
                guard error.status == .notFound else { throw error }
                throw APIError(.notFound, "ServiceID \"\(service)\" does not exist", detail: error.detail)
            }
            (holder, subject) = (.service(storeID), record.checkSubject)
        }
        let check = try admit(check, of: subject, isLocalClient: isLocalClient, namespace)
        try await changes.set(check: check, id: check.id, of: holder, in: namespace)
        try await removeDuplicates(of: [check], ownedBy: holder, onNode: agent.node, in: namespace)
    }

    /// A check's ID is unique on its node, so registering it for one service or for the node takes it from any other.
    func removeDuplicates(
        of checks: [Check], ownedBy owner: CheckHolder, onNode node: String, in namespace: Namespace
    ) async throws(APIError) {
        for (id, holder) in inventory.holders(ofChecks: checks.map(\.id), onNode: node, in: namespace)
        where holder != owner {
            do throws(APIError) {
                try await changes.set(check: nil, id: id, of: holder, in: namespace)
            } catch  where error.status == .notFound {
                // The other service has just been deregistered.
            }
            await Task.yield()
        }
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
    private func admit(
        _ check: Check, of subject: CheckSubject, isLocalClient: Bool, _ namespace: Namespace
    ) throws(APIError) -> Check {
        try checkTTLIsSupported(check)
        try check.validateTarget(at: subject.address, isLocalClient: isLocalClient, policy: targetPolicy)
        var check = check
        if isLocalClient {
            changes.registrants.markLocal(&check, of: subject, in: namespace)
        } else if check.needsLocalRegistrant {
            check.registrant = CheckRegistrants.remote
        }
        return check
    }

    func deregisterCheck(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        guard let holder = inventory.holder(ofCheck: request.name, in: request.namespace) else {
            throw ConsulChanges.unknown(check: request.name)
        }
        try await changes.set(check: nil, id: request.name, of: holder, in: request.namespace)
        return Self.done
    }

    func updateCheck(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let (status, output) = try Self.checkUpdate(in: request)
        return try await set(status, output, ofCheck: request.name, request)
    }

    static func checkUpdate(in request: ConsulRequest) throws(APIError) -> (status: Check.Status, output: String) {
        let body = try ServiceRecord.members(of: request.body)
        try BodyFields.checkUpdate.validate(body)
        let text = try body.string("Status") ?? ""
        guard let status = Check.Status(rawValue: text) else {
            throw APIError(
                .badRequest, "Invalid check status: '\(text.prefix(60))'",
                detail: "expected passing, warning or critical")
        }
        return (status, try body.string("Output") ?? "")
    }

    /// The TTL check of a discovered container has the ID that Registrator would give it in Consul. Returns the
    /// instance that such an ID names.
    static func containerID(ofCheck id: String) -> String? {
        let prefix = "service:"
        return id.hasPrefix(prefix) ? String(Substring(id.utf8.dropFirst(prefix.utf8.count))) : nil
    }

    /// Handles a TTL check's heartbeat.
    func set(
        _ status: Check.Status, _ output: String, ofCheck id: String, _ request: ConsulRequest
    ) async throws(APIError) -> HTTPResponse {
        try ScopedAccess.require { access throws(RegistryError) in
            // A heartbeat may need no write, and that of a discovered container does not pass through the writer.
            if let holder = inventory.holder(ofCheck: id, in: request.namespace) { try Self.check(holder, access) }
            if let containerID = Self.containerID(ofCheck: id) { try access.check(instanceID: containerID) }
        }
        let output: String = changes.registry.affordable(output: output, in: request.namespace)
        if let containerID = Self.containerID(ofCheck: id), let state = HealthState(rawValue: status.rawValue),
            checks.running.report(state, output: output, of: containerID, in: request.namespace)
        {
            return Self.done
        }
        guard let holder = inventory.holder(ofCheck: id, in: request.namespace) else {
            throw ConsulChanges.unknown(check: id)
        }
        try await changes.edit(check: id, of: holder, in: request.namespace, cause: .heartbeat) {
            (check) throws(APIError) in
            guard check.ttl != nil else {
                throw APIError(
                    .internalServerError, "CheckID \"\(id)\" does not have associated TTL",
                    detail: "only the status of a TTL check can be set")
            }
            check.report(status, output: output)
        }
        return Self.done
    }
}
