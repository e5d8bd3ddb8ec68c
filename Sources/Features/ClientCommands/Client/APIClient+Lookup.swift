import Basics
import CommandSupport
import DNSClient
import DNSWire
import HTTPClient
import JSON
import NIOHTTP1
import Settings

extension APIClient {
    /// Sends a DNS query to `/dns-query` on the server's HTTP port (RFC 8484), which needs no token.
    func query(_ question: Question) async throws(UserError) -> NameServer.Reply {
        let query = ResponseWriter(limit: 512, id: 0, flags: .recursionDesired, question: question, edns: EDNS())
            .finish()
        let reply = try await http.send(.GET, "/dns-query?dns=" + Base64Text.encode(query, .url))
        guard reply.status != 404 else {
            throw UserError(
                .refused, what: "server \(http.server)", why: "does not serve /dns-query on its HTTP port",
                remedy: "select its DNS port with --dns, or add --explain")
        }
        let body = try accepted(reply).body
        guard let message = try? Message(reading: body) else { throw unexpected(reply, "is not a DNS message") }
        return NameServer.Reply(message: message, transport: .tcp)
    }

    /// Returns the server's DNS response to `question`, with an explanation of how it was built.
    func lookup(_ question: Question, client: String? = nil) async throws(UserError) -> JSONValue {
        let name = PercentEncoding.part(question.name.description)
        let origin: String = client.map { "&client=\(PercentEncoding.part($0))" } ?? ""
        return try document(await http.send(.GET, "/api/v1/lookup?name=\(name)&type=\(question.type.name)\(origin)"))
    }
}
