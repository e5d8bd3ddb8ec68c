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
        var whenTaken: [(Bool) -> Void] = []

        func send(status: Int, _ fields: [(name: String, value: String)], isLast: Bool) {
            sent.append("\(status)\(isLast ? " end" : "")")
            for (name, value) in fields where name == "content-length" || name == "x" {
                sent.append("\(name)=\(value)")
            }
        }

        func send(_ octets: [UInt8], isLast: Bool, whenTaken: @escaping (Bool) -> Void) {
            sent.append("\(octets.count) octets\(isLast ? " end" : "")")
            self.whenTaken.append(whenTaken)
        }

        func breakOff() { sent.append("broken off") }
    }

    /// Rejects `/refused` from its head and reads every other request's body.
    struct Reader: HTTPResponder {
        func plan(_ head: HTTPCall) -> HTTPPlan {
            head.target == "/refused"
                ? .answer(HTTPAnswer(status: .notFound)) : .read { _ in .now(HTTPAnswer(status: .ok)) }
        }

        func answer(to fault: RequestFault, of call: HTTPCall?) -> HTTPAnswer? {
            switch fault {
            case .bodyTooLong: HTTPAnswer(status: .contentTooLarge)
            case .bodyTooSlow: HTTPAnswer(status: .requestTimeout)
            case .noMemory: HTTPAnswer(status: .serviceUnavailable, body: .bytes([1]))
            case .malformed, .hosts: HTTPAnswer(status: .badRequest)
            default: nil
            }
        }
    }

    final class Bench {
        let loop = EmbeddedEventLoop()
        let stream = Stream()
        let held: HeldBytes
        let counters = HTTPCounters()
        let connection: HTTP2Exchanges
        let request: any HTTP2Request
        private let jobs = ConnectionTests.JobList()

        init(heldBytes: Int = 1000) throws {
            held = HeldBytes(bound: heldBytes)
            var limits = HTTPLimits()
            limits.bodyBytes = 100
            limits.connectionBodyBytes = 150
            limits.connectionAnswerBytes = 100_000
            let setup = ConnectionSetup(
                responder: Reader(), limits: limits, counters: counters, held: held, hangReport: HangReport(),
                connections: ConnectionSet(bound: 1), tls: nil, http2: nil, submit: { [jobs] in jobs.add($0) })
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

        func reply(_ octets: Int, _ headers: HTTPFields = [:]) throws {
            try job().reply(
                HTTPAnswer(status: .ok, headers: headers, body: .bytes([UInt8](repeating: 1, count: octets))))
        }
    }

    @Test func bodyAndAnswer() throws {
        let bench = try Bench()
        bench.begin("PUT", "/a", [("content-length", "5"), ("expect", "100-continue")])
        #expect(bench.stream.sent == ["100"])
        bench.request.received([1, 2])
        bench.request.received([3, 4, 5])
        #expect(bench.held.count == 5)
        bench.request.ended()
        let job = try bench.job()
        #expect(job.call.body == [1, 2, 3, 4, 5])
        #expect(job.call.headers[.host] == "h")
        job.reply(HTTPAnswer(status: .ok, headers: [FieldName("X"): "a\r\nb"], body: .bytes([1, 2, 3])))
        #expect(bench.stream.sent == ["100", "200", "x=a??b", "content-length=3", "3 octets end"])
        #expect(bench.held.count == 3)
        bench.stream.whenTaken.first?(true)
        #expect(bench.held.count == 0)
        bench.request.closed(isUnread: false)
        #expect(bench.held.count == 0)
    }

    @Test func headAsksForTheLength() throws {
        let bench = try Bench()
        bench.begin("HEAD", isWhole: true)
        try bench.reply(7)
        #expect(bench.stream.sent == ["200 end", "content-length=7"])
    }

    @Test("Rejections based on the head are sent immediately, and bodies are limited")
    func refusals() throws {
        let cases: [(String, [(String, String)], Int, String)] = [
            ("/refused", [], 0, "404 end"), ("/a", [("content-length", "101")], 0, "413 end"),
            ("/a", [], 101, "413 end"),
            ("/a", [("x", " ")], 0, "400 end"), ("/a", [("expect", "wonders")], 0, "broken off"),
        ]
        for (path, fields, octets, answer) in cases {
            let bench = try Bench()
            bench.begin("PUT", path, fields)
            if octets > 0 { bench.request.received([UInt8](repeating: 0, count: octets)) }
            #expect(bench.stream.sent.first == answer, "\(path) \(fields)")
            bench.request.received([1])
            bench.request.ended()
            #expect(bench.held.count == 0)
        }
    }

    @Test func bodiesHaveADeadline() throws {
        let bench = try Bench()
        bench.begin()
        bench.loop.advanceTime(by: .seconds(19))
        bench.request.received([1])
        #expect(bench.stream.sent.isEmpty)
        bench.loop.advanceTime(by: .seconds(1))
        #expect(bench.stream.sent.first == "408 end")
        #expect(bench.counters.total(.bodyTimeout) == 1)
        #expect(bench.held.count == 0)
    }

    @Test func memoryIsBounded() throws {
        let bench = try Bench(heldBytes: 50)
        bench.begin(isWhole: true)
        try bench.reply(51)
        #expect(bench.stream.sent == ["503", "content-length=1", "1 octets end"])
        #expect(bench.counters.total(.answerRefused) == 1)
        #expect(bench.held.count == 0)
    }

    @Test("The request bodies of one connection are limited to a share of the memory budget")
    func aPartOfTheMemory() throws {
        let bench = try Bench()
        bench.begin()
        bench.request.received([UInt8](repeating: 0, count: 100))
        let (stream, other) = (Stream(), Stream())
        let second = bench.connection.request(on: stream)
        second.begin(HTTP2Head(method: "PUT", scheme: "http", authority: "h", path: "/a", isWhole: false))
        second.received([UInt8](repeating: 0, count: 50))
        #expect(stream.sent.isEmpty && bench.held.count == 150)
        second.received([0])
        #expect(stream.sent.first == "503")
        stream.whenTaken.first?(true)
        #expect(bench.held.count == 100)
        // Responses do not count against this limit.
        let third = bench.connection.request(on: other)
        third.begin(HTTP2Head(method: "GET", scheme: "http", authority: "h", path: "/a"))
        try bench.reply(500)
        #expect(other.sent.last == "500 octets end")
    }

    @Test("The large responses of one connection are limited too, while small ones are still sent")
    func aPartForAnswers() throws {
        let bench = try Bench(heldBytes: 1_000_000)
        func answer(_ octets: Int) throws -> Stream {
            let stream = Stream()
            let request = bench.connection.request(on: stream)
            request.begin(HTTP2Head(method: "GET", scheme: "http", authority: "h", path: "/a"))
            try bench.reply(octets)
            return stream
        }
        let first = try answer(300_000)
        #expect(first.sent.first == "200")
        #expect(try answer(70_000).sent.first == "503")
        #expect(try answer(60_000).sent.first == "200")
        first.whenTaken.first?(true)
        #expect(try answer(70_000).sent.first == "200")
    }

    @Test("Shutdown cancels long polls but lets slow responses finish", arguments: [true, false])
    func stop(endsAtStop: Bool) throws {
        let bench = try Bench()
        bench.begin(isWhole: true)
        let ended = Mutex(0)
        try bench.job().taker.value.wait(endsAtStop: endsAtStop) { ended.withLock { $0 += 1 } }
        bench.request.serverStops()
        #expect(ended.withLock { $0 } == (endsAtStop ? 1 : 0))
        bench.request.closed(isUnread: false)
        #expect(ended.withLock { $0 } >= 1)
    }

    @Test("A client disconnect cancels the pending work, and a late response is dropped")
    func gone() throws {
        let bench = try Bench()
        bench.begin(isWhole: true)
        let job = try bench.job()
        let ended = Mutex(0)
        job.taker.value.wait(endsAtStop: true) { ended.withLock { $0 += 1 } }
        bench.request.closed(isUnread: true)
        #expect(ended.withLock { $0 } == 1)
        #expect(bench.counters.total(.writeTimeout) == 1)
        job.reply(HTTPAnswer(status: .ok))
        #expect(bench.stream.sent.isEmpty)
        job.taker.value.wait(endsAtStop: true) { ended.withLock { $0 += 1 } }
        #expect(ended.withLock { $0 } == 2)
    }

    @Test func piecesFollowTheClient() throws {
        let bench = try Bench(heldBytes: 10)
        bench.begin(isWhole: true)
        let taker = try bench.job().taker.value
        var done: [Bool] = []
        taker.stream(.head(HTTPAnswer(status: .ok, body: .stream { _ in }))) { done.append($0) }
        taker.stream(.piece([1, 2, 3])) { done.append($0) }
        #expect(done == [true])
        #expect(bench.held.count == 3)
        bench.stream.whenTaken.last?(true)
        #expect(done == [true, true])
        #expect(bench.held.count == 0)
        taker.stream(.piece([UInt8](repeating: 0, count: 11))) { done.append($0) }
        #expect(done == [true, true, false])
        #expect(bench.stream.sent == ["200", "3 octets", "broken off"])
    }
}
