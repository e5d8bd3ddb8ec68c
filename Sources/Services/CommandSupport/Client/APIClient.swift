package import HTTPClient
package import JSON
import NIOHTTP1
package import RegistryClient
package import Settings

/// The HTTP API client used by the subcommands. It wraps `RegdnsClient` and converts its errors to `UserError`.
package struct APIClient: Sendable {
    package let http: ServerPool

    package init(http: ServerPool) { self.http = http }

    /// Runs `body` with the underlying `RegdnsClient` and converts its error to a `UserError`. It waits for a rate
    /// limit, which would otherwise stop a command with many requests halfway.
    package func call<Result>(
        _ body: (RegdnsClient) async throws(RegdnsError) -> Result
    ) async throws(UserError) -> Result {
        try await withUserError { () async throws(RegdnsError) in
            try await retrying(if: \.isRateLimited) { () async throws(RegdnsError) in try await body(http.client) }
        }
    }

    /// Sends an idempotent `POST`, and returns a response of any status. Like `call`, it waits for a rate limit.
    package func post(_ path: String, json body: [UInt8]? = nil) async throws(UserError) -> HTTPReply {
        try await call { client throws(RegdnsError) in
            let (reply, link) = try await client.servers.send(.POST, path, json: body)
            return reply.status == 429 ? try link.accepted(reply) : reply
        }
    }

    /// Selects the first server that responds, for a `PinnedServer`.
    package func selectServer() async throws(UserError) { _ = try await http.send(.GET, "/api/v1/services/-") }

    /// Returns the members of the server's cluster.
    package func members() async throws(UserError) -> [JSONValue] {
        let reply = try await http.send(.GET, "/api/v1/cluster/members")
        guard let members = try document(reply).member("members")?.arrayValue else {
            throw unexpected(reply, "has no 'members' field")
        }
        return members
    }

    /// Returns the URL of a member's HTTP port, or nil if it advertises none.
    ///
    /// Members advertise only their address, so this assumes that all of them use the scheme of the current server.
    package func url(ofMember member: JSONValue) -> ServerURL? {
        // The gossip tag "a" holds the member's HTTP port.
        guard member.text("role") == "regdns", let host = SocketEndpoint.parse(member.text("address"))?.host,
            let port = member.member("metadata")?.member("a")?.stringValue.flatMap({ UInt16($0) })
        else { return nil }
        return try? ServerURL("\(HTTPOrigin(host: host, port: Int(port), isSecure: http.server.origin.isSecure))")
    }

    /// All definitions, in the server's order.
    package func definitions() async throws(UserError) -> [(service: String, definition: JSONValue)] {
        try await call { client throws(RegdnsError) in
            try await client.definitions().map { ($0.service, $0.definition.json) }
        }
    }

    // MARK: Responses

    /// Returns the JSON body of a successful response, and throws for any other response.
    package func document(_ reply: HTTPReply) throws(UserError) -> JSONValue {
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
