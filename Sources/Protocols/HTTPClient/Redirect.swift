import NIOHTTP1
import TLS

/// The follow-up request for a redirect. Only GET and HEAD are redirected, because they have no side effects.
struct Redirect {
    /// The server to send `request` to.
    let way: HTTPDestination
    let request: HTTPRequest

    private static let statuses: Set<UInt> = [301, 302, 303, 307, 308]
    /// Headers that carry credentials (RFC 9110 §11.6.2, §11.7.2, RFC 6265 §4.2).
    private static let credentials = ["Authorization", "Proxy-Authorization", "Cookie"]

    /// Returns nil if the response is not a redirect that can be followed.
    init?(_ head: HTTPResponseHead, of request: HTTPRequest, from way: HTTPDestination) throws(HTTPTransportError) {
        guard Self.statuses.contains(head.status.code), [.GET, .HEAD].contains(request.method),
            let location = head.headers.first(name: "Location")
        else { return nil }
        var request = request
        guard let url = HTTPURL.resolving(location, against: request.target, at: way.origin) else {
            throw HTTPTransportError(.reply, "redirects to an invalid HTTP URL")
        }
        request.target = url.target
        // A server on a Unix socket knows itself as `localhost`, from our `Host` header.
        let name = way.origin.isSocket ? HTTPOrigin(host: way.origin.authority, port: 80) : way.origin
        guard url.origin != way.origin, url.origin != name else {
            (self.way, self.request) = (way, request)
            return
        }
        guard !way.origin.isSocket else {
            throw HTTPTransportError(.reply, "redirects to another server, \(url.origin)")
        }
        if url.origin.isSecure, way.tls?.hasClientCertificate == true {
            throw HTTPTransportError(.reply, "redirects to \(url.origin), which would receive the client certificate")
        }
        request.credentials = [:]
        for name in Self.credentials + ["Host"] { request.headers.remove(name: name) }
        self.way = HTTPDestination(origin: url.origin, tls: way.tls, serverName: nil)
        self.request = request
    }
}

extension HTTPURL {
    /// Resolves a `Location` against the request target (RFC 3986 §5.2). `..` segments are left to the server.
    package static func resolving(_ location: String, against target: String, at origin: HTTPOrigin) -> HTTPURL? {
        let reference = location.prefix { $0 != "#" }
        if reference.prefix(while: { !"/?".contains($0) }).contains(":") { return HTTPURL(String(reference)) }
        if reference.hasPrefix("//") { return HTTPURL((origin.isSecure ? "https:" : "http:") + reference) }
        let path = target.prefix { $0 != "?" }
        let base =
            switch reference.first {
            case "/": Substring()
            case "?": path
            case nil: Substring(target)
            default: path[...(path.lastIndex(of: "/") ?? path.startIndex)]
            }
        return HTTPURL(origin: origin, target: String(base + reference))
    }
}
