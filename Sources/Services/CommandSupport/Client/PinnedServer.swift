package import HTTPClient
package import JSON
package import NIOCore
package import NIOHTTP1
package import RegistryClient
package import Settings

/// A client pinned to one server, for commands that send many requests. It pools connections and retries when the
/// server is busy.
package struct PinnedServer: Sendable {
    package let api: APIClient
    package var link: ServerLink

    /// How long to retry while the server responds with 429 or 503, for example during shutdown or when its disk is
    /// full.
    private static let retryTimeout: Duration = .seconds(20)
    /// The idle timeout for streamed lists and events.
    package static let idleTimeout: Duration = .seconds(60)

    /// Pins the server of `api` that responded most recently.
    package init(_ api: APIClient, connections: Int) {
        self.api = api
        link = api.http.current.link(connections: connections)
    }

    /// Sends an idempotent request, retrying after a 429 or 503 response.
    package func send(_ method: HTTPMethod, _ path: String, type: String, body: [UInt8]) async throws(UserError)
        -> HTTPReply
    {
        let deadline = ContinuousClock.now + Self.retryTimeout
        while true {
            let reply: HTTPReply = try await withUserError { () async throws(RegdnsError) in
                try await link.send(method, path, json: body, type: type)
            }
            let isBusy = reply.status == 429 || reply.status == 503
            let retryAfter = reply.headers.first(name: "Retry-After").flatMap(Int.init) ?? 1
            guard isBusy, ContinuousClock.now < deadline,
                (try? await Task.sleep(for: .seconds(min(max(1, retryAfter), 10)))) != nil
            else { return reply }
        }
    }

    /// Fetches a JSON document from the HTTP API.
    package func document(_ path: String) async throws(UserError) -> JSONValue {
        try await withUserError { () async throws(RegdnsError) in
            try link.document(try await link.send(.GET, path))
        }
    }

    /// Streams a long JSON list and passes each object to `handle` as it arrives.
    ///
    /// - Parameter fallbackPath: A fallback path for older servers that respond to `path` with 400.
    package func objects(
        _ path: String, fallbackPath: String? = nil, _ kind: ObjectSplitter.Kind,
        _ handle: (JSONValue) async throws -> Void
    ) async throws {
        var (head, body) = try await open(path)
        defer { body.finish() }
        if head.status == .badRequest, let fallbackPath { return try await objects(fallbackPath, kind, handle) }
        try await accept(head, &body)
        var splitter = ObjectSplitter(kind)
        while let chunk = try await next(&body) {
            for object in splitter.feed(Array(chunk.readableBytesView)) {
                guard let json = try? JSONValue.parse(object) else {
                    let reply = HTTPReply(status: Int(head.status.code), headers: head.headers, body: [])
                    throw UserError(link.unexpected(reply, "contains invalid JSON"))
                }
                try await handle(json)
            }
        }
    }

    /// Streams registry events until the connection closes.
    ///
    /// - Parameter revision: The stream starts with the changes after this revision.
    package func events(after revision: Int64, _ handle: (ServerSentEvent) throws -> Void) async throws {
        let headers: HTTPHeaders = ["Accept": "text/event-stream", "Last-Event-ID": "\(revision)"]
        var (head, body) = try await open("/api/v1/events", headers: headers)
        defer { body.finish() }
        try await accept(head, &body)
        var parser = EventStreamParser()
        while let chunk = try await next(&body) {
            for event in parser.feed(chunk.readableBytesView) { try handle(event) }
        }
    }

    // MARK: Responses

    /// Opens a streamed response. The caller must call `finish()` on the body.
    package func open(
        _ path: String, headers: HTTPHeaders = [:]
    ) async throws(UserError) -> (HTTPResponseHead, HTTPBody) {
        try await withUserError { () async throws(RegdnsError) in
            try await link.open(path, headers: headers, readTimeout: Self.idleTimeout)
        }
    }

    package func next(_ body: inout HTTPBody) async throws(UserError) -> ByteBuffer? {
        do throws(HTTPRequestError) {
            return try await body.next()
        } catch {
            throw UserError(link.failure(error))
        }
    }

    /// Throws the server's error if a streamed response does not have status 200.
    package func accept(_ head: HTTPResponseHead, _ body: inout HTTPBody) async throws(UserError) {
        guard head.status != .ok else { return }
        var text: [UInt8] = []
        while text.count < 1 << 16, let chunk = try await next(&body) { text += chunk.readableBytesView }
        try accept(HTTPReply(status: Int(head.status.code), headers: head.headers, body: text))
    }

    /// Throws for an error response. Understands the error formats of the HTTP API and the etcd v2 API.
    package func accept(_ reply: HTTPReply) throws(UserError) {
        do throws(UserError) {
            _ = try api.accepted(reply)
        } catch {
            guard let json = try? JSONValue.parse(reply.body), let message = json.member("message")?.stringValue else {
                throw error
            }
            let cause = json.member("cause")?.stringValue.map { " (\($0))" } ?? ""
            throw UserError(error.status, what: error.what, why: message + cause, remedy: error.remedy)
        }
    }
}
