import Basics
package import HTTPClient
import JSON
import NIOHTTP1
import RegistryStore
package import TLS

/// The HTTP client that all targets use.
package struct TargetServer: Sendable {
    private let agent: HTTPAgent
    private let credentials: HTTPHeaders

    /// - Parameters:
    ///   - tls: The TLS configuration for `https`.
    ///   - credentials: The authentication headers.
    package init(_ origin: HTTPOrigin, tls: ClientTLS? = nil, credentials: [(name: String, value: String)] = []) {
        agent = HTTPAgent(origin, tls: tls, settings: HTTPAgent.Settings(maxIdleConnections: 8, maxBodyBytes: 64 << 20))
        self.credentials = HTTPHeaders(credentials.map { ($0.name, $0.value) })
    }

    enum Body {
        case json(JSONValue)
        case form([(name: String, value: String)])
        case text(String)
    }

    /// Sends a request. Throws for a status outside 2xx unless it is in `accepted`.
    func send(
        _ method: HTTPMethod, _ target: String, _ body: Body? = nil, accepting accepted: Set<Int> = []
    ) async throws(TargetError) -> HTTPReply {
        var request = HTTPRequest(method, target)
        request.credentials = credentials
        request.timeouts.total = .seconds(30)
        switch body {
        case nil: break
        case .json(let value): set(value.serialized(), "application/json", in: &request)
        case .text(let text): set(Array(text.utf8), "text/plain", in: &request)
        case .form(let fields):
            let text = fields.map { "\($0.name)=\(Self.part($0.value))" }.joined(separator: "&")
            set(Array(text.utf8), "application/x-www-form-urlencoded", in: &request)
        }
        let reply: HTTPReply
        do throws(HTTPRequestError) {
            reply = try await agent.send(request)
        } catch {
            throw TargetError(error.kind == .request ? .refused : .unavailable, "\(error.server) \(error.why)")
        }
        guard !(200..<300).contains(reply.status), !accepted.contains(reply.status) else { return reply }
        // These statuses mean overloaded or leaderless. Any other error would recur on a retry.
        let isUnavailable = reply.status >= 500 || [408, 429].contains(reply.status)
        let reason = "\(agent.origin) responded with status \(reply.status)\(errorDetail(reply))"
        throw TargetError(isUnavailable ? .unavailable : .refused, reason)
    }

    /// Sends a GET request and parses the JSON response. Returns nil for an `accepted` error status.
    func getJSON(_ target: String, accepting accepted: Set<Int> = []) async throws(TargetError) -> JSONValue? {
        let reply = try await send(.GET, target, accepting: accepted)
        guard (200..<300).contains(reply.status) else { return nil }
        guard let value = try? JSONValue.parse(reply.body) else {
            throw TargetError(.unavailable, "\(agent.origin) responded with invalid JSON")
        }
        return value
    }

    private func set(_ bytes: [UInt8], _ type: String, in request: inout HTTPRequest) {
        request.body = bytes
        request.headers.add(name: "Content-Type", value: type)
    }

    /// Returns the first line of an error response's message.
    private func errorDetail(_ reply: HTTPReply) -> String {
        let json = try? JSONValue.parse(reply.body)
        let known = ["detail", "message", "Error"].lazy.compactMap { json?.member($0)?.stringValue }.first
        let text = known ?? String(decoding: reply.body.prefix(200), as: UTF8.self)
        let line = text.split(whereSeparator: \.isNewline).first ?? ""
        return line.isEmpty ? "" : ": \(line.prefix(200))"
    }

    /// Percent-encodes a path segment or form value.
    static func part(_ text: String) -> String {
        String(decoding: PercentText.encode(text.utf8, where: PercentText.isUnreserved), as: UTF8.self)
    }

    /// Joins percent-encoded parts into an absolute path. A slash within a part, as in a service name, starts a new
    /// segment.
    static func path(_ parts: [String]) -> String {
        let names = parts.flatMap { $0.split(separator: "/") }
        return names.map { "/" + part(String($0)) }.joined()
    }
}
