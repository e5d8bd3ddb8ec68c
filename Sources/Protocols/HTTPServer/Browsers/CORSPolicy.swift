/// Decides which cross-origin browser requests are served, and writes the CORS headers for them.
package struct CORSPolicy: Sendable {
    /// One value of the allow list.
    package enum Entry: Hashable, Sendable {
        case everyOrigin
        case origin(WebOrigin)
    }

    enum Verdict: Equatable {
        /// The request is same-origin, is a link that the user followed, or does not come from a browser.
        case unrestricted
        /// The request comes from an allowed origin, given here as the browser sent it.
        case allowed(origin: String)
        case rejected
    }

    private let entries: Set<Entry>

    package init(allowing entries: [Entry] = []) { self.entries = Set(entries) }

    /// Browsers send `Sec-Fetch-Site` to HTTPS and loopback URLs, and `Origin` with every request that can change or
    /// read something. A page cannot set either header.
    func verdict(on call: HTTPCall) -> Verdict {
        let site = call.headers[.secFetchSite]
        // This also holds behind a reverse proxy that rewrites Host.
        if site == "same-origin" { return .unrestricted }
        guard let text = call.headers[.origin] else {
            let isSafeRequest = site == nil || site == "none" || Self.isLinkNavigation(call)
            return isSafeRequest || entries.contains(.everyOrigin) ? .unrestricted : .rejected
        }
        let origin = WebOrigin(text)
        if entries.contains(.everyOrigin) { return .allowed(origin: text) }
        guard let origin else { return .rejected }
        if entries.contains(.origin(origin)) { return .allowed(origin: text) }
        return site == nil && Self.isTarget(origin, of: call) ? .unrestricted : .rejected
    }

    /// A top-level navigation shows the response to the user, but not to the page that has the link.
    private static func isLinkNavigation(_ call: HTTPCall) -> Bool {
        (call.method == .get || call.method == .head) && call.headers[.secFetchMode] == "navigate"
            && (call.headers[.secFetchDest] ?? "document") == "document"
    }

    /// Whether the request is addressed to this origin, directly or through a proxy that may terminate TLS. A page
    /// cannot forge `X-Forwarded-Host`, because setting it requires a preflight.
    private static func isTarget(_ origin: WebOrigin, of call: HTTPCall) -> Bool {
        guard origin.scheme == "https" || origin.scheme == "http" else { return false }
        func matches(_ authority: String?) -> Bool {
            authority.flatMap { WebOrigin(scheme: origin.scheme, authority: $0) } == origin
        }
        return matches(call.headers[.forwardedHost])
            || matches(call.authority) && (origin.scheme == "https" || !call.origin.isTLS)
    }

    // MARK: Response headers

    /// The response to a preflight from an allowed origin, or nil if the request is not a preflight.
    static func preflightResponse(to call: HTTPCall, origin: String) -> HTTPResponse? {
        guard call.method == .options, call.headers[.requestMethod] != nil else { return nil }
        var response = HTTPResponse(
            status: .ok,
            headers: [
                .allowOrigin: origin, .allowMethods: "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS", .maxAge: "600",
                .vary: "Origin, Access-Control-Request-Headers",
            ])
        response.headers[.allowHeaders] = call.headers[.requestHeaders]
        if call.headers[.requestPrivateNetwork] == "true" { response.headers[.allowPrivateNetwork] = "true" }
        return response
    }

    /// Replaces the wildcard that etcd responses carry: only `origin` may read the response, or no origin if it is nil.
    static func restrict(_ response: HTTPResponse, to origin: String?) -> HTTPResponse {
        var response = response
        response.headers[.allowOrigin] = origin
        guard origin != nil else { return response }
        response.headers[.exposeHeaders] = "*"
        response.headers[.vary] = response.headers[.vary].map { $0 + ", Origin" } ?? "Origin"
        return response
    }
}

extension HeaderName {
    fileprivate static let secFetchMode = HeaderName("Sec-Fetch-Mode")
    fileprivate static let secFetchDest = HeaderName("Sec-Fetch-Dest")
    fileprivate static let requestMethod = HeaderName("Access-Control-Request-Method")
    fileprivate static let requestHeaders = HeaderName("Access-Control-Request-Headers")
    fileprivate static let requestPrivateNetwork = HeaderName("Access-Control-Request-Private-Network")
    fileprivate static let allowOrigin = HeaderName("Access-Control-Allow-Origin")
    fileprivate static let allowMethods = HeaderName("Access-Control-Allow-Methods")
    fileprivate static let allowHeaders = HeaderName("Access-Control-Allow-Headers")
    fileprivate static let allowPrivateNetwork = HeaderName("Access-Control-Allow-Private-Network")
    fileprivate static let exposeHeaders = HeaderName("Access-Control-Expose-Headers")
    fileprivate static let maxAge = HeaderName("Access-Control-Max-Age")
}
