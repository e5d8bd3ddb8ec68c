import HTTPClient
import NIOHTTP1

extension RegdnsClient {
    /// The result of a registration.
    public struct Grant: Hashable, Sendable {
        /// The instance's id.
        public let id: String
        /// The granted lease, or nil if the instance stays until it is deregistered.
        public let lease: Duration?
        /// The instance's DNS names. Empty if it resolves under its service name as expected.
        public let names: [String]
        /// The reason that the instance does not resolve in DNS, if the server reported one.
        public let dnsReason: String?
        /// The instance's health, or nil if it has no checks and is not drained.
        public let health: ServiceHealth?
        /// The instance of another service that had the same ID, if any. Earlier releases of the server omit it.
        public internal(set) var replaced: ReplacedInstance?
        /// Whether the server recorded the request's holder, which earlier releases do not.
        var isHeld: Bool = false
    }

    /// An instance that a registration replaced, because it had the same ID.
    public struct ReplacedInstance: Hashable, Sendable {
        /// The name of its service.
        public let service: String
        /// Its address.
        public let endpoint: String
    }

    /// One instance to renew. With a holder, it is renewed only if it is still that holder's.
    struct Renewal: Sendable {
        let id: String
        var holder: String?
    }

    private func path(_ id: String) -> String { "/api/v1/instances/\(PercentEncoding.part(id))" }

    // MARK: Lookup

    /// Returns the currently registered instances.
    ///
    /// - Parameters:
    ///   - service: The service name, or nil for all services.
    ///   - tags: Tags that every returned instance must have.
    ///   - status: The status to filter by, or nil for any status.
    public func instances(
        of service: String? = nil, tags: [String] = [], status: InstanceStatus? = .up
    ) async throws(RegdnsError) -> [ServiceInstance] {
        // External registries spell `UP` in other letter cases, which the server's filter does not match.
        guard status == .up else { return try await instances(of: service, tags: tags, exactly: status) }
        return try await instances(of: service, tags: tags, exactly: nil).filter(\.isUp)
    }

    /// Returns the instances that match the server's own status filter.
    package func instances(
        of service: String?, tags: [String], exactly status: InstanceStatus?
    ) async throws(RegdnsError) -> [ServiceInstance] {
        try await Self.instances(of: service, tags: tags, status: status) { path throws(RegdnsError) in
            try await servers.send(.GET, path)
        }
    }

    /// Lists instances through `send`, so that the caller chooses which servers are queried.
    ///
    /// - Parameter send: Sends a GET to one server, or to the first that responds.
    static func instances(
        of service: String?, tags: [String], status: InstanceStatus?,
        _ send: (String) async throws(RegdnsError) -> (reply: HTTPReply, link: ServerLink)
    ) async throws(RegdnsError) -> [ServiceInstance] {
        var query: [String] = []
        if let service { query.append("service_name=\(PercentEncoding.part(service))") }
        if !tags.isEmpty { query.append("tags=" + tags.map(PercentEncoding.part).joined(separator: ",")) }
        // Without a status filter, the server would omit instances that are not up.
        query.append("status=\(PercentEncoding.part(status?.rawValue ?? "ALL"))")
        let path = "/api/v1/instances?" + query.joined(separator: "&") + "&fields=\(basicFields),dns,dns_reason"
        var (reply, link) = try await send(path + ",dns_names,\(healthFields)")
        // Older servers reject the fields that they do not know, and some nodes may not have been upgraded.
        if reply.status == 400 { (reply, link) = try await send(path + ",dns_names") }
        if reply.status == 400 { (reply, link) = try await send(path) }
        guard let list = try link.document(reply).member("instances")?.arrayValue else {
            throw link.unexpected(reply, "has no \"instances\" field")
        }
        return list.compactMap(ServiceInstance.init)
    }

    /// Returns the instance with this ID, or nil if there is none.
    public func instance(_ id: String) async throws(RegdnsError) -> ServiceInstance? {
        let (reply, link) = try await servers.send(.GET, path(id))
        if Self.isGone(reply) { return nil }
        return ServiceInstance(try link.document(reply))
    }

    /// Returns an instance with the fields that it has in a list, or nil if there is none.
    ///
    /// - Parameter withDNS: Whether to include its names and its share of the responses. Under a routing policy, the
    ///   server must read the whole service for that.
    package func listedInstance(_ id: String, withDNS: Bool) async throws(RegdnsError) -> ServiceInstance? {
        let fields: String = "\(Self.basicFields),\(Self.healthFields)" + (withDNS ? ",dns,dns_reason,dns_names" : "")
        let (reply, link) = try await servers.send(.GET, path(id) + "?fields=" + fields)
        return Self.isGone(reply) ? nil : ServiceInstance(try link.document(reply))
    }

