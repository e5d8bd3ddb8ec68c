import Basics
import HTTPClient
package import RegistryClient
import TLS

/// The address, credentials and timeout for the requests to one server.
package struct ServerClient: Sendable {
    package var server: ServerURL
    package let token: BearerToken
    /// The TLS configuration for an `https` server.
    var tls: ClientTLS?
    /// The timeout for a whole request, from connecting to the last byte of the response.
    package var deadline: Duration = .seconds(30)

    /// The namespace that requests select with a header. Nil uses the token's own namespace.
    package var namespace: String?
    /// See `UndoableChange`.
    var historyTicket: String?
    /// The server does not count the reads of `regdns/…` as lookups, because most commands only manage a service.
    var userAgent: String = "regdns/\(BuildInfo.version)"

    /// - Parameter token: The bearer token, or nil to send none.
    init(server: ServerURL, token: String?, tls: ClientTLS? = nil) {
        self.init(server: server, sharing: BearerToken(token), tls: tls)
    }

    init(server: ServerURL, sharing token: BearerToken, tls: ClientTLS?) {
        self.server = server
        self.token = token
        self.tls = tls
    }

    package var link: ServerLink { link(connections: 0) }

    /// Returns the client library's link to this server.
    ///
    /// - Parameter connections: The number of connections to pool for reuse.
    func link(connections: Int) -> ServerLink {
        var link = ServerLink(
            server.address, token: token, tls: tls, deadline: deadline, connections: connections,
            name: userAgent)
        (link.namespace, link.historyTicket) = (namespace, historyTicket)
        return link
    }
}
