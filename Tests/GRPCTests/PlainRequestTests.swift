import Basics
import NIOCore
import NIOEmbedded
import Testing

@testable import GRPC

/// Plain HTTP requests on a gRPC connection.
struct PlainRequestTests {
    /// A handler that responds according to the path and records its events.
    final class RecordingFactory: HTTP2RequestHandlerFactory {
        final class Request: HTTP2Request {
            let stream: any HTTP2Stream
            var events: [String] = []
            private var path = ""

            init(_ stream: any HTTP2Stream) { self.stream = stream }

            func begin(_ head: HTTP2Head) {
                path = head.path
                events.append("\(head.method) \(head.scheme)://\(head.authority ?? "-")\(head.path)")
                events += head.fields.map { "\($0.name)=\($0.value)" }
                if head.isWhole { answer() }
                if path == "/early" { stream.send(status: 413, [], isLast: true) }
            }

            func received(_ bytes: [UInt8]) { events.append("\(bytes.count) bytes") }

            func ended() {
                events.append("end")
                answer()
            }

            private func answer() {
                switch path {
                case "/wait": break
                case "/json", "/html":
                    stream.send(status: 200, [("content-type", "text\(path)"), ("a", "b")], isLast: true)
                case "/broken":
                    stream.send(status: 200, [], isLast: false)
                    stream.abort()
                case "/big":
                    stream.send(status: 200, [], isLast: false)
                    let bytes = [UInt8](repeating: 1, count: 200_000)
                    stream.send(bytes, isLast: true) { self.events.append("taken \($0)") }
                default:
                    stream.send(status: 200, [("a", "b")], isLast: false)
                    stream.send([1, 2], isLast: true) { self.events.append("taken \($0)") }
                }
            }

            func serverWillStop() {
                events.append("stops")
                stream.send(status: 503, [], isLast: true)
            }

            func closed(isUnread: Bool) { events.append(isUnread ? "unread" : "closed") }
        }

        var requests: [Request] = []

        func request(on stream: any HTTP2Stream) -> any HTTP2Request {
            let request = Request(stream)
            requests.append(request)
            return request
        }

        var events: [[String]] { requests.map(\.events) }
    }

    private static func fields(_ path: String, _ more: HeaderFields = []) -> HeaderFields {
        [(":method", "PUT"), (":scheme", "http"), (":path", path), (":authority", "h")] + more
    }

    @Test func plainRequestsAreServedAlongsideCalls() throws {
        let answers = RecordingFactory()
        let wire = try Wire(requests: answers)
        let put = try wire.call(Self.fields("/a", [("content-type", "application/json")]), [1, 2, 3])
        #expect(put.head == [":status: 200", "a: b"])
        #expect(put.data == [1, 2])
        #expect(put.isEnded)
        #expect(put.reset == nil)
        let call = try wire.call(Wire.fields(), Wire.message([5]))
        #expect(call.data == Wire.message([5]))
        let events = try #require(answers.events.first)
        #expect(events.prefix(4) == ["PUT http://h/a", "content-type=application/json", "3 bytes", "end"])
        #expect(events.dropFirst(4).sorted() == ["closed", "taken true"])
        #expect(wire.counters.calls == [.ok: 1])
        #expect(wire.counters.notCalls == 0)
        #expect(wire.held.count == 0)
    }

    @Test("An early response resets the rest of the request and keeps the connection open")
    func early() throws {
        let answers = RecordingFactory()
        let wire = try Wire(requests: answers)
        let id = try wire.open(Self.fields("/early"))
        #expect(wire.log.streams[id]?.head == [":status: 413"])
        // The reset must not arrive together with the response.
        #expect(wire.log.streams[id]?.reset == nil)
        try wire.send([1], on: id)
        try wire.pass(1)
        #expect(wire.log.streams[id]?.reset == .noError)
        #expect(answers.events == [["PUT http://h/early", "1 bytes", "closed"]])
        #expect(try wire.call(Self.fields("/next"), []).isEnded)
        #expect(wire.counters.streamsReset == 0)
    }

