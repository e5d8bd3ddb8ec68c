import CommandSupport
import DNSWire
import HTTPClient
import JSON
import NIOCore
import NIOHTTP1
import Settings

/// What a server reports at `/healthz` and `/readyz`, which need no token.
struct ServerHealth: Sendable {
    let node: String
    let domain: OwnerName?
    /// The server's `--dns` addresses, separated by commas. Nil for version 0.3.0 and earlier.
    let listeners: String?
    /// Why the server is not ready.
    let reasons: [String]
    let degradations: [String]

    static func fetch(_ api: APIClient) async -> Result<ServerHealth, UserError> {
        do throws(UserError) {
            let reply: HTTPReply = try await api.http.send(.GET, "/healthz")
            guard let facts = try? JSONValue.parse(reply.body), let node = facts.member("node")?.stringValue else {
                throw api.unexpected(try api.accepted(reply), "is not from regdns")
            }
            let body: [UInt8] = try await ServerPool(api.http.current).send(.GET, "/readyz").body
            let readiness: JSONValue? = try? JSONValue.parse(body)
            func list(_ name: String) -> [String] {
                readiness?.member(name)?.arrayValue?.compactMap(\.stringValue) ?? []
            }
            return .success(
                ServerHealth(
                    node: node, domain: facts.member("domain")?.stringValue.flatMap { try? OwnerName($0) },
                    listeners: facts.member("dns_addresses")?.stringValue, reasons: list("reasons"),
                    degradations: list("degraded")))
        } catch {
            return .failure(error)
        }
    }

    /// Returns the DNS addresses that are of use to a client that reaches the server at the IP address `host`.
    func dnsAddresses(host: String) -> [SocketAddress] {
        let isLocal: Bool = (try? SocketAddress(ipAddress: host, port: 0))?.isOnThisMachine == true
        return (listeners ?? "").split(separator: ",").compactMap { SocketEndpoint.parse(String($0)) }.compactMap {
            if ["0.0.0.0", "::"].contains($0.host) { return try? SocketAddress(ipAddress: host, port: $0.port) }
            return isLocal || !$0.isLoopback ? $0.socketAddress : nil
        }
    }
}
