import Basics
import HTTPClient
// Instances and definitions hold documents, so that who imports the client has their type.
@_exported public import JSON
import NIOHTTP1

/// A registry as a program asks it: one server of regdns, or the nodes of one cluster.
///
/// A client is cheap, and connects when it is asked for something. Keep one for many calls, and they share its
/// connections; make one for a single call, and its connection goes with it:
///
/// ```swift
/// let client = try RegdnsClient("http://10.0.0.1:8080", "http://10.0.0.2:8080")
/// let registration = try await client.register(NewInstance("web", at: "10.0.0.7:8000"))
/// let found = try await client.instances(of: "db")
///
/// let once = try await RegdnsClient("http://10.0.0.1:8080").instances(of: "db")
/// ```
///
/// Copies are the same client.
public struct RegdnsClient: Sendable {
    package internal(set) var servers: ServerLinks
    let report: @Sendable (RegdnsNotice) -> Void
    let time: Timekeeper
    /// For heartbeats, so that thousands of registrations leave connections to other calls.
    let renewals: Turns
    /// The registrations that it keeps.
    let company = Company()

    /// - Parameters:
    ///   - servers: base URLs of HTTP listeners, like `http://10.0.0.1:8080`; without any `http://127.0.0.1:8080`.
    ///     Several are those of one cluster: they are tried in turn, and the one that answered is asked first from then
    ///     on.
    ///   - token: says whose instances are meant, where the servers ask for tokens.
    ///   - settings: for what else can be chosen.
    /// - Throws: `badAddress`, `badSettings`. Nothing is connected yet.
    public init(_ servers: String..., token: String? = nil, settings: Settings = Settings()) throws(RegdnsError) {
        try self.init(servers: servers, token: token, settings: settings)
    }

    /// The same with the servers in an array.
    public init(servers: [String], token: String? = nil, settings: Settings = Settings()) throws(RegdnsError) {
        var addresses: [ServerAddress] = []
        for text in servers { addresses.append(try ServerAddress(text)) }
        if addresses.isEmpty { addresses.append(try ServerAddress(ServerAddress.usual)) }
        if let token, !ServerLink.isToken(token) {
            throw RegdnsError(.badSettings, servers: [], why: "the token must be a single line of ASCII text")
        }
        if let namespace = settings.namespace, !ServerLink.isNamespace(namespace) {
            throw RegdnsError(
                .badSettings, servers: [],
                why: "the namespace must not be empty, contain control characters, or start or end with a space")
        }
        // Read only where they are needed: the system's authorities are many.
        let tls = addresses.contains { $0.origin.isSecure } ? try settings.certificates.clientTLS() : nil
        let links = addresses.map {
            ServerLink(
                $0, token: token, namespace: settings.namespace, tls: tls, deadline: settings.deadline,
                connections: settings.connections)
        }
        guard let first = links.first else {
            throw RegdnsError(.badAddress, servers: [], why: "no server address was given")
        }
        self.init(first, others: Array(links.dropFirst()), settings: settings)
    }

    /// A client of servers that were set up one by one.
    package init(_ first: ServerLink, others: [ServerLink] = [], settings: Settings) {
        report = settings.report
        time = Timekeeper(settings.clock)
        renewals = Turns(settings.connections * 3 / 4)
        servers = ServerLinks(first, others: others, report: settings.report)
    }

    /// Asks and expects success; returns the reply's JSON.
    func document(_ path: String) async throws(RegdnsError) -> JSONValue {
        let (reply, link) = try await servers.send(.GET, path)
        return try link.document(reply)
    }
}
