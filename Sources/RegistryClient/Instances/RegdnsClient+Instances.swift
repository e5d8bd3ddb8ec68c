import HTTPClient
import NIOHTTP1

extension RegdnsClient {
    /// What a registration came to.
    public struct Grant: Hashable, Sendable {
        /// The instance's id.
        public let id: String
        /// How long it lives without a heartbeat; nil when it stays until it is deregistered.
        public let lease: Duration?
        /// The names at which the DNS answers with it, when the service's own is not among them.
        public let names: [String]
        /// Why the DNS does not answer with it; nil when it does, or nothing is known.
        public let silence: String?
    }

    private func path(_ id: String) -> String { "/api/v1/instances/\(PathText.part(id))" }

    // MARK: Finding

    /// The instances that there are now.
    ///
    /// - Parameters:
    ///   - service: nil for those of all services.
    ///   - tags: that they must have, all of them.
    ///   - status: `up` for those that can be used, nil for all.
    public func instances(
        of service: String? = nil, tags: [String] = [], status: InstanceStatus? = .up
    ) async throws(RegdnsError) -> [ServiceInstance] {
        // Registries elsewhere write `up` in other letters, which no filter of the server takes for the same.
        guard status == .up else { return try await instances(of: service, tags: tags, exactly: status) }
        return try await instances(of: service, tags: tags, exactly: nil).filter(\.isUp)
    }

    /// The same with the server's filter.
    package func instances(
        of service: String?, tags: [String], exactly status: InstanceStatus?
    ) async throws(RegdnsError) -> [ServiceInstance] {
        try await Self.instances(of: service, tags: tags, status: status) { path throws(RegdnsError) in
            try await servers.send(.GET, path)
        }
    }

    /// - Parameter send: asks one server, or the first that answers.
    static func instances(
        of service: String?, tags: [String], status: InstanceStatus?,
        _ send: (String) async throws(RegdnsError) -> (reply: HTTPReply, link: ServerLink)
    ) async throws(RegdnsError) -> [ServiceInstance] {
        var query: [String] = []
        if let service { query.append("service_name=\(PathText.part(service))") }
        if !tags.isEmpty { query.append("tags=" + tags.map(PathText.part).joined(separator: ",")) }
        // Without a filter the list would hide those that are not up.
        query.append("status=\(PathText.part(status?.rawValue ?? "ALL"))")
        let path =
            "/api/v1/instances?" + query.joined(separator: "&") + "&fields=service_name,ttl,status,metadata,"
            + "last_heartbeat,tags,priority,weight,text,ttl_answer,dns,dns_reason"
        var (reply, link) = try await send(path + ",dns_names")
        // An earlier version refuses a field that it does not know, and may still run on some nodes.
        if reply.status == 400 { (reply, link) = try await send(path) }
        guard let list = try link.document(reply).member("instances")?.arrayValue else {
            throw link.unexpected(reply, "has no \"instances\" field")
        }
        return list.compactMap(ServiceInstance.init)
    }

    /// The instance with this id; nil when there is none.
    public func instance(_ id: String) async throws(RegdnsError) -> ServiceInstance? {
        let (reply, link) = try await servers.send(.GET, path(id))
        if Self.isGone(reply) { return nil }
        return ServiceInstance(try link.document(reply))
    }

    /// The names of all services that have instances.
    public func services() async throws(RegdnsError) -> [String] {
        try await document("/api/v1/services").member("services")?.arrayValue?.compactMap(\.stringValue) ?? []
    }

    // MARK: Changing

    /// Registers an instance, and leaves its heartbeats to the caller. ``register(_:)`` sends them.
    public func registerOnce(_ instance: NewInstance) async throws(RegdnsError) -> Grant {
        let (reply, link) = try await servers.send(.POST, "/api/v1/instances", json: instance.json.serialized())
        return try Self.grant(reply, link)
    }

