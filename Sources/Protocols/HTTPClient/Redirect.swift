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
    /// Resolves a `Location` against the request target (RFC 3986 §5.2).
    package static func resolving(_ location: String, against target: String, at origin: HTTPOrigin) -> HTTPURL? {
        let reference = location.prefix { $0 != "#" }
        let path = target.prefix { $0 != "?" }
        let url: HTTPURL?
        if reference.prefix(while: { !"/?".contains($0) }).contains(":") {
            url = HTTPURL(String(reference))
        } else if reference.hasPrefix("//") {
            url = HTTPURL((origin.isSecure ? "https:" : "http:") + reference)
        } else if reference.isEmpty || reference.hasPrefix("?") {
            return HTTPURL(origin: origin, target: reference.isEmpty ? target : String(path + reference))
        } else {
            let directory: Substring = path.lastIndex(of: "/").map { path[...$0] } ?? "/"
            url = HTTPURL(origin: origin, target: String(reference.hasPrefix("/") ? reference : directory + reference))
        }
        return url.map { HTTPURL(origin: $0.origin, target: removingDotSegments(from: $0.target)) }
    }

    /// Applies the `.` and `..` segments of a request target's path (RFC 3986 §5.2.4).
    private static func removingDotSegments(from target: String) -> String {
        let path: Substring = target.prefix { $0 != "?" }
        let given: [Substring] = path.dropFirst().split(separator: "/", omittingEmptySubsequences: false)
        var segments: [Substring] = []
        for segment in given where segment != "." {
            if segment == ".." { _ = segments.popLast() } else { segments.append(segment) }
        }
        if given.last == "." || given.last == ".." { segments.append("") }
        return "/" + segments.joined(separator: "/") + target[path.endIndex...]
    }
}
