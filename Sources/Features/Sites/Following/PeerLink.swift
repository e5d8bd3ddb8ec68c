import Basics
import HTTPClient
import JSON
import NIOCore
import NIOHTTP1
import Settings

/// Reads the exports from one node of another site.
struct PeerLink: Sendable {
    private let agent: HTTPAgent
    private let server: RegistryAddresses.Server
    let token: LinkToken

    private static let timeout: Duration = ExportMessage.maxDelay

    init(_ server: RegistryAddresses.Server, of peer: PeerConfiguration) {
        self.server = server
        token = LinkToken(server, of: peer)
        agent = HTTPAgent(
            HTTPOrigin(host: server.host, port: server.port, isSecure: server.isSecure), tls: peer.addresses.tls?.side,
            settings: HTTPAgent.Settings(maxIdleConnections: 0))
    }

    /// The URL without credentials.
    var url: String { server.originText }

    /// Passes on the messages until the stream ends, and returns the reason.
    ///
    /// - Parameter maxIsolation: For how many milliseconds the node may have been isolated, or nil if it must not be.
    func read(maxIsolation: Int64?, _ receive: (ExportMessage) throws -> Void) async -> LinkError {
        do {
            return try await agent.stream(request(maxIsolation: maxIsolation)) { head, body in
                guard head.status == .ok else { return Self.error(head.status.code, body: try await body.next()) }
                try await body.forEachLine(max: ExportMessage.maxBytes) { line in
                    if let message = try ExportMessage(line: line) { try receive(message) }
                }
                return LinkError("ended the stream")
            }
        } catch let error as HTTPRequestError {
            return LinkError(error.why)
        } catch let error as UserError {
            return LinkError("was not contacted: \(error.summary)")
        } catch {
            return error as? LinkError ?? LinkError("failed: \(error)")
        }
    }

    /// Whether the node belongs to a site, and is neither incomplete nor isolated.
    func isHealthy(in site: String) async -> Bool {
        var first: ExportMessage?
        _ = await read(maxIsolation: nil) { message in
            first = message
            throw CancellationError()
        }
        return first == .snapshot(site: site)
    }

    private func request(maxIsolation: Int64?) throws(UserError) -> HTTPRequest {
        let query: String = maxIsolation.map { "?\(ExportMessage.maxIsolation)=\($0)" } ?? ""
        var request = HTTPRequest(
            .GET, server.prefix + ExportMessage.path + query, headers: ["User-Agent": "regdns/\(BuildInfo.version)"])
        request.timeouts = HTTPTimeouts(connection: Self.timeout, head: Self.timeout, read: Self.timeout)
        if let value = try token.authorization() { request.credentials = ["Authorization": value] }
        return request
    }

    private static func error(_ status: UInt, body: ByteBuffer?) -> LinkError {
        let detail: String =
            switch status {
            case 400 where body.map { String(buffer: $0) }?.contains("requires HTTPS") == true: "use an https:// URL"
            case 401: "set --peer-site-token-file to a current token from that site's 'regdns token --site-peer'"
            case 404: "it is not a regdns node that supports sites"
            default: body.flatMap { try? JSONValue.parse(Array($0.readableBytesView)) }?.text("detail") ?? ""
            }
        let suffix: String = detail.isEmpty ? "" : ": " + PlainText.oneLine(String(detail.prefix(300)))
        var error = LinkError("responded with status \(status)\(suffix)")
        error.isUnavailable = status == 503
        return error
    }
}