    private static let basicFields: String =
        "service_name,ttl,status,metadata,last_heartbeat,tags,priority,weight,text,ttl_answer"
    private static let healthFields: String = "checks,health,owner_status"

    /// The names of all services that have instances.
    public func services() async throws(RegdnsError) -> [String] {
        try await document("/api/v1/services").member("services")?.arrayValue?.compactMap(\.stringValue) ?? []
    }

    // MARK: Registration

    /// Registers an instance without sending heartbeats for it. Use ``register(_:)`` for automatic heartbeats.
    ///
    /// - Throws: `refused` if the instance has checks and the server is too old to run them. The instance is then
    ///   deregistered.
    public func registerOnce(_ instance: NewInstance) async throws(RegdnsError) -> Grant {
        try await registerOnce(instance, adding: [])
    }

    /// - Parameter fields: Further fields of the request body.
    func registerOnce(_ instance: NewInstance, adding fields: [(String, JSONValue)]) async throws(RegdnsError) -> Grant
    {
        var body: JSONValue = instance.json
        if case .object(let members) = body { body = .object(members + fields) }
        let (reply, link) = try await servers.send(.POST, "/api/v1/instances", json: body.serialized())
        let grant = try self.grant(reply, link)
        if instance.locality?.isEmpty == false, try link.document(reply).member("locality") == nil {
            report(RegdnsNotice(.localityIgnored, id: grant.id, server: link.address.description))
        }
        if !instance.checks.isEmpty {
            try await confirmChecks(of: grant.id, reply: reply, link: link, deregistersOnFailure: true)
        }
        return grant
    }

    /// Decodes the response to a registration, and reports an instance that it replaced.
    private func grant(_ reply: HTTPReply, _ link: ServerLink) throws(RegdnsError) -> Grant {
        let json = try link.document(reply)
        guard let id = json.member("id")?.stringValue else { throw link.unexpected(reply, "has no \"id\" field") }
        let replaced: ReplacedInstance? = json.member("replaced").map {
            ReplacedInstance(
                service: $0.text("service_name"),
                endpoint: $0.text("endpoint"))
        }
        if let replaced {
            var notice = RegdnsNotice(.replacedInstance, id: id, server: link.address.description)
            notice.replaced = replaced
            report(notice)
        }
        return Grant(
            id: id, lease: json.member("ttl")?.int64Value.map { .seconds($0) },
            names: json.strings("dns_names"),
            dnsReason: json.member("dns_reason")?.stringValue,
            health: json.member("health").flatMap { ServiceHealth($0, of: id) }, replaced: replaced,
            isHeld: json.member("holders") != nil)
    }

    /// Sends a heartbeat, which resets the lease to its full length.
    ///
    /// - Throws: `gone` if the instance does not exist and must be registered again.
    public func renew(_ id: String) async throws(RegdnsError) { try await renew(Renewal(id: id), servers) }

    private func renew(_ renewal: Renewal, _ servers: ServerLinks) async throws(RegdnsError) {
        let query: String = renewal.holder.map { "?holder=\($0)" } ?? ""
        let (reply, link) = try await servers.send(.PUT, path(renewal.id) + "/heartbeat" + query)
        _ = try link.accepted(reply)
    }

    /// Sends heartbeats for several instances, up to 1,000 per request.
    ///
    /// - Returns: The IDs that no longer exist and must be registered again. All others were renewed.
    public func renew(_ ids: [String]) async throws(RegdnsError) -> [String] {
        try await renew(ids.map { Renewal(id: $0) }, servers)
    }

    func renew(_ renewals: [Renewal], _ servers: ServerLinks) async throws(RegdnsError) -> [String] {
        var gone: [String] = []
        for start in stride(from: 0, to: renewals.count, by: HeartbeatBatcher.max) {
            let part = Array(renewals[start..<min(start + HeartbeatBatcher.max, renewals.count)])
            if part.count == 1 {
                gone += try await renewSingly(part, servers)
                continue
            }
            var fields: [(String, JSONValue)] = [("ids", .array(part.map { .string($0.id) }))]
            if part.contains(where: { $0.holder != nil }) {
                fields.append(("holders", .array(part.map { .string($0.holder ?? "") })))
            }
            let body = JSONValue.object(fields).serialized()
            let (reply, link) = try await servers.send(.POST, "/api/v1/heartbeats", json: body)
            // Older servers lack the batch endpoint.
            if reply.status == 404 {
                gone += try await renewSingly(part, servers)
            } else if let list = try link.document(reply).member("gone")?.arrayValue {
                gone += list.compactMap(\.stringValue)
            } else {
                throw link.unexpected(reply, "has no \"gone\" field")
            }
        }
        return gone
    }

