import Basics
import HTTPClient
// Re-exported because instances and definitions expose `JSONValue` in the public API.
@_exported public import JSON
import NIOHTTP1

/// A client for one regdns server or for the nodes of one cluster.
///
/// Creating a client is cheap, and it connects on first use. Reuse a client to share its connections between calls, or
/// create one for a single call, after which its connection closes:
///
/// ```swift
/// let client = try RegdnsClient("http://10.0.0.1:8080", "http://10.0.0.2:8080")
/// let registration = try await client.register(NewInstance("web", at: "10.0.0.7:8000"))
/// let found = try await client.instances(of: "db")
///
/// let once = try await RegdnsClient("http://10.0.0.1:8080").instances(of: "db")
/// ```
///
/// Copies share the same connections and state.
public struct RegdnsClient: Sendable {
    package internal(set) var servers: ServerLinks
    let report: @Sendable (RegdnsNotice) -> Void
    let time: AnyClock
    /// Limits concurrent heartbeats, so that thousands of registrations leave connections free for other calls.
    let renewals: AsyncSemaphore
    /// Batches the heartbeats of this client's registrations.
    let batcher = HeartbeatBatcher()

    /// Creates a client without connecting.
    ///
    /// - Parameters:
    ///   - servers: Base URLs of the nodes of one cluster, such as `http://10.0.0.1:8080`. They are tried in order, and
    ///     the last one to respond is preferred. Defaults to `http://127.0.0.1:8080`.
    ///   - token: The bearer token, which selects the namespace on servers that use authentication.
    ///   - settings: Further configuration.
    /// - Throws: `badAddress` or `badSettings`.
    public init(_ servers: String..., token: String? = nil, settings: Settings = Settings()) throws(RegdnsError) {
        try self.init(servers: servers, token: token, settings: settings)
    }

    /// Creates a client from an array of server URLs.
    public init(servers: [String], token: String? = nil, settings: Settings = Settings()) throws(RegdnsError) {
        var addresses: [ServerAddress] = []
        for text in servers { addresses.append(try ServerAddress(text)) }
        if addresses.isEmpty { addresses.append(try ServerAddress(ServerAddress.defaultURL)) }
        if let token, !ServerLink.isToken(token) {
            throw RegdnsError(.badSettings, servers: [], why: "the token must be a single line of ASCII text")
        }
        if let namespace = settings.namespace, !ServerLink.isNamespace(namespace) {
            throw RegdnsError(
                .badSettings, servers: [],
                why: "the namespace must not be empty, contain control characters, or start or end with a space")
        }
        // Set up TLS only if it is needed, because loading the system trust store is slow.
        let tls = addresses.contains { $0.origin.isSecure } ? try settings.certificates.clientTLS() : nil
        let bearer = BearerToken(token, renewedBy: settings.renewToken)
        let links = addresses.map {
            ServerLink(
                $0, token: bearer, namespace: settings.namespace, tls: tls, deadline: settings.timeout,
                connections: settings.maxConnections)
        }
        guard let first = links.first else {
            throw RegdnsError(.badAddress, servers: [], why: "no server address was given")
        }
        self.init(first, others: Array(links.dropFirst()), settings: settings)
    }

    /// Creates a client from individually configured servers.
    package init(_ first: ServerLink, others: [ServerLink] = [], settings: Settings) {
        report = settings.onNotice
        time = AnyClock(settings.clock)
        renewals = AsyncSemaphore(settings.maxConnections * 3 / 4)
        servers = ServerLinks(first, others: others, report: settings.onNotice)
    }

    /// Sends a GET and returns the JSON of a successful response.
    func document(_ path: String) async throws(RegdnsError) -> JSONValue {
        let (reply, link) = try await servers.send(.GET, path)
        return try link.document(reply)
    }
}
