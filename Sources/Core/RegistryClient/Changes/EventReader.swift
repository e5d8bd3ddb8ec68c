import Basics
package import HTTPClient
import NIOCore
import NIOHTTP1

/// Reads a server's event stream. After a disconnect it resumes from the last event, or starts a new stream on the next
/// server.
///
/// Events are passed on unchanged. `ready` starts a new stream and `compacted` means that events were missed; after
/// either, the caller must list the instances again.
package final class EventReader {
    /// The read timeout. The server sends a keep-alive every 15 seconds.
    private static let readTimeout: Duration = .seconds(60)

    private let client: RegdnsClient
    private let path: String
    private var body: HTTPBody?
    private var parser = EventStreamParser()
    private var events: ArraySlice<ServerSentEvent> = []
    /// The event ID to resume from. It is valid only on the server that issued it.
    private var lastID: String?
    /// The delays between reconnection attempts, in milliseconds.
    private var pauses = RetryBackoff(first: 500, longest: 10_000)
    /// When the most recent stream was opened, on the client's clock.
    private var connected: Duration = .zero
    /// Whether a stream has ever been opened successfully.
    private var hasBegun = false
    /// The number of consecutive failures.
    private var failures = 0
    /// The server that the events come from.
    private(set) var link: ServerLink

    /// - Parameter service: The service to watch, or nil for all services.
    package init(_ client: RegdnsClient, service: String?) {
        self.client = client
        path = "/api/v1/events" + (service.map { "?service_name=" + PercentEncoding.part($0) } ?? "")
        link = client.servers.current
    }

    deinit { body?.finish() }

    /// Returns the next event, or nil if the task is cancelled. Throws if the first connection fails on every server or
    /// a server rejects the request. Later disconnects are retried.
    package nonisolated(nonsending) func next() async throws(RegdnsError) -> ServerSentEvent? {
        while !Task.isCancelled {
            if let event = events.popFirst() { return event }
            do throws(RegdnsError) {
                try await read()
            } catch {
                body = nil
                if error.code == .cancelled { return nil }
                guard error.code == .unreachable else { throw error }
                try await recover(from: error)
            }
        }
        return nil
    }

    /// Drops the current stream and backs off. The next read starts a new one at the next server, without resuming.
    nonisolated(nonsending) func restart() async {
        body?.finish()
        (body, lastID, events) = (nil, nil, [])
        client.servers.failOver(from: link)
        await backOff()
    }

    private nonisolated(nonsending) func read() async throws(RegdnsError) {
        if body == nil { try await connect() }
        let piece: ByteBuffer?
        do throws(HTTPRequestError) {
            piece = try await body?.next()
        } catch {
            throw link.failure(error)
        }
        guard let piece else { throw link.failure(.unreachable, "closed the event stream") }
        events = parser.feed(piece.readableBytesView)[...]
        lastID = parser.lastID ?? lastID
    }

    private nonisolated(nonsending) func connect() async throws(RegdnsError) {
        link = client.servers.current
        var headers: HTTPHeaders = ["Accept": "text/event-stream"]
        if let lastID { headers.add(name: "Last-Event-ID", value: lastID) }
        let (head, body) = try await link.open(path, headers: headers, readTimeout: Self.readTimeout)
        guard head.status == .ok else { throw await rejection(head, body) }
        self.body = body
        parser = EventStreamParser()
        if failures > 0, hasBegun {
            client.report(RegdnsNotice(.recovered, server: link.address.description))
        }
        (hasBegun, failures, connected) = (true, 0, client.time.now())
    }

    /// The error for a response that is not an event stream, with the server's reason if it rejected the request.
    private nonisolated(nonsending) func rejection(_ head: HTTPResponseHead, _ body: HTTPBody) async -> RegdnsError {
        var body = body
        defer { body.finish() }
        let status = Int(head.status.code)
        // A 5xx is retryable: the server may be at its stream limit or have lost its store.
        let code: RegdnsError.Code = status == 401 ? .unauthorized : status >= 500 ? .unreachable : .refused
        let summary = "rejected the event stream request (status \(status))"
        guard (400..<500).contains(status) else { return link.failure(code, summary, status: status) }
        var text: [UInt8] = []
        while text.count < Self.maxErrorBytes, let chunk = try? await body.next() { text += chunk.readableBytesView }
        do throws(RegdnsError) {
            _ = try link.accepted(HTTPReply(status: status, headers: head.headers, body: text))
            return link.failure(code, summary, status: status)
        } catch {
            return link.failure(code, "\(summary): \(error.why)", status: status, tlsCause: error.tlsCause)
        }
    }

    private static let maxErrorBytes = 4096

    /// Switches servers or backs off after a failure, and returns when it is time to retry.
    private nonisolated(nonsending) func recover(from error: RegdnsError) async throws(RegdnsError) {
        failures += 1
        let count = client.servers.count
        if !hasBegun, failures >= count { throw error }
        if count > 1 {
            client.servers.failOver(from: link)
            client.report(
                RegdnsNotice(lastID == nil ? .failedOver : .missedChanges, failure: error, server: client.server))
            lastID = nil
            // Back off only after every server has been tried.
            if failures % count != 0 { return }
        } else if failures == 1 {
            client.report(RegdnsNotice(.waiting, failure: error, server: client.server))
        }
        await backOff()
    }

    private nonisolated(nonsending) func backOff() async {
        let use = client.time.now() - connected
        var random = SystemRandomNumberGenerator()
        let pause = pauses.next(afterUse: failures > 1 ? 0 : use.components.seconds * 1_000, random: &random)
        _ = await client.time.sleep(.milliseconds(pause))
    }
}
