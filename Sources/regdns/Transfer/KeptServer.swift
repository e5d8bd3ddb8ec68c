import HTTPClient
import JSON
import NIOCore
import NIOHTTP1
import RegistryClient

/// One server that is asked much: its connections are kept, and what it cannot take now is sent again.
struct KeptServer: Sendable {
    private let api: APIClient
    private let link: ServerLink

    /// How long a server may refuse everything, as when it stops or its disk is full.
    private static let patience: Duration = .seconds(20)
    /// How long it may send nothing of a list, or of its changes.
    private static let silence: Duration = .seconds(60)

    /// - Parameter api: the server that has answered last is the one.
    init(_ api: APIClient, connections: Int) {
        self.api = api
        link = api.http.current.link(connections: connections)
    }

    /// Sends what may be sent twice.
    func send(_ method: HTTPMethod, _ path: String, type: String, body: [UInt8]) async throws(UserError) -> HTTPReply {
        let end = ContinuousClock.now + Self.patience
        while true {
            let reply: HTTPReply
            do throws(RegdnsError) {
                reply = try await link.send(method, path, json: body, type: type)
            } catch {
                throw UserError(error)
            }
            let isBusy = reply.status == 429 || reply.status == 503
            let asked = reply.headers.first(name: "Retry-After").flatMap(Int.init) ?? 1
            guard isBusy, ContinuousClock.now < end,
                (try? await Task.sleep(for: .seconds(min(max(1, asked), 10)))) != nil
            else { return reply }
        }
    }

    /// A document of the admin API.
    func document(_ path: String) async throws(UserError) -> JSONValue {
        do throws(RegdnsError) {
            return try link.document(try await link.send(.GET, path))
        } catch {
            throw UserError(error)
        }
    }

    /// Reads a long list and hands on its objects as they come.
    ///
    /// - Parameter earlier: how servers are asked that find the first question wrong.
    func objects(
        _ path: String, earlier: String? = nil, _ kind: ObjectSplitter.Kind,
        _ take: (JSONValue) async throws -> Void
    ) async throws {
        var (head, body) = try await open(path)
        defer { body.finish() }
        if head.status == .badRequest, let earlier { return try await objects(earlier, kind, take) }
        try await accept(head, &body)
        var splitter = ObjectSplitter(kind)
        while let piece = try await next(&body) {
            for object in splitter.feed(Array(piece.readableBytesView)) {
                guard let json = try? JSONValue.parse(object) else {
                    let reply = HTTPReply(status: Int(head.status.code), headers: head.headers, body: [])
                    throw UserError(link.unexpected(reply, "contains invalid JSON"))
                }
                try await take(json)
            }
        }
    }

    /// Streams a response of newline-terminated lines.
    ///
    /// - Returns: false if the server does not have the route.
    func lines(_ path: String, _ take: ([UInt8]) async throws -> Void) async throws -> Bool {
        var (head, body) = try await open(path)
        defer { body.finish() }
        if head.status == .notFound { return false }
        try await accept(head, &body)
        var line: [UInt8] = []
        while let piece = try await next(&body) {
            let parts = Array(piece.readableBytesView).split(separator: 0x0A, omittingEmptySubsequences: false)
            for part in parts.dropLast() {
                try await take(line + part)
                line = []
            }
            line += parts.last ?? []
        }
        return true
    }

    /// Follows the changes of the registry until the connection ends.
    ///
    /// - Parameter revision: changes after this one come first.
    func events(after revision: Int64, _ take: (ServerSentEvent) throws -> Void) async throws {
        let headers: HTTPHeaders = ["Accept": "text/event-stream", "Last-Event-ID": "\(revision)"]
        var (head, body) = try await open("/api/v1/events", headers: headers)
        defer { body.finish() }
        try await accept(head, &body)
        var parser = EventStreamParser()
        while let piece = try await next(&body) {
            for event in parser.feed(piece.readableBytesView) { try take(event) }
        }
    }

    // MARK: Replies

    /// A reply whose body is read as it comes. Whoever has it finishes it.
    private func open(
        _ path: String, headers: HTTPHeaders = [:]
    ) async throws(UserError) -> (HTTPResponseHead, HTTPBody) {
        do throws(RegdnsError) {
            return try await link.open(path, headers: headers, silence: Self.silence)
        } catch {
            throw UserError(error)
        }
    }

    private func next(_ body: inout HTTPBody) async throws(UserError) -> ByteBuffer? {
        do throws(HTTPFailure) {
            return try await body.next()
        } catch {
            throw UserError(link.failure(error))
        }
    }

    /// Throws for a refusal that comes in place of a list.
    private func accept(_ head: HTTPResponseHead, _ body: inout HTTPBody) async throws(UserError) {
        guard head.status != .ok else { return }
        var text: [UInt8] = []
        while text.count < 1 << 16, let piece = try await next(&body) { text += piece.readableBytesView }
        try accept(HTTPReply(status: Int(head.status.code), headers: head.headers, body: text))
    }

    /// Throws for a refusal, in the words of whichever door refuses.
    func accept(_ reply: HTTPReply) throws(UserError) {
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