    private static func grant(_ reply: HTTPReply, _ link: ServerLink) throws(RegdnsError) -> Grant {
        let json = try link.document(reply)
        guard let id = json.member("id")?.stringValue else { throw link.unexpected(reply, "has no \"id\" field") }
        return Grant(
            id: id, lease: json.member("ttl")?.int64Value.map { .seconds($0) },
            names: json.member("dns_names")?.arrayValue?.compactMap(\.stringValue) ?? [],
            silence: json.member("dns_reason")?.stringValue)
    }

    /// Sends a heartbeat, which makes the lease as long as it was at the beginning.
    ///
    /// - Throws: `gone` when there is no such instance: register it again.
    public func renew(_ id: String) async throws(RegdnsError) { try await renew(id, servers) }

    func renew(_ id: String, _ servers: ServerLinks) async throws(RegdnsError) {
        let (reply, link) = try await servers.send(.PUT, path(id) + "/heartbeat")
        _ = try link.accepted(reply)
    }

    /// Sends several heartbeats, a thousand in one request.
    ///
    /// - Returns: the ids that are gone: register those instances again. The others are renewed.
    public func renew(_ ids: [String]) async throws(RegdnsError) -> [String] { try await renew(ids, servers) }

    func renew(_ ids: [String], _ servers: ServerLinks) async throws(RegdnsError) -> [String] {
        var gone: [String] = []
        for start in stride(from: 0, to: ids.count, by: Company.max) {
            let part = Array(ids[start..<min(start + Company.max, ids.count)])
            if part.count == 1 {
                gone += try await renewSingly(part, servers)
                continue
            }
            let body = JSONValue.object([("ids", .array(part.map(JSONValue.string)))]).serialized()
            let (reply, link) = try await servers.send(.POST, "/api/v1/heartbeats", json: body)
            // An earlier version has no lists.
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

    /// One by one, on a few connections side by side.
    private func renewSingly(_ ids: [String], _ servers: ServerLinks) async throws(RegdnsError) -> [String] {
        let lanes = min(8, ids.count)
        let results = await withTaskGroup(of: Result<[String], RegdnsError>.self) { group in
            for lane in 0..<lanes {
                group.addTask {
                    var gone: [String] = []
                    for index in stride(from: lane, to: ids.count, by: lanes) {
                        do throws(RegdnsError) {
                            try await renew(ids[index], servers)
                        } catch {
                            guard error.code == .gone else { return .failure(error) }
                            gone.append(ids[index])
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

    /// Puts another registration in the place of the one with this id.
    ///
    /// - Throws: `gone` when there is none.
    @discardableResult
    public func replace(_ id: String, with instance: NewInstance) async throws(RegdnsError) -> Grant {
        var instance = instance
        instance.id = id
        let (reply, link) = try await servers.send(.PUT, path(id), json: instance.json.serialized())
        return try Self.grant(reply, link)
    }

    /// Changes the status of an instance, whoever registered it. Its owner keeps it so if he is a ``KeptRegistration``
    /// and sets it there.
    ///
    /// - Throws: `gone` when there is none.
    public func setStatus(_ status: InstanceStatus, of id: String) async throws(RegdnsError) {
        let (reply, link) = try await servers.send(.GET, path(id))
        guard let found = ServiceInstance(try link.document(reply)) else {
            throw link.unexpected(reply, "has no \"id\" field")
        }
        var instance = NewInstance(found)
        instance.status = status
        try await replace(id, with: instance)
    }

    /// Deregisters an instance; false when there was none.
    @discardableResult
    public func deregister(_ id: String) async throws(RegdnsError) -> Bool {
        let (reply, link) = try await servers.send(.DELETE, path(id))
        if Self.isGone(reply) { return false }
        _ = try link.accepted(reply)
        return true
    }

    private static func isGone(_ reply: HTTPReply) -> Bool { reply.status == 404 || reply.status == 410 }
}
