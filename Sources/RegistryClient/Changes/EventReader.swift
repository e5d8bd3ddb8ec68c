import Basics
package import HTTPClient
import NIOCore
import NIOHTTP1

/// Reads the events of a server, and takes them up again where they broke off, or from now on at the next server.
///
/// What comes is what the server sends: `ready` when a stream begins without a past, `compacted` when some of the past
/// is missing, then the changes. After the first two the whole list must be taken anew.
package final class EventReader {
    /// The server sends something every 15 seconds.
    private static let silence: Duration = .seconds(60)

    private let client: RegdnsClient
    private let path: String
    private var body: HTTPBody?
    private var parser = EventStreamParser()
    private var events: ArraySlice<ServerSentEvent> = []
    /// Where to go on; revisions are each server's own.
    private var lastID: String?
    private var pauses = RetryPauses(first: 500, longest: 10_000)
    private var connected: Duration = .zero
    private var hasBegun = false
    /// Connections in a row that could not be made.
    private var failures = 0
    /// Whose events they are.
    private(set) var link: ServerLink

    /// - Parameter service: nil for the changes of all.
    package init(_ client: RegdnsClient, service: String?) {
        self.client = client
        path = "/api/v1/events" + (service.map { "?service_name=" + PathText.part($0) } ?? "")
        link = client.servers.current
    }

    deinit { body?.finish() }

    /// The next event; nil when the task is cancelled. Fails when no first connection can be made, or a server refuses;
    /// later breaks are waited out.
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

    /// Gives up the stream for a new one, which begins without a past.
    func startAnew() {
        body?.finish()
        (body, lastID, events) = (nil, nil, [])
    }

    private nonisolated(nonsending) func read() async throws(RegdnsError) {
        if body == nil { try await connect() }
        let piece: ByteBuffer?
        do throws(HTTPFailure) {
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
        let (head, body) = try await link.open(path, headers: headers, silence: Self.silence)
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
        // Streams are bounded, and a server may have lost its store.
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

    /// Returns when it is time to try again.
    private nonisolated(nonsending) func recover(from error: RegdnsError) async throws(RegdnsError) {
        failures += 1
        let count = client.servers.count
        if !hasBegun, failures >= count { throw error }
        if count > 1 {
            client.servers.moveOn(from: link)
            client.report(
                RegdnsNotice(lastID == nil ? .movedOn : .missedChanges, failure: error, server: client.server))
            lastID = nil
            if failures % count != 0 { return }
        } else if failures == 1 {
            client.report(RegdnsNotice(.waiting, failure: error, server: client.server))
        }
        let use = client.time.now() - connected
        var random = SystemRandomNumberGenerator()
        let pause = pauses.next(afterUse: failures > 1 ? 0 : use.components.seconds * 1_000, random: &random)
        _ = await client.time.sleep(.milliseconds(pause))
    }
}
