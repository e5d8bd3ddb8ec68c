import HTTPClient
import JSON
import NIOHTTP1
import RegistryClient

/// An instance as the admin API shows it.
struct InstanceRecord: Sendable {
    let id: String
    let service: String
    let endpointType: String
    let endpoint: String
    let status: String
    let tags: [String]
    /// Seconds the registration lives without renewal; nil when it stays.
    let leaseSeconds: Int64?
    /// Seconds an answer may be cached; nil when the server's default counts.
    let answerTTL: Int64?
    let lastHeartbeat: String
    /// Why the DNS is silent about it; nil when it answers or the server did not say.
    let silence: String?
    /// The names at which the DNS answers with it.
    let names: [String]
    /// The document it was read from.
    let json: JSONValue

    init?(_ json: JSONValue) {
        guard let instance = ServiceInstance(json) else { return nil }
        self.init(instance)
    }

    init(_ instance: ServiceInstance) {
        id = instance.id
        service = instance.service
        endpointType = instance.type.rawValue
        endpoint = instance.endpoint
        status = instance.status.rawValue
        tags = instance.tags
        leaseSeconds = instance.lease?.components.seconds
        answerTTL = instance.answerTTL?.components.seconds
        lastHeartbeat = instance.lastHeartbeat ?? ""
        silence = instance.silence
        names = instance.names
        json = instance.json
    }
}

/// The API of a server as the verbs use it: the client library's, with failures that say what to do.
struct APIClient: Sendable {
    let http: ServerPool

    /// Calls the library.
    func ask<Result>(
        _ call: (RegdnsClient) async throws(RegdnsError) -> Result
    ) async throws(UserError) -> Result {
        do throws(RegdnsError) {
            return try await call(http.client)
        } catch {
            throw UserError(error)
        }
    }

    /// Instances by filter. Every status is listed.
    func instances(
        service: String? = nil, tags: [String] = [], status: String? = nil
    ) async throws(UserError) -> [InstanceRecord] {
        let status = status.map { InstanceStatus(rawValue: $0) }
        return try await ask { client throws(RegdnsError) in
            try await client.instances(of: service, tags: tags, exactly: status).map(InstanceRecord.init)
        }
    }

    /// Registers; returns the id and the lease that the server gave, in seconds.
    func register(_ body: JSONValue) async throws(UserError) -> (id: String, leaseSeconds: Int64?) {
        let reply = try await http.send(.POST, "/api/v1/instances", json: body.serialized())
        let json = try document(reply)
        guard let id = json.member("id")?.stringValue else { throw unexpected(reply, "has no 'id' field") }
        return (id, json.member("ttl")?.int64Value)
    }

    /// Deregisters; false when there was nothing.
    func deregister(_ id: String) async throws(UserError) -> Bool {
        try await ask { client throws(RegdnsError) in try await client.deregister(id) }
    }

    /// The server's own account of itself.
    func status() async throws(UserError) -> JSONValue { try document(await http.send(.GET, "/api/v1/status")) }

    /// The members of its cluster.
    func members() async throws(UserError) -> [JSONValue] {
        let reply = try await http.send(.GET, "/api/v1/cluster/members")
        guard let members = try document(reply).member("members")?.arrayValue else {
            throw unexpected(reply, "has no 'members' field")
        }
        return members
    }

    /// The keys of its gossip, by fingerprint.
    func clusterKeys() async throws(UserError) -> JSONValue {
        try document(await http.send(.GET, "/api/v1/cluster/keys"))
    }

    /// - Parameters:
    ///   - step: `install`, `use` or `remove`.
    ///   - key: in base64.
    /// - Returns: the keys as they are then.
    func changeClusterKeys(_ step: String, key: String) async throws(UserError) -> JSONValue {
        let body = JSONValue.object([("key", .string(key))])
        return try document(await http.send(.POST, "/api/v1/cluster/keys/\(step)", json: body.serialized()))
    }

    // MARK: Definitions

    /// Puts a JSON object in place of the definition there is; true when there was none.
    func define(_ service: String, _ text: [UInt8]) async throws(UserError) -> Bool {
        try await ask { client throws(RegdnsError) in try await client.define(service, text: text) }
    }

    /// The definition as its author wrote it; nil when there is none.
    func definition(of service: String) async throws(UserError) -> [UInt8]? {
        try await ask { client throws(RegdnsError) in try await client.definitionText(of: service) }
    }

    /// Deletes a definition; false when there was none.
    func undefine(_ service: String) async throws(UserError) -> Bool {
        try await ask { client throws(RegdnsError) in try await client.undefine(service) }
    }

    /// All definitions, in the server's order.
    func definitions() async throws(UserError) -> [(service: String, definition: JSONValue)] {
        try await ask { client throws(RegdnsError) in
            try await client.definitions().map { ($0.service, $0.definition.json) }
        }
    }

    // MARK: Replies

    /// The JSON of a reply that says that what was asked for is done.
    func document(_ reply: HTTPReply) throws(UserError) -> JSONValue {
        do throws(RegdnsError) {
            return try http.client.servers.current.document(reply)
        } catch {
            throw UserError(error)
        }
    }

    /// The reply, if it says that what was asked for is done.
    func accepted(_ reply: HTTPReply) throws(UserError) -> HTTPReply {
        do throws(RegdnsError) {
            return try http.client.servers.current.accepted(reply)
        } catch {
            throw UserError(error)
        }
    }

    func unexpected(_ reply: HTTPReply, _ why: String) -> UserError {
        UserError(http.client.servers.current.unexpected(reply, why))
    }
}
