import Basics
package import HTTPClient
package import NIOHTTP1
package import TLS

/// One server as a client asks it: with its token, over connections that are kept.
package struct ServerLink: Sendable {
    package let address: ServerAddress
    /// From connecting to the last octet of a reply.
    package var deadline: Duration
    /// The namespace that every request selects with the `X-Regdns-Namespace` header. Nil sends no header.
    package var namespace: String?

    private let token: String?
    private let name: String
    private let agent: HTTPAgent
    private let turns: Turns

    /// - Parameters:
    ///   - token: sent as a bearer; nil sends none.
    ///   - namespace: sent as `X-Regdns-Namespace`; nil sends no such header. Validate it with `isNamespace`.
    ///   - tls: for a server with `https`.
    ///   - connections: for requests at one time, which are kept for the next ones; further requests wait. 0: there is
    ///     a new one for each request.
    ///   - name: what it calls itself in `User-Agent`.
    package init(
        _ address: ServerAddress, token: String?, namespace: String? = nil, tls: ClientTLS?, deadline: Duration,
        connections: Int, name: String = "regdns-client"
    ) {
        self.address = address
        self.token = token
        self.namespace = namespace
        self.name = name
        self.deadline = deadline
        agent = HTTPAgent(address.origin, tls: tls, settings: HTTPAgent.Settings(keptMax: max(0, connections)))
        turns = Turns(connections > 0 ? connections : .max)
    }

    /// Whether a text can be sent as a token.
    package static func isToken(_ text: String) -> Bool {
        !text.isEmpty && !text.contains { $0.isNewline || !$0.isASCII }
    }

    /// Whether a namespace name can be sent in a header unchanged: HTTP strips leading and trailing spaces.
    package static func isNamespace(_ text: String) -> Bool {
        let bytes = text.utf8
        return !bytes.isEmpty && bytes.first != 0x20 && bytes.last != 0x20
            && !bytes.contains { $0 < 0x20 || $0 == 0x7f }
    }

    /// Requests and connections since the start.
    package var counts: HTTPAgent.Counts { agent.counts }

    /// Sends a request and reads the whole reply, whatever its status is. It may reach the server twice, so that only
    /// what may be repeated is for here.
    ///
    /// - Parameter type: of the body.
    package func send(
        _ method: HTTPMethod, _ path: String, json body: [UInt8]? = nil, type: String = "application/json"
    ) async throws(RegdnsError) -> HTTPReply {
        var request = request(method, path, body: body, type: type)
        request.isRepeatable = true
        request.waits = HTTPWaits(answer: nil, silence: nil, whole: deadline)
        let asked = request
        let reply: HTTPReply = try await turns.take { () async throws(RegdnsError) in
            do throws(HTTPFailure) {
                return try await agent.send(asked)
            } catch {
                throw failure(error)
            }
        }
        try checkNamespaceAcknowledged(status: reply.status, reply.headers)
        return reply
    }

    /// Sends a GET and returns when the head of the reply is here. Whoever has the body reads it at his pace, and calls
    /// `finish` when he needs no more of it.
    ///
    /// - Parameter silence: how long the server may send nothing.
    package func open(
        _ path: String, headers: HTTPHeaders, silence: Duration
    ) async throws(RegdnsError) -> (HTTPResponseHead, HTTPBody) {
        var request = request(.GET, path)
        request.headers.add(contentsOf: headers)
        request.waits = HTTPWaits(answer: deadline, silence: silence)
        let response: (head: HTTPResponseHead, body: HTTPBody)
        do throws(HTTPFailure) {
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

    private func request(
        _ method: HTTPMethod, _ path: String, body: [UInt8]? = nil, type: String = "application/json"
    ) -> HTTPRequest {
        var request = HTTPRequest(method, address.prefix + path, headers: ["User-Agent": name], body: body)
        if let token { request.credentials.add(name: "Authorization", value: "Bearer \(token)") }
        if let namespace { request.credentials.add(name: Self.namespaceHeader, value: namespace) }
        if body != nil { request.headers.add(name: "Content-Type", value: type) }
        return request
    }

    /// Why a call, or the rest of a reply's body, cannot be had.
    package func failure(_ failure: HTTPFailure) -> RegdnsError {
        switch failure.kind {
        case .cancelled: self.failure(.cancelled, failure.why)
        case .time(let limit): self.failure(.unreachable, "did not respond within \(DurationText.format(limit))")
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

    // MARK: Replies

    /// The reply, if it says that what was asked for is done.
    package func accepted(_ reply: HTTPReply) throws(RegdnsError) -> HTTPReply {
        guard reply.status >= 300 else { return reply }
        // regdns and Go servers respond to plain HTTP on a TLS port with one line of text that mentions HTTPS.
        if reply.status == 400, !address.origin.isSecure, Self.line(reply)?.contains("HTTPS") == true {
            throw failure(
                .refused, "requires HTTPS, but the request used plain HTTP", status: 400, tlsCause: .peerRequiresTLS)
        }
        let json = try? JSONValue.parse(reply.body)
        let words = json?.member("Error")?.stringValue ?? Self.line(reply) ?? "status \(reply.status)"
        // Servers of before have the reason in the head alone.
        let reason = json?.member("detail")?.stringValue ?? reply.headers.first(name: "Error-Detail")
        let detail = reason.map { $0 == words ? "" : " (\($0))" } ?? ""
        let code: RegdnsError.Code =
            switch reply.status {
            case 401: .unauthorized
            case 404, 410: .gone
            case 503: .unreachable
            default: .refused
            }
        throw failure(code, words + detail, status: reply.status)
    }

    /// What a reply in plain text says, as that of a port which speaks HTTPS to those who do not.
    private static func line(_ reply: HTTPReply) -> String? {
        let type = reply.headers.first(name: "Content-Type")?.lowercased()
        guard type?.hasPrefix("text/plain") == true else { return nil }
        let text = String(decoding: reply.body.prefix(200), as: UTF8.self).drop { $0.isWhitespace }
        let line = text.prefix { !$0.isNewline }
        return line.isEmpty || text[line.endIndex...].contains { !$0.isWhitespace } ? nil : String(line)
    }

    /// The JSON of a reply that says that what was asked for is done.
    package func document(_ reply: HTTPReply) throws(RegdnsError) -> JSONValue {
        let reply = try accepted(reply)
        do {
            return try JSONValue.parse(reply.body)
        } catch {
            throw unexpected(reply, "is not valid JSON")
        }
    }

    /// - Parameter why: follows the words "the response".
    package func unexpected(_ reply: HTTPReply, _ why: String) -> RegdnsError {
        failure(.refused, "the response (status \(reply.status)) \(why)", status: reply.status)
    }
}
