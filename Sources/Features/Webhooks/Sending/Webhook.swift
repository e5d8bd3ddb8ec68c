import Basics
import HTTPClient
import NIOHTTP1
import RegistryStore
import ServerRuntime
import TLS

/// A URL that receives messages. Only its origin may be shown, because the rest is a secret.
struct Webhook: Sendable {
    static let timeout: Duration = .seconds(8)

    /// A fingerprint of the URL, which is the same on all nodes.
    let id: String
    private let url: HTTPURL
    /// The `Authorization` header for a URL with `USER:PASSWORD@`.
    private let authorization: String?

    /// Returns nil unless the text is an `http` or `https` URL.
    init?(_ text: String) {
        guard let start = text.firstRange(of: "://")?.upperBound, !text.contains(where: \.isWhitespace) else {
            return nil
        }
        let mark: String.Index? = text[start...].prefix { !"/?".contains($0) }.lastIndex(of: "@")
        guard let url = HTTPURL(mark.map { String(text[..<start] + text[$0...].dropFirst()) } ?? text) else {
            return nil
        }
        self.url = url
        id = SHA256.hex(Array(text.utf8), digits: 16)
        authorization = mark.map { mark in
            let user: [UInt8] = PercentText.decode(Array(text[start..<mark].utf8)[...]) { _ in }
            return "Basic " + Base64Text.encode(user.contains(UInt8(ascii: ":")) ? user : user + ":".utf8)
        }
    }

    /// The scheme, host and port.
    var origin: String { "\(url.origin)" }

    /// Posts a JSON document. Returns nil on success, and otherwise a phrase such as `refused the connection`.
    func post(_ body: [UInt8]) async -> String? {
        var request = HTTPRequest(
            .POST, url.target,
            headers: ["Content-Type": "application/json", "User-Agent": "regdns/\(BuildInfo.version)"], body: body)
        if let authorization { request.credentials.add(name: "Authorization", value: authorization) }
        request.timeouts.total = Self.timeout
        do {
            // Messages are rare, so each one reads the system's CAs again.
            let tls: ClientTLS? = url.origin.isSecure ? try ClientTLS(TLSMaterial(), protocols: ["http/1.1"]) : nil
            let agent = HTTPAgent(url.origin, tls: tls, settings: HTTPAgent.Settings(maxIdleConnections: 0))
            // The body is ignored, because an error page may repeat the path.
            let status: UInt = try await agent.stream(request) { head, _ in head.status.code }
            return (200..<300).contains(status) ? nil : "responded with status \(status)"
        } catch {
            return (error as? HTTPRequestError)?.why ?? "cannot be reached: \(error)"
        }
    }
}
