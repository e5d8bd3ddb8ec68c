package import NIOHTTP1

/// An outgoing HTTP request.
package struct HTTPRequest: Sendable {
    package var method: HTTPMethod
    /// Path and query, percent-encoded.
    package var target: String
    /// The request headers. `Content-Length` and `Connection` are added automatically, and so is `Host` unless it
    /// is set here.
    package var headers: HTTPHeaders
    /// Headers that are dropped when a redirect leads to another origin.
    package var credentials: HTTPHeaders = [:]
    package var body: [UInt8]?
    package var timeouts = HTTPTimeouts()
    /// Whether the request is safe to retry even though its method is not idempotent.
    package var isRepeatable = false

    package init(_ method: HTTPMethod, _ target: String, headers: HTTPHeaders = [:], body: [UInt8]? = nil) {
        self.method = method
        self.target = target
        self.headers = headers
        self.body = body
    }

    /// Whether the request is safe to retry (RFC 9110 §9.2.2).
    var isIdempotent: Bool { isRepeatable || [.GET, .HEAD, .PUT, .DELETE, .OPTIONS, .TRACE].contains(method) }

    /// Returns the validated head of a request that the caller sends on a connection of its own, and then closes.
    package func singleUseHead(for origin: HTTPOrigin) throws(HTTPRequestError) -> HTTPRequestHead {
        do {
            return try head(for: origin, keepAlive: false)
        } catch {
            throw HTTPRequestError(error, origin, self)
        }
    }

    /// Returns the request head, after checking that nothing in it allows header injection.
    func head(for origin: HTTPOrigin, keepAlive: Bool) throws(HTTPTransportError) -> HTTPRequestHead {
        guard !target.isEmpty, target.utf8.allSatisfy({ 0x21...0x7e ~= $0 }) else {
            throw HTTPTransportError(.request, "was not contacted: the request path is empty or not percent-encoded")
        }
        guard Self.isToken(method.rawValue) else {
            throw HTTPTransportError(.request, "was not contacted: the request method is invalid")
        }
        var head = HTTPRequestHead(version: .http1_1, method: method, uri: target)
        head.headers.add(name: "Host", value: headers.first(name: "Host") ?? origin.authority)
        if !keepAlive { head.headers.add(name: "Connection", value: "close") }
        // Append them as `HTTPHeaders`: the overload for sequences traps on a name that is not ASCII.
        var otherHeaders = headers
        otherHeaders.remove(name: "Host")
        head.headers.add(contentsOf: otherHeaders)
        head.headers.add(contentsOf: credentials)
        for (name, value) in head.headers where !Self.isToken(name) || value.utf8.contains(where: Self.isControl) {
            throw HTTPTransportError(
                .request, "was not contacted: a header has an invalid name or contains control characters")
        }
        if body != nil || [.POST, .PUT, .PATCH].contains(method) {
            head.headers.replaceOrAdd(name: "Content-Length", value: "\(body?.count ?? 0)")
        }
        return head
    }

    /// Returns whether the text is a token (RFC 9110 §5.6.2).
    private static func isToken(_ name: String) -> Bool {
        !name.isEmpty && name.utf8.allSatisfy { 0x21...0x7e ~= $0 && !"\"(),/:;<=>?@[\\]{}".utf8.contains($0) }
    }

    private static func isControl(_ byte: UInt8) -> Bool { byte < 0x20 && byte != 0x09 || byte == 0x7f }
}

/// The timeouts of a request. Nil disables a timeout.
package struct HTTPTimeouts: Hashable, Sendable {
    /// The timeout for connecting, including the TLS handshake.
    package var connection: Duration = .seconds(5)
    /// The timeout for the response head.
    package var head: Duration? = .seconds(30)
    /// The timeout for each read of the body.
    package var read: Duration? = .seconds(60)
    /// The timeout for the whole request, from connecting to the last byte.
    package var total: Duration?

    package init(
        connection: Duration = .seconds(5), head: Duration? = .seconds(30), read: Duration? = .seconds(60),
        total: Duration? = nil
    ) {
        self.connection = connection
        self.head = head
        self.read = read
        self.total = total
    }
}

/// A response with a fully buffered body.
package struct HTTPReply: Sendable {
    package let status: Int
    package let headers: HTTPHeaders
    package let body: [UInt8]

    /// Creates a response from a streamed body that the caller has collected.
    package init(status: Int, headers: HTTPHeaders, body: [UInt8]) {
        self.status = status
        self.headers = headers
        self.body = body
    }
}
