package import NIOHTTP1

/// What a server is asked.
package struct HTTPRequest: Sendable {
    package var method: HTTPMethod
    /// Path and query, percent-encoded.
    package var target: String
    /// `Host`, `Content-Length` and `Connection` are added.
    package var headers: HTTPHeaders
    /// Fields that only this server may see: no redirect carries them to another.
    package var credentials: HTTPHeaders = [:]
    package var body: [UInt8]?
    package var waits = HTTPWaits()
    /// Whether the server takes it twice for one effect although its method does not say so.
    package var isRepeatable = false

    package init(_ method: HTTPMethod, _ target: String, headers: HTTPHeaders = [:], body: [UInt8]? = nil) {
        self.method = method
        self.target = target
        self.headers = headers
        self.body = body
    }

    /// Whether it may be sent twice for one effect (RFC 9110 §9.2.2).
    var isIdempotent: Bool { isRepeatable || [.GET, .HEAD, .PUT, .DELETE, .OPTIONS, .TRACE].contains(method) }

    /// The head as it is sent. Nothing in it may end its line early.
    func head(for origin: HTTPOrigin, keepsAlive: Bool) throws(HTTPFault) -> HTTPRequestHead {
        guard !target.isEmpty, target.utf8.allSatisfy({ 0x21...0x7e ~= $0 }) else {
            throw HTTPFault(.request, "was not contacted: the request path is empty or not percent-encoded")
        }
        guard Self.isToken(method.rawValue) else {
            throw HTTPFault(.request, "was not contacted: the request method is invalid")
        }
        var head = HTTPRequestHead(version: .http1_1, method: method, uri: target)
        head.headers.add(name: "Host", value: origin.authority)
        if !keepsAlive { head.headers.add(name: "Connection", value: "close") }
        head.headers.add(contentsOf: headers)
        head.headers.add(contentsOf: credentials)
        for (name, value) in head.headers where !Self.isToken(name) || value.utf8.contains(where: Self.isControl) {
            throw HTTPFault(.request, "was not contacted: a header has an invalid name or contains control characters")
        }
        if body != nil || [.POST, .PUT, .PATCH].contains(method) {
            head.headers.replaceOrAdd(name: "Content-Length", value: "\(body?.count ?? 0)")
        }
        return head
    }

    /// RFC 9110 §5.6.2.
    private static func isToken(_ name: String) -> Bool {
        !name.isEmpty && name.utf8.allSatisfy { 0x21...0x7e ~= $0 && !"\"(),/:;<=>?@[\\]{}".utf8.contains($0) }
    }

    private static func isControl(_ octet: UInt8) -> Bool { octet < 0x20 && octet != 0x09 || octet == 0x7f }
}

/// How long each part of an exchange may take; nil: as long as it likes.
package struct HTTPWaits: Hashable, Sendable {
    /// For a new connection, TLS included.
    package var connection: Duration = .seconds(5)
    /// For the head of the reply.
    package var answer: Duration? = .seconds(30)
    /// Between two pieces of the body, while somebody waits for the next.
    package var silence: Duration? = .seconds(60)
    /// From connecting to the last octet.
    package var whole: Duration?

    package init(
        connection: Duration = .seconds(5), answer: Duration? = .seconds(30), silence: Duration? = .seconds(60),
        whole: Duration? = nil
    ) {
        self.connection = connection
        self.answer = answer
        self.silence = silence
        self.whole = whole
    }
}

/// A reply with its whole body.
package struct HTTPReply: Sendable {
    package let status: Int
    package let headers: HTTPHeaders
    package let body: [UInt8]

    /// For who reads a reply piece by piece, and has it whole all the same.
    package init(status: Int, headers: HTTPHeaders, body: [UInt8]) {
        self.status = status
        self.headers = headers
        self.body = body
    }
}
