import Basics
package import HTTPClient
package import NIOHTTP1
package import TLS

/// The client for one server: its address, credentials and connection pool.
package struct ServerLink: Sendable {
    package let address: ServerAddress
    /// The timeout for a request, from connecting to the last byte of the response.
    package var deadline: Duration
    /// The namespace that every request selects with the `X-Regdns-Namespace` header. Nil sends no header.
    package var namespace: String?
    /// The ticket of the history entry that every request continues.
    package var historyTicket: String?

    private let token: BearerToken
    /// The `User-Agent` header.
    private let name: String
    private let agent: HTTPAgent
    private let connectionSlots: AsyncSemaphore

    /// - Parameters:
    ///   - namespace: The value for `X-Regdns-Namespace`, if any. Validate it with `isNamespace`.
    ///   - tls: The TLS configuration for an `https` server.
    ///   - connections: The limit on concurrent requests and pooled connections; further requests wait. 0 means no
    ///     limit and a new connection per request.
    ///   - name: The `User-Agent` header.
    package init(
        _ address: ServerAddress, token: BearerToken, namespace: String? = nil, tls: ClientTLS?, deadline: Duration,
        connections: Int, name: String = "regdns-client"
    ) {
        self.address = address
        self.token = token
        self.namespace = namespace
        self.name = name
        self.deadline = deadline
        agent = HTTPAgent(
            address.origin, tls: tls, settings: HTTPAgent.Settings(maxIdleConnections: max(0, connections)))
        connectionSlots = AsyncSemaphore(connections > 0 ? connections : .max)
    }

    /// Returns whether the text can be sent as a bearer token.
    package static func isToken(_ text: String) -> Bool {
        !text.isEmpty && !text.contains { $0.isNewline || !$0.isASCII }
    }

    /// Whether a namespace name can be sent in a header unchanged: HTTP strips leading and trailing spaces.
    package static func isNamespace(_ text: String) -> Bool {
        let bytes = text.utf8
        return !bytes.isEmpty && bytes.first != 0x20 && bytes.last != 0x20
            && !bytes.contains { $0 < 0x20 || $0 == 0x7f }
    }

    /// Cumulative request and connection counters.
    package var counts: HTTPAgent.Counts { agent.counts }

    /// Sends a request and returns the whole response, whatever its status. The request may be retried, so it must be
    /// idempotent.
    ///
    /// - Parameter type: The content type of the body.
    package func send(
        _ method: HTTPMethod, _ path: String, json body: [UInt8]? = nil, type: String = "application/json"
    ) async throws(RegdnsError) -> HTTPReply {
        let sent: String? = token.current
        let reply: HTTPReply = try await send(request(method, path, token: sent, body: body, type: type))
        guard reply.status == 401, try await renewToken(after: sent) else { return reply }
        return try await send(request(method, path, token: token.current, body: body, type: type))
    }

    private func send(_ request: HTTPRequest) async throws(RegdnsError) -> HTTPReply {
        var request = request
        request.isRepeatable = true
        request.timeouts = HTTPTimeouts(head: nil, read: nil, total: deadline)
        let finalRequest = request
        let reply: HTTPReply = try await connectionSlots.take { () async throws(RegdnsError) in
            do throws(HTTPRequestError) {
                return try await agent.send(finalRequest)
            } catch {
                throw failure(error)
            }
        }
        try checkNamespaceAcknowledged(status: reply.status, reply.headers)
        return reply
    }

    /// Sends a GET and returns the response head and a streaming body. The caller must call `finish` on the body when
    /// done.
    ///
    /// - Parameter readTimeout: The timeout for each read of the body.
    package func open(
        _ path: String, headers: HTTPHeaders, readTimeout: Duration
    ) async throws(RegdnsError) -> (HTTPResponseHead, HTTPBody) {
        let sent: String? = token.current
        let (head, body) = try await open(request(.GET, path, token: sent), headers: headers, readTimeout: readTimeout)
        do throws(RegdnsError) {
            guard head.status == .unauthorized, try await renewToken(after: sent) else { return (head, body) }
        } catch {
            body.finish()
            throw error
        }
        body.finish()
        return try await open(request(.GET, path, token: token.current), headers: headers, readTimeout: readTimeout)
    }

    private func open(
        _ request: HTTPRequest, headers: HTTPHeaders, readTimeout: Duration
    ) async throws(RegdnsError) -> (HTTPResponseHead, HTTPBody) {
        var request = request
        request.headers.add(contentsOf: headers)
        request.timeouts = HTTPTimeouts(head: deadline, read: readTimeout)
        let response: (head: HTTPResponseHead, body: HTTPBody)
        do throws(HTTPRequestError) {
            response = try await agent.open(request)
        } catch {
            throw failure(error)
        }
        do throws(RegdnsError) {
            try checkNamespaceAcknowledged(status: Int(response.head.status.code), response.head.headers)
        } catch {
            response.body.finish()
            throw error
        }
        return (response.head, response.body)
    }

    private func renewToken(after rejected: String?) async throws(RegdnsError) -> Bool {
        try await token.renew(after: rejected) {
            failure(.unauthorized, "rejected the token, which could not be renewed: \($0)", status: 401)
        }
    }

    private func request(
        _ method: HTTPMethod, _ path: String, token: String?, body: [UInt8]? = nil, type: String = "application/json"
    ) -> HTTPRequest {
        var request = HTTPRequest(method, address.prefix + path, headers: ["User-Agent": name], body: body)
        if let token { request.credentials.add(name: "Authorization", value: "Bearer \(token)") }
        if let namespace { request.credentials.add(name: Self.namespaceHeader, value: namespace) }
        if let historyTicket { request.credentials.add(name: "X-Regdns-History-Ticket", value: historyTicket) }
        if body != nil { request.headers.add(name: "Content-Type", value: type) }
        return request
    }

    /// Converts an HTTP client error.
    package func failure(_ failure: HTTPRequestError) -> RegdnsError {
        switch failure.kind {
        case .cancelled: self.failure(.cancelled, failure.why)
        case .time(let limit): self.failure(.unreachable, "did not respond within \(DurationText.formatRounded(limit))")
        default: self.failure(.unreachable, failure.why, tlsCause: failure.tlsCause)
        }
    }

    func failure(
        _ code: RegdnsError.Code, _ why: String, status: Int? = nil, tlsCause: TLSFailureCause? = nil
    ) -> RegdnsError {
        var error = RegdnsError(code, servers: [address.description], why: why, status: status)
        error.tlsCause = tlsCause
        return error
    }

    /// Throws if a successful response does not acknowledge the namespace header, which older servers ignore.
    private func checkNamespaceAcknowledged(status: Int, _ headers: HTTPHeaders) throws(RegdnsError) {
        guard namespace != nil, status < 300, !headers.contains(name: Self.namespaceHeader) else { return }
        throw failure(
            .refused, "ignored the requested namespace and used the token's own, probably because it is too old",
            status: status)
    }

    private static let namespaceHeader = "X-Regdns-Namespace"

    // MARK: Responses

    /// Returns the response if it is successful, and otherwise throws the error that it describes.
    package func accepted(_ reply: HTTPReply) throws(RegdnsError) -> HTTPReply {
        guard reply.status >= 300 else { return reply }
        // regdns and Go servers respond to plain HTTP on a TLS port with one line of text that mentions HTTPS.
        if reply.status == 400, !address.origin.isSecure, Self.line(reply)?.contains("HTTPS") == true {
            throw failure(
                .refused, "requires HTTPS, but the request used plain HTTP", status: 400, tlsCause: .peerRequiresTLS)
        }
        let json = try? JSONValue.parse(reply.body)
        let message = json?.member("Error")?.stringValue ?? Self.line(reply) ?? "status \(reply.status)"
        // Older servers send the reason only in the header.
        let reason = json?.member("detail")?.stringValue ?? reply.headers.first(name: "Error-Detail")
        let detail = reason.map { message.hasSuffix($0) ? "" : " (\($0))" } ?? ""
        let code: RegdnsError.Code =
            switch reply.status {
            case 401: .unauthorized
            case 404, 410: .gone
            case 503: .unreachable
            default: .refused
            }
        throw failure(code, message + detail, status: reply.status)
    }

    /// Returns the body of a one-line plain text response, such as a TLS port's reply to plain HTTP.
    private static func line(_ reply: HTTPReply) -> String? {
        let type = reply.headers.first(name: "Content-Type")?.lowercased()
        guard type?.hasPrefix("text/plain") == true else { return nil }
        let text = String(decoding: reply.body.prefix(500), as: UTF8.self).drop { $0.isWhitespace }
        let line = text.prefix { !$0.isNewline }
        return line.isEmpty || text[line.endIndex...].contains { !$0.isWhitespace } ? nil : String(line)
    }

    /// Returns the JSON body of a successful response.
    package func document(_ reply: HTTPReply) throws(RegdnsError) -> JSONValue {
        let reply = try accepted(reply)
        do {
            return try JSONValue.parse(reply.body)
        } catch {
            throw unexpected(reply, "is not valid JSON")
        }
    }

    /// Returns the error for a response whose body is not what the API specifies.
    ///
    /// - Parameter why: The problem, phrased to follow "the response".
    package func unexpected(_ reply: HTTPReply, _ why: String) -> RegdnsError {
        failure(.refused, "the response (status \(reply.status)) \(why)", status: reply.status)
    }
}
