import Basics
import NIOCore
import NIOEmbedded
import Testing

@testable import HTTPServer

/// Pipelined requests: ordering, batching, and clients that do not read their responses.
struct PipeliningTests {
    typealias Connection = ConnectionTests.Connection

    /// An outbound handler that counts flushes and holds back writes while it is shut.
    final class Valve: ChannelOutboundHandler {
        typealias OutboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        private(set) var flushes = 0
        private var isShut = false
        private var buffered: [(NIOAny, EventLoopPromise<Void>?)] = []

        /// The number of writes held back.
        var waiting: Int { buffered.count }

        func shut() { isShut = true }

        func open(_ channel: EmbeddedChannel) throws {
            isShut = false
            let context = try channel.pipeline.syncOperations.context(handler: self)
            for (data, promise) in buffered { context.write(data, promise: promise) }
            buffered = []
            context.flush()
        }

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            if isShut { buffered.append((data, promise)) } else { context.write(data, promise: promise) }
        }

        func handlerRemoved(context: ChannelHandlerContext) {
            for (_, promise) in buffered { promise?.fail(ChannelError.ioOnClosedChannel) }
        }

        func flush(context: ChannelHandlerContext) {
            flushes += 1
            context.flush()
        }
    }

    /// Returns a connection that responds synchronously with a body computed from the path.
    private func echoing(
        _ change: (inout HTTPLimits) -> Void = { _ in }, answer: @escaping @Sendable (String) -> String
    ) throws -> (Connection, Valve) {
        let connection = try Connection(change) { job in
            job.reply(HTTPResponse(status: .ok, body: .bytes(Array(answer(job.call.target).utf8))))
        }
        let valve = Valve()
        try connection.channel.pipeline.syncOperations.addHandler(valve, position: .first)
        return (connection, valve)
    }

    private func requests(_ numbers: Range<Int>) -> String {
        numbers.map { "GET /\($0) HTTP/1.1\r\nHost: x\r\n\r\n" }.joined()
    }

    private func paths(_ output: String) -> [Int] {
        output.matches(of: /<\/(\d+)>/).compactMap { Int($0.1) }
    }

    @Test func pipelinedResponsesAreBatched() throws {
        let (connection, valve) = try echoing { "<\($0)>" }
        try connection.send(requests(0..<50))
        #expect(valve.flushes == 1)
        #expect(paths(try connection.output()) == Array(0..<50))
        #expect(connection.budget.count == 0)
        try connection.send(requests(50..<52))
        #expect(valve.flushes == 2)
        #expect(paths(try connection.output()) == [50, 51])
    }

    /// A batch is split at its size limit, whether by many small responses or by a large one.
    @Test(arguments: [(1000, 0), (10, 30_000), (3, 1_000_000)])
    func answersBeyondTheBound(_ count: Int, _ size: Int) throws {
        let (connection, _) = try echoing { "<\($0)>" + String(repeating: "x", count: size) }
        try connection.send(requests(0..<count))
        #expect(paths(try connection.output()) == Array(0..<count))
        #expect(connection.budget.count == 0)
        connection.loop.advanceTime(by: .seconds(121))
        #expect(connection.count(.idleTimeout) == 1)
    }

    @Test func unreadResponsesPauseTheConnection() throws {
        let (connection, valve) = try echoing { "<\($0)>" }
        valve.shut()
        try connection.send(requests(0..<3))
        #expect(connection.budget.count == 12)
        // Further requests are buffered, and handled only after the first three responses are written.
        connection.loop.advanceTime(by: .seconds(20))
        try connection.send(requests(3..<6))
        #expect(connection.budget.count == 12)
        connection.loop.advanceTime(by: .seconds(9))
        #expect(connection.isOpen)
        try valve.open(connection.channel)
        #expect(paths(try connection.output()) == Array(0..<6))
        #expect(connection.budget.count == 0)
        valve.shut()
        try connection.send(requests(6..<7))
        connection.loop.advanceTime(by: .seconds(29))
        #expect(connection.isOpen)
        connection.loop.advanceTime(by: .seconds(1))
        #expect(!connection.isOpen)
        #expect(connection.count(.writeTimeout) == 1)
        #expect(connection.budget.count == 0)
    }

    /// Bodiless responses do not wait for each write, up to a limit, and none is lost on close.
    @Test(arguments: [(3, 3), (100, 65)])
    func emptyAnswersAreNotWaitedFor(_ count: Int, _ waiting: Int) throws {
        let (connection, valve) = try echoing { _ in "" }
        valve.shut()
        for number in 0..<count { try connection.send(requests(number..<number + 1)) }
        #expect(valve.waiting == waiting)
        connection.channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        #expect(connection.isOpen)
        try valve.open(connection.channel)
        #expect(try connection.output().matches(of: /200 OK/).count == count)
        #expect(!connection.isOpen)
    }

    /// A slow handler has no timeout, even if earlier responses were being written when it started.
    @Test func anAnswerMayTakeLongBehindOthers() throws {
        let late = ConnectionTests.JobList()
        let connection = try Connection(submit: { job in
            if job.call.target == "/2" { return late.add(job) }
            job.reply(HTTPResponse(status: .ok, body: .bytes(Array("<\(job.call.target)>".utf8))))
        })
        let valve = Valve()
        try connection.channel.pipeline.syncOperations.addHandler(valve, position: .first)
        valve.shut()
        try connection.send(requests(0..<4))
        try valve.open(connection.channel)
        connection.loop.advanceTime(by: .hours(1))
        #expect(connection.isOpen)
        connection.reply(try #require(late.take().first), "</2>")
        #expect(paths(try connection.output()) == Array(0..<4))
    }

    @Test("The connection resumes after a response that arrived while an earlier one was being written")
    func responseBehindBlockedWrite() throws {
        let late = ConnectionTests.JobList()
        let connection = try Connection(submit: { late.add($0) })
        let valve = Valve()
        try connection.channel.pipeline.syncOperations.addHandler(valve, position: .first)
        valve.shut()
        try connection.send(requests(0..<3))
        for number in 0..<2 { connection.reply(try #require(late.take().first), "</\(number)>") }
        try valve.open(connection.channel)
        connection.reply(try #require(late.take().first), "</2>")
        #expect(paths(try connection.output()) == [0, 1, 2])
        #expect(connection.budget.count == 0)
    }

    @Test("A client that half-closes after several requests gets every response, the last with Connection: close")
    func halfClosed() throws {
        let late = ConnectionTests.JobList()
        let connection = try Connection(submit: { late.add($0) })
        try connection.send(requests(0..<3))
        connection.channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        for number in 0..<3 { connection.reply(try #require(late.take().first), "</\(number)>") }
        let output = try connection.output()
        #expect(paths(output) == [0, 1, 2])
        #expect(output.matches(of: /(?i)connection: close/).count == 1)
    }

    @Test("100 Continue is sent after the responses to earlier requests")
    func continueIsSentInOrder() throws {
        let (connection, _) = try echoing { "<\($0)>" }
        try connection.send(
            requests(0..<1) + "POST /1 HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n")
        let output = try connection.output()
        #expect(paths(output) == [0])
        #expect(output.hasSuffix("HTTP/1.1 100 Continue\r\n\r\n"))
        try connection.send("b")
        #expect(paths(try connection.output()) == [1])
    }

    /// A long pipeline behind a blocked write must be handled in a loop, not by recursion.
    @Test func thousandsOfRequestsAtOnce() throws {
        let (connection, valve) = try echoing { "<\($0)>" }
        valve.shut()
        try connection.send(requests(0..<1))
        try connection.send(requests(1..<20_000))
        #expect(connection.budget.count == 4)
        try valve.open(connection.channel)
        #expect(paths(try connection.output()) == Array(0..<20_000))
        #expect(connection.budget.count == 0)
    }

    /// How much of a fourth request has arrived when the server shuts down or the client half-closes.
    enum Fourth: String, CaseIterable {
        case nothing = ""
        case whole = "GET /3 HTTP/1.1\r\nHost: x\r\n\r\n"
        case half = "PUT /3 HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\na"
    }

    @Test(arguments: Fourth.allCases) func shutdownWaitsForBatchedResponses(_ fourth: Fourth) throws {
        let (connection, valve) = try echoing { "<\($0)>" }
        valve.shut()
        try connection.send(requests(0..<3) + fourth.rawValue)
        connection.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        #expect(connection.isOpen)
        try valve.open(connection.channel)
        if fourth == .half {
            #expect(connection.isOpen)
            try connection.send("b")
        }
        let output = try connection.output()
        #expect(paths(output) == Array(0..<(fourth == .nothing ? 3 : 4)))
        #expect(!connection.isOpen)
        #expect(connection.budget.count == 0)
    }

    @Test(arguments: Fourth.allCases) func halfClosedClientGetsBatchedResponses(_ fourth: Fourth) throws {
        let (connection, valve) = try echoing { "<\($0)>" }
        valve.shut()
        try connection.send(requests(0..<3))
        try connection.send(fourth.rawValue)
        connection.channel.pipeline.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
        #expect(connection.isOpen)
        try valve.open(connection.channel)
        let output = try connection.output()
        #expect(paths(output) == Array(0..<(fourth == .whole ? 4 : 3)))
        #expect(output.contains("HTTP/1.1 400 ") == (fourth == .half))
        connection.loop.advanceTime(by: .seconds(2))
        #expect(!connection.isOpen)
        #expect(connection.budget.count == 0)
    }
}
