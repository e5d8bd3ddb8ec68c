package import HTTPClient
package import JSON
import NIOHTTP1
import RegistryClient
package import Settings

/// The HTTP API client used by the subcommands. It wraps `RegdnsClient` and converts its errors to `UserError`.
package struct APIClient: Sendable {
    package let http: ServerPool

    /// Runs `body` with the underlying `RegdnsClient` and converts its error to a `UserError`. It waits for a rate
    /// limit, which would otherwise stop a command with many requests halfway.
    func call<Result>(
        _ body: (RegdnsClient) async throws(RegdnsError) -> Result
    ) async throws(UserError) -> Result {
        do throws(RegdnsError) {
            return try await retrying(if: \.isRateLimited) { () async throws(RegdnsError) -> Result in
                try await body(http.client)
            }
        } catch {
            throw UserError(error)
        }
    }

    /// Returns the instances that match the filters. Without `status`, instances of every status are included.
    func instances(
        service: String? = nil, tags: [String] = [], status: String? = nil
    ) async throws(UserError) -> [ListedInstance] {
        let status = status.map { InstanceStatus(rawValue: $0) }
        return try await call { client throws(RegdnsError) in
            try await client.instances(of: service, tags: tags, exactly: status).map(ListedInstance.init)
        }
    }

    /// Registers an instance and returns its ID and the lease that the server granted.
    func register(_ body: JSONValue) async throws(UserError) -> (id: String, leaseSeconds: Int64?) {
        let reply = try await http.send(.POST, "/api/v1/instances", json: body.serialized())
        let json = try document(reply)
        guard let id = json.member("id")?.stringValue else { throw unexpected(reply, "has no 'id' field") }
        return (id, json.member("ttl")?.int64Value)
    }

    /// Deregisters an instance. Returns false if it was not registered.
    func deregister(_ id: String) async throws(UserError) -> Bool {
        try await call { client throws(RegdnsError) in try await client.deregister(id) }
    }

    /// Returns the server's status document.
    func status() async throws(UserError) -> JSONValue { try document(await http.send(.GET, "/api/v1/status")) }

    /// Returns the members of the server's cluster.
    func members() async throws(UserError) -> [JSONValue] {
        let reply = try await http.send(.GET, "/api/v1/cluster/members")
        guard let members = try document(reply).member("members")?.arrayValue else {
            throw unexpected(reply, "has no 'members' field")
        }
        return members
    }

    /// Returns the server's gossip keys, identified by fingerprint.
    func clusterKeys() async throws(UserError) -> JSONValue {
        try document(await http.send(.GET, "/api/v1/cluster/keys"))
    }

    /// Performs one step of a gossip key rotation on the server.
    ///
    /// - Parameters:
    ///   - step: `install`, `use` or `remove`.
    ///   - key: The key in base64.
    /// - Returns: The server's keys after the change.
    func changeClusterKeys(_ step: String, key: String) async throws(UserError) -> JSONValue {
        let body = JSONValue.object([("key", .string(key))])
        return try document(await http.send(.POST, "/api/v1/cluster/keys/\(step)", json: body.serialized()))
    }

    // MARK: Definitions

    /// Creates or replaces the definition of a service. Returns true if it was created.
    package func define(_ service: String, _ text: [UInt8]) async throws(UserError) -> Bool {
        try await call { client throws(RegdnsError) in try await client.define(service, text: text) }
    }

    /// Returns the original text of a service's definition, or nil if there is none.
    package func definition(of service: String) async throws(UserError) -> [UInt8]? {
        try await call { client throws(RegdnsError) in try await client.definitionText(of: service) }
    }

    /// Deletes a definition. Returns false if there was none.
    package func undefine(_ service: String) async throws(UserError) -> Bool {
        try await call { client throws(RegdnsError) in try await client.undefine(service) }
    }

    /// All definitions, in the server's order.
    package func definitions() async throws(UserError) -> [(service: String, definition: JSONValue)] {
        try await call { client throws(RegdnsError) in
            try await client.definitions().map { ($0.service, $0.definition.json) }
        }
    }

    // MARK: Responses

    /// Returns the JSON body of a successful response, and throws for any other response.
    func document(_ reply: HTTPReply) throws(UserError) -> JSONValue {
        do throws(RegdnsError) {
            return try http.client.servers.current.document(reply)
        } catch {
            throw UserError(error)
        }
    }

    /// Returns `reply` if its status indicates success, and throws otherwise.
    package func accepted(_ reply: HTTPReply) throws(UserError) -> HTTPReply {
        do throws(RegdnsError) {
            return try http.client.servers.current.accepted(reply)
        } catch {
            throw UserError(error)
        }
    }

    package func unexpected(_ reply: HTTPReply, _ why: String) -> UserError {
        UserError(http.client.servers.current.unexpected(reply, why))
    }
}
