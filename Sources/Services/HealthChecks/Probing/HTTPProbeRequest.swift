import HTTPClient
import NIOHTTP1
import RegistryStore

/// The request of an HTTP probe, and the rules for following redirects. It always goes to the check's host.
struct HTTPProbeRequest {
    enum Redirect {
        case follow(HTTPProbeRequest)
        case refuse(reason: String)
    }

    static let maxRedirects = 10
    private static let redirectStatuses: Set<UInt> = [301, 302, 303, 307, 308]

    private let host: ServiceHost
    private(set) var port: Int
    private(set) var isSecure: Bool
    private(set) var message: HTTPRequest
    private var redirectCount = 0

    init(_ target: ProbeTarget) {
        let check = target.check
        (host, port, isSecure) = (target.host, target.port, check.kind == .https)
        // Only Consul checks can have these headers, because Consul accepts them.
        let given = check.headers.filter { !HealthCheck.Header.reservedNames.contains($0.name.lowercased()) }
        var headers = HTTPHeaders(given.map { ($0.name, $0.value) })
        for (name, value) in [("User-Agent", "regdns-health-check"), ("Accept", "text/plain, text/*, */*")] {
            if !headers.contains(name: name) { headers.add(name: name, value: value) }
        }
        message = HTTPRequest(
            HTTPMethod(rawValue: check.method), check.path.isEmpty ? "/" : check.path, headers: headers,
            body: check.body.isEmpty ? nil : Array(check.body.utf8))
        if headers.first(name: "Host")?.isEmpty ?? true { setHostHeader(from: origin) }
    }

    var origin: HTTPOrigin { HTTPOrigin(host: host.text, port: port, isSecure: isSecure) }

    /// The method and URL. The query is omitted, because it may contain credentials.
    var summary: String {
        "HTTP \(message.method.rawValue) \(origin)\(message.target.prefix { $0 != "?" }.prefix(128))"
    }

    /// The host in the `Host` header, without its port.
    var virtualHost: String { virtualOrigin.endpoint?.host ?? host.text }

    /// The origin that the server sees in the `Host` header, and uses in absolute redirects.
    private var virtualOrigin: HTTPOrigin {
        message.headers.first(name: "Host").flatMap { HTTPURL("\(isSecure ? "https" : "http")://\($0)") }?.origin
            ?? origin
    }

    /// Returns what to do about a response, or nil if it is not a redirect.
    func redirect(for response: HTTPResponseHead) -> Redirect? {
        guard Self.redirectStatuses.contains(response.status.code),
            let location = response.headers.first(name: "Location")
        else { return nil }
        guard redirectCount < Self.maxRedirects else {
            return .refuse(reason: "more than \(Self.maxRedirects) redirects")
        }
        guard let url = HTTPURL.resolving(location, against: message.target, at: virtualOrigin),
            let endpoint = url.origin.endpoint
        else { return .refuse(reason: "redirect to an invalid URL") }
        var next = self
        next.redirectCount += 1
        next.message.target = url.target
        if url.origin != virtualOrigin {
            let newHost = ServiceHost(text: endpoint.host)
            guard newHost.isSame(as: host) || newHost.isSame(as: ServiceHost(text: virtualHost)) else {
                return .refuse(reason: "redirect to another host, \(endpoint.host.prefix(253)), is not followed")
            }
            (next.port, next.isSecure) = (endpoint.port, url.origin.isSecure)
            next.setHostHeader(from: url.origin)
        }
        if isSecure, !next.isSecure { next.message.headers = HTTPHeaders(next.message.headers.filter(Self.isPublic)) }
        // Only 307 and 308 repeat the method and the body (RFC 9110 §15.4).
        if response.status.code < 307 {
            if message.method != .HEAD { next.message.method = .GET }
            next.message.body = nil
        }
        return .follow(next)
    }

    /// Returns whether a header is known not to carry credentials.
    static func isPublic(_ header: (name: String, value: String)) -> Bool {
        ["host", "user-agent", "accept", "content-type"].contains(header.name.lowercased())
    }

    private mutating func setHostHeader(from origin: HTTPOrigin) {
        let (authority, defaultPort) = (origin.authority, origin.isSecure ? ":443" : ":80")
        let value = authority.hasSuffix(defaultPort) ? String(authority.dropLast(defaultPort.count)) : authority
        message.headers.replaceOrAdd(name: "Host", value: value)
    }
}
