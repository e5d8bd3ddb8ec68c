import Basics
import HTTPClient
import NIOHTTP1
import RegistryClient
import Settings
import TLS

/// A client for one server. It opens a connection for each request and converts failures to `UserError`.
struct ServerClient: Sendable {
    let server: ServerURL
    /// The bearer token, or nil to send none.
    let token: String?
    /// The TLS configuration for an `https` server.
    var tls: ClientTLS?
    /// The timeout for a whole request, from connecting to the last byte of the response.
    var deadline: Duration = .seconds(30)

    /// The namespace that requests select with a header. Nil uses the token's own namespace.
    var namespace: String?

    var link: ServerLink { link(connections: 0) }

    /// Returns the client library's link to this server.
    ///
    /// - Parameter connections: The number of connections to pool for reuse.
    func link(connections: Int) -> ServerLink {
        var link = ServerLink(
            server.address, token: token, tls: tls, deadline: deadline, connections: connections,
            name: "regdns/\(BuildInfo.version)")
        link.namespace = namespace
        return link
    }

    /// Sends a request and reads the whole response.
    func send(_ method: HTTPMethod, _ path: String, json body: [UInt8]? = nil) async throws(UserError) -> HTTPReply {
        do throws(RegdnsError) {
            return try await link.send(method, path, json: body)
        } catch {
            throw UserError(error)
        }
    }
}
