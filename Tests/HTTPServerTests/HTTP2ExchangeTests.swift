import Basics
import NIOCore
import NIOEmbedded
import Synchronization
import Testing

@testable import HTTPServer

/// Limits, timeouts and ordering of HTTP/2 requests, with a fake stream in place of the protocol.
struct HTTP2ExchangeTests {
    /// A fake stream that records what is sent.
    final class Stream: HTTP2Stream {
        var sent: [String] = []
        var onWritten: [(Bool) -> Void] = []

        func send(status: Int, _ fields: [(name: String, value: String)], isLast: Bool) {
            sent.append("\(status)\(isLast ? " end" : "")")
            for (name, value) in fields where name == "content-length" || name == "x" {
                sent.append("\(name)=\(value)")
            }
        }

        func send(_ bytes: [UInt8], isLast: Bool, onWritten: @escaping (Bool) -> Void) {
            sent.append("\(bytes.count) octets\(isLast ? " end" : "")")
            self.onWritten.append(onWritten)
        }

        func abort() { sent.append("broken off") }
    }

    /// Rejects `/refused` from its head and reads every other request's body.
    struct Reader: HTTPResponder {
        func plan(_ head: HTTPCall) -> HTTPPlan {
            head.target == "/refused"
                ? .respond(HTTPResponse(status: .notFound)) : .read { _ in .now(HTTPResponse(status: .ok)) }
        }

        func errorResponse(to fault: RequestRejection, of call: HTTPCall?) -> HTTPResponse? {
            switch fault {
            case .bodyTooLong: HTTPResponse(status: .contentTooLarge)
            case .bodyTooSlow: HTTPResponse(status: .requestTimeout)
            case .noMemory: HTTPResponse(status: .serviceUnavailable, body: .bytes([1]))
            case .malformed, .hosts: HTTPResponse(status: .badRequest)
            default: nil
            }
        }
    }

    final class ExchangeFixture {
        let loop = EmbeddedEventLoop()
        let stream = Stream()
        let budget: MemoryBudget
        let counters = HTTPCounters()
        let connection: HTTP2Exchanges
        let request: any HTTP2Request
        private let jobs = ConnectionTests.JobList()

        init(heldBytes: Int = 1000) throws {
            budget = MemoryBudget(limit: heldBytes)
            var limits = HTTPLimits()
            limits.bodyBytes = 100
            limits.connectionBodyBytes = 150
            limits.connectionResponseBytes = 100_000
            let setup = ConnectionSetup(
                responder: Reader(), limits: limits, counters: counters, budget: budget, hangReport: HangReport(),
                connections: ConnectionSet(limit: 1), tls: nil, http2: nil, submit: { [jobs] in jobs.add($0) })
            connection = HTTP2Exchanges(setup, EmbeddedChannel(loop: loop))
            request = connection.request(on: stream)
        }

        func begin(
            _ method: String = "PUT", _ path: String = "/a", _ fields: [(String, String)] = [], isWhole: Bool = false
        ) {
            request.begin(
                HTTP2Head(
                    method: method, scheme: "http", authority: "h", path: path,
                    fields: fields.map { (name: $0.0, value: $0.1) }, isWhole: isWhole))
        }

        func job() throws -> HTTPJob { try #require(jobs.take().first) }

        func reply(_ byteCount: Int, _ headers: HTTPFields = [:]) throws {
            try job().reply(
                HTTPResponse(status: .ok, headers: headers, body: .bytes([UInt8](repeating: 1, count: byteCount))))
        }
    }

    @Test func bodyAndAnswer() throws {
        let fixture = try ExchangeFixture()
        fixture.begin("PUT", "/a", [("content-length", "5"), ("expect", "100-continue")])
        #expect(fixture.stream.sent == ["100"])
        fixture.request.received([1, 2])
        fixture.request.received([3, 4, 5])
        #expect(fixture.budget.count == 5)
        fixture.request.ended()
        let job = try fixture.job()
        #expect(job.call.body == [1, 2, 3, 4, 5])
        #expect(job.call.headers[.host] == "h")
        job.reply(HTTPResponse(status: .ok, headers: [HeaderName("X"): "a\r\nb"], body: .bytes([1, 2, 3])))
        #expect(fixture.stream.sent == ["100", "200", "x=a??b", "content-length=3", "3 octets end"])
        #expect(fixture.budget.count == 3)
        fixture.stream.onWritten.first?(true)
        #expect(fixture.budget.count == 0)
        fixture.request.closed(isUnread: false)
        #expect(fixture.budget.count == 0)
    }

    @Test func headReturnsTheLength() throws {
        let fixture = try ExchangeFixture()
        fixture.begin("HEAD", isWhole: true)
        try fixture.reply(7)
        #expect(fixture.stream.sent == ["200 end", "content-length=7"])
    }

    @Test("Rejections based on the head are sent immediately, and bodies are limited")
    func refusals() throws {
        let cases: [(String, [(String, String)], Int, String)] = [
            ("/refused", [], 0, "404 end"), ("/a", [("content-length", "101")], 0, "413 end"),
            ("/a", [], 101, "413 end"),
            ("/a", [("x", " ")], 0, "400 end"), ("/a", [("expect", "wonders")], 0, "broken off"),
        ]
        for (path, fields, byteCount, answer) in cases {
            let fixture = try ExchangeFixture()
            fixture.begin("PUT", path, fields)
            if byteCount > 0 { fixture.request.received([UInt8](repeating: 0, count: byteCount)) }
            #expect(fixture.stream.sent.first == answer, "\(path) \(fields)")
            fixture.request.received([1])
            fixture.request.ended()
            #expect(fixture.budget.count == 0)
        }
    }

