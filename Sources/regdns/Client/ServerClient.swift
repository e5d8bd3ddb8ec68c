import HTTPClient
import NIOHTTP1
import RegistryClient
import TLS

/// One server as the verbs ask it: a connection for each request, and failures that say what to do.
struct ServerClient: Sendable {
    let server: ServerURL
    /// Bearer token; nil sends none.
    let token: String?
    /// For a server with `https`.
    var tls: ClientTLS?
    /// From connecting to the last octet of the reply.
    var deadline: Duration = .seconds(30)

    /// The namespace that requests select with a header. Nil uses the token's own namespace.
    var namespace: String?

    var link: ServerLink { link(connections: 0) }

    /// - Parameter connections: those that are kept for further requests.
    func link(connections: Int) -> ServerLink {
        var link = ServerLink(
            server.address, token: token, tls: tls, deadline: deadline, connections: connections,
            name: "regdns/\(Version.number)")
        link.namespace = namespace
        return link
    }

    /// Sends a request and reads the whole reply.
    func send(_ method: HTTPMethod, _ path: String, json body: [UInt8]? = nil) async throws(UserError) -> HTTPReply {
        do throws(RegdnsError) {
            return try await link.send(method, path, json: body)
        } catch {
            throw UserError(error)
        }
    }
}

/// The servers that a verb may ask, each of which serves the same registry.
struct ServerPool: Sendable {
    let clients: [ServerClient]
    let client: RegdnsClient
    private let first: ServerClient

    /// - Parameter first: the one to be asked first.
    init(_ first: ServerClient, others: [ServerClient] = []) {
        self.first = first
        clients = [first] + others
        var settings = RegdnsClient.Settings()
        settings.report = { ClientNotice.tell($0) }
        client = RegdnsClient(first.link, others: others.map(\.link), settings: settings)
    }

    /// The one that is asked first: it has answered, or none has.
    var current: ServerClient {
        let address = client.servers.current.address
        return clients.first { $0.server.address == address } ?? first
    }
    var server: ServerURL { current.server }

    /// Sends a request to the first server that is able to answer it. What an earlier one may have done of it is done
    /// again, so only requests that may be repeated are for here.
    func send(_ method: HTTPMethod, _ path: String, json body: [UInt8]? = nil) async throws(UserError) -> HTTPReply {
        do throws(RegdnsError) {
            return try await client.servers.send(method, path, json: body).reply
        } catch {
            throw UserError(error)
        }
    }
}
