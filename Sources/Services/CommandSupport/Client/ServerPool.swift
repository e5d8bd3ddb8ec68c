package import HTTPClient
package import NIOHTTP1
package import RegistryClient
package import Settings

/// The servers that a subcommand can fail over between. All of them serve the same registry.
package struct ServerPool: Sendable {
    /// The servers, in the order given.
    package let clients: [ServerClient]
    /// The client library's client for all of `clients`, which performs the failover.
    package let client: RegdnsClient
    private let first: ServerClient

    /// Creates a pool that tries `first` before `others`.
    package init(_ first: ServerClient, others: [ServerClient] = []) {
        self.first = first
        clients = [first] + others
        var settings = RegdnsClient.Settings()
        settings.onNotice = { ClientNotice.report($0) }
        client = RegdnsClient(first.link, others: others.map(\.link), settings: settings)
    }

    /// The server that is tried first: the last one to respond, or the initial one if none has.
    package var current: ServerClient {
        let address = client.servers.current.address
        return clients.first { $0.server.address == address } ?? first
    }
    package var server: ServerURL { current.server }

    /// Sends a request, failing over until a server responds.
    ///
    /// A server that failed may already have applied the request, so use this only for idempotent requests.
    package func send(_ method: HTTPMethod, _ path: String, json body: [UInt8]? = nil) async throws(UserError)
        -> HTTPReply
    {
        try await withUserError { () async throws(RegdnsError) in
            try await client.servers.send(method, path, json: body).reply
        }
    }
}