    @Test func bodiesHaveADeadline() throws {
        let fixture = try ExchangeFixture()
        fixture.begin()
        fixture.loop.advanceTime(by: .seconds(19))
        fixture.request.received([1])
        #expect(fixture.stream.sent.isEmpty)
        fixture.loop.advanceTime(by: .seconds(1))
        #expect(fixture.stream.sent.first == "408 end")
        #expect(fixture.counters.total(.bodyTimeout) == 1)
        #expect(fixture.budget.count == 0)
    }

    @Test("Each request on a connection has its own body deadline")
    func laterDeadlines() throws {
        let fixture = try ExchangeFixture()
        fixture.begin()
        let streams = [Stream(), Stream()]
        for stream in streams {
            fixture.loop.advanceTime(by: .seconds(5))
            fixture.connection.request(on: stream)
                .begin(HTTP2Head(method: "PUT", scheme: "http", authority: "h", path: "/a", isWhole: false))
        }
        fixture.request.ended()
        for (seconds, timeouts) in [(14, 0), (1, 1), (4, 1), (1, 2)] {
            fixture.loop.advanceTime(by: .seconds(Int64(seconds)))
            #expect(streams.count { $0.sent.first == "408 end" } == timeouts)
        }
        #expect(fixture.stream.sent.isEmpty)
    }

    @Test func memoryIsBounded() throws {
        let fixture = try ExchangeFixture(heldBytes: 50)
        fixture.begin(isWhole: true)
        try fixture.reply(51)
        #expect(fixture.stream.sent == ["503", "content-length=1", "1 octets end"])
        #expect(fixture.counters.total(.answerRefused) == 1)
        #expect(fixture.budget.count == 0)
    }

    @Test("The request bodies of one connection are limited to a share of the memory budget")
    func aPartOfTheMemory() throws {
        let fixture = try ExchangeFixture()
        fixture.begin()
        fixture.request.received([UInt8](repeating: 0, count: 100))
        let (stream, other) = (Stream(), Stream())
        let second = fixture.connection.request(on: stream)
        second.begin(HTTP2Head(method: "PUT", scheme: "http", authority: "h", path: "/a", isWhole: false))
        second.received([UInt8](repeating: 0, count: 50))
        #expect(stream.sent.isEmpty && fixture.budget.count == 150)
        second.received([0])
        #expect(stream.sent.first == "503")
        stream.onWritten.first?(true)
        #expect(fixture.budget.count == 100)
        // Responses do not count against this limit.
        let third = fixture.connection.request(on: other)
        third.begin(HTTP2Head(method: "GET", scheme: "http", authority: "h", path: "/a"))
        try fixture.reply(500)
        #expect(other.sent.last == "500 octets end")
    }

    @Test("The large responses of one connection are limited too, while small ones are still sent")
    func aPartForAnswers() throws {
        let fixture = try ExchangeFixture(heldBytes: 1_000_000)
        func answer(_ byteCount: Int) throws -> Stream {
            let stream = Stream()
            let request = fixture.connection.request(on: stream)
            request.begin(HTTP2Head(method: "GET", scheme: "http", authority: "h", path: "/a"))
            try fixture.reply(byteCount)
            return stream
        }
        let first = try answer(300_000)
        #expect(first.sent.first == "200")
        #expect(try answer(70_000).sent.first == "503")
        #expect(try answer(60_000).sent.first == "200")
        first.onWritten.first?(true)
        #expect(try answer(70_000).sent.first == "200")
    }

    @Test("Shutdown cancels long polls but lets slow responses finish", arguments: [true, false])
    func stop(cancelsOnShutdown: Bool) throws {
        let fixture = try ExchangeFixture()
        fixture.begin(isWhole: true)
        let finished = Mutex(0)
        try fixture.job().sink.value.onDisconnect(cancelsOnShutdown: cancelsOnShutdown) {
            finished.withLock { $0 += 1 }
        }
        fixture.request.serverWillStop()
        #expect(finished.withLock { $0 } == (cancelsOnShutdown ? 1 : 0))
        fixture.request.closed(isUnread: false)
        #expect(finished.withLock { $0 } >= 1)
    }

    @Test("A client disconnect cancels the pending work, and a late response is dropped")
    func gone() throws {
        let fixture = try ExchangeFixture()
        fixture.begin(isWhole: true)
        let job = try fixture.job()
        let finished = Mutex(0)
        job.sink.value.onDisconnect(cancelsOnShutdown: true) { finished.withLock { $0 += 1 } }
        fixture.request.closed(isUnread: true)
        #expect(finished.withLock { $0 } == 1)
        #expect(fixture.counters.total(.writeTimeout) == 1)
        job.reply(HTTPResponse(status: .ok))
        #expect(fixture.stream.sent.isEmpty)
        job.sink.value.onDisconnect(cancelsOnShutdown: true) { finished.withLock { $0 += 1 } }
        #expect(finished.withLock { $0 } == 2)
    }

    @Test func piecesFollowTheClient() throws {
        let fixture = try ExchangeFixture(heldBytes: 10)
        fixture.begin(isWhole: true)
        let sink = try fixture.job().sink.value
        var done: [Bool] = []
        sink.stream(.head(HTTPResponse(status: .ok, body: .stream { _ in }))) { done.append($0) }
        sink.stream(.chunk([1, 2, 3])) { done.append($0) }
        #expect(done == [true])
        #expect(fixture.budget.count == 3)
        fixture.stream.onWritten.last?(true)
        #expect(done == [true, true])
        #expect(fixture.budget.count == 0)
        sink.stream(.chunk([UInt8](repeating: 0, count: 11))) { done.append($0) }
        #expect(done == [true, true, false])
        #expect(fixture.stream.sent == ["200", "3 octets", "broken off"])
    }
}