    /// Sends one request per ID, a few at a time.
    private func renewSingly(_ renewals: [Renewal], _ servers: ServerLinks) async throws(RegdnsError) -> [String] {
        let lanes = min(8, renewals.count)
        let results = await withTaskGroup(of: Result<[String], RegdnsError>.self) { group in
            for lane in 0..<lanes {
                group.addTask {
                    var gone: [String] = []
                    for index in stride(from: lane, to: renewals.count, by: lanes) {
                        do throws(RegdnsError) {
                            try await renew(renewals[index], servers)
                        } catch {
                            guard error.code == .gone else { return .failure(error) }
                            gone.append(renewals[index].id)
                        }
                    }
                    return .success(gone)
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        var gone: [String] = []
        for result in results { gone += try result.get() }
        return gone
    }

    /// Replaces the instance with this ID.
    ///
    /// - Throws: `gone` if it does not exist.
    @discardableResult
    public func replace(_ id: String, with instance: NewInstance) async throws(RegdnsError) -> Grant {
        var instance = instance
        instance.id = id
        let (reply, link) = try await servers.send(.PUT, path(id), json: instance.json.serialized())
        let grant = try self.grant(reply, link)
        if !instance.checks.isEmpty {
            try await confirmChecks(of: id, reply: reply, link: link, deregistersOnFailure: false)
        }
        return grant
    }

    /// Changes the weight, priority, tags or TTL of an instance, until it is registered again.
    ///
    /// - Returns: The changed instance.
    /// - Throws: `gone` if it does not exist, and `refused` if it belongs to a source or an etcd client, or if the
    ///   server runs release 0.3.0 or earlier.
    @discardableResult
    public func update(_ id: String, with update: InstanceUpdate) async throws(RegdnsError) -> ServiceInstance {
        let (reply, link) = try await servers.send(.PATCH, path(id), json: update.json.serialized())
        guard reply.status != 405 else {
            throw Self.unsupported("cannot change single fields, because it runs an earlier release", link, status: 405)
        }
        guard let changed = ServiceInstance(try link.document(reply)) else {
            throw link.unexpected(reply, "has no \"id\" field")
        }
        return changed
    }

    /// Changes the status of any instance. For an instance held by a ``ManagedRegistration``, set the status there so
    /// that it survives re-registration.
    ///
    /// - Throws: `gone` if the instance does not exist.
    public func setStatus(_ status: InstanceStatus, of id: String) async throws(RegdnsError) {
        let (reply, link) = try await servers.send(.GET, path(id))
        guard let found = ServiceInstance(try link.document(reply)) else {
            throw link.unexpected(reply, "has no \"id\" field")
        }
        var instance = NewInstance(found)
        instance.status = status
        try await replace(id, with: instance)
    }

    /// Deregisters an instance. Returns false if it did not exist.
    @discardableResult
    public func deregister(_ id: String) async throws(RegdnsError) -> Bool { try await delete(id).existed }

    /// Like `deregister`, and also returns the ID of the history entry if the server made one.
    package func delete(_ id: String) async throws(RegdnsError) -> (existed: Bool, historyID: String?) {
        let (reply, link) = try await servers.send(.DELETE, path(id))
        if Self.isGone(reply) { return (false, nil) }
        return (true, try link.accepted(reply).headers.first(name: Self.historyHeader))
    }

    /// Removes a holder from an instance, which the server deregisters with its last one.
    ///
    /// - Parameter exitStatus: Other than 0 if the program has crashed.
    /// - Returns: The remaining holders. Empty if the instance is gone or is not this holder's.
    func release(_ id: String, holder: String, exitStatus: Int32 = 0) async throws(RegdnsError) -> [String] {
        let query: String =
            "?holder=\(PercentEncoding.part(holder))" + (exitStatus == 0 ? "" : "&exit_status=\(exitStatus)")
        let (reply, link) = try await servers.send(.DELETE, path(id) + query)
        if Self.isGone(reply) { return [] }
        _ = try link.accepted(reply)
        // An earlier release sends no body.
        let json: JSONValue? = try? JSONValue.parse(reply.body)
        return json?.member("holders")?.arrayValue?.compactMap(\.stringValue) ?? []
    }

    static func isGone(_ reply: HTTPReply) -> Bool { reply.status == 404 || reply.status == 410 }
}