    @Test("Headers whose values may vary are not added to the HPACK dynamic table")
    func indexing() throws {
        let wire = try Wire(requests: RecordingFactory())
        for path in ["/json", "/html", "/json"] {
            let response = try wire.call(Self.fields(path), [])
            #expect(response.head == [":status: 200", "content-type: text\(path)", "a: b"])
        }
        #expect(Set(wire.log.indexedHeaders) == [":status: 200", "content-type: text/json", "content-type: text/html"])
    }

    @Test("Headers beyond one frame are continued, and those beyond 64 KiB fail only their stream")
    func largeResponseHeaders() throws {
        let answers = RecordingFactory()
        let wire = try Wire(requests: answers)
        for count in [70_000, 40_000] {
            _ = try wire.open(Self.fields("/wait"), isEnd: true)
            answers.requests.last?.stream.send(status: 200, [("a", String(repeating: "~", count: count))], isLast: true)
        }
        try wire.pump()
        #expect(wire.log.streams[1]?.reset == .internalError)
        #expect(wire.log.streams[3]?.head.map(\.count) == [12, 40_003])
    }

    @Test func abortedResponsesAreReset() throws {
        let answers = RecordingFactory()
        let wire = try Wire(requests: answers)
        let stream = try wire.call(Self.fields("/broken"), [])
        #expect(stream.reset == .internalError)
        #expect(!stream.isEnded)
        #expect(answers.events == [["PUT http://h/broken", "closed"]])
    }

    @Test("A response stops at the client's window, and is reset if the client never reads it")
    func unread() throws {
        let answers = RecordingFactory()
        let wire = try Wire(requests: answers)
        let stream = try wire.call(Self.fields("/big"), [])
        #expect(stream.data.count == 65_535)
        try wire.pass(40)
        #expect(wire.log.streams[1]?.reset == .enhanceYourCalm)
        #expect(answers.events.first?.suffix(2).sorted() == ["taken false", "unread"])
        #expect(wire.counters.deadlinesSending == 1)
        #expect(wire.isOpen)
    }

    @Test func windowsMoveWithTheirReader() throws {
        let wire = try Wire(requests: RecordingFactory())
        let id = try wire.open(Self.fields("/big"), isEnd: true)
        wire.writeWindowUpdate(200_000, on: id)
        wire.writeWindowUpdate(200_000, on: 0)
        try wire.pump()
        #expect(wire.log.streams[id]?.data.count == 200_000)
        #expect(wire.log.streams[id]?.isEnded == true)
    }

    @Test("The window is replenished as a long request is read")
    func longRequests() throws {
        let answers = RecordingFactory()
        let wire = try Wire(requests: answers)
        let id = try wire.open(Self.fields("/long"))
        for _ in 0..<200 { try wire.send([UInt8](repeating: 3, count: 16_384), on: id) }
        try wire.send([], isEnd: true, on: id)
        #expect(wire.log.streams[id]?.isEnded == true)
        #expect(answers.events.first?.filter { $0 == "16384 bytes" }.count == 200)
    }

    @Test func endWithTheirConnectionAndWithTheServer() throws {
        let answers = RecordingFactory()
        let wire = try Wire(requests: answers)
        let id = try wire.open(Self.fields("/wait"), isEnd: true)
        wire.server.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        try wire.pump()
        #expect(wire.log.streams[id]?.head == [":status: 503"])
        #expect(!wire.isOpen)
        let cut = try Wire(requests: answers)
        _ = try cut.open(Self.fields("/wait"), isEnd: true)
        try cut.server.close().wait()
        #expect(answers.events == [["PUT http://h/wait", "stops", "closed"], ["PUT http://h/wait", "closed"]])
        #expect(cut.held.count == 0)
    }

    @Test("Request heads are charged to the shared memory budget")
    func memory() throws {
        let answers = RecordingFactory()
        let wire = try Wire(heldBytes: 200_000, requests: answers)
        var refused = 0
        for _ in 0..<300 {
            let id = try wire.open(Self.fields("/wait"), isEnd: true)
            if wire.log.streams[id]?.reset == .refusedStream { refused += 1 }
        }
        #expect((150...250).contains(refused), "\(refused)")
        #expect(wire.counters.memoryOverLimit == refused)
    }
}
