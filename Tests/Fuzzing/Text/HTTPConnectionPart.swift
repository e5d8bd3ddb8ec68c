import Basics
import NIOCore
import NIOEmbedded

@testable import HTTPServer

/// A choice of limits, and a script for the client, the handlers and the clock of one HTTP/1 connection. Responses must
/// be well-formed and in order, and the connection must end with all its memory released.
struct HTTPConnectionPart: FuzzPart {
    /// The first byte of a step. The second is its argument.
    private enum Step: UInt8, CaseIterable {
        /// Sends as many bytes of the script as the argument says.
        case send
        /// Sends the previous bytes again, as often as the argument says, in one read.
        case repeatLast
        case stopReading, resumeReading
        /// Lets the waiting handler respond, or send the next part of its stream.
        case runHandler
        case wait, halfClose, shutDown, reset
    }

    var maximumLength: Int { 512 }

    var dictionary: [String] {
        HTTP1RequestPart().dictionary + ["GET /later", "GET /stream", "GET /large", "GET /early", "GET /hang", "HEAD "]
    }

    func seeds() throws -> [[UInt8]] {
        func step(_ step: Step, _ argument: UInt8 = 0) -> [UInt8] { [step.rawValue, argument] }
        func send(_ text: String) -> [UInt8] { step(.send, UInt8(text.utf8.count)) + text.utf8 }
        let requests =
            ["GET /", "GET /later", "GET /stream", "HEAD /stream", "GET /large", "GET /none", "GET /hang"].map {
                "\($0) HTTP/1.1\r\nHost: h\r\n\r\n"
            } + [
                "GET /stream HTTP/1.0\r\n\r\n", "GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n", "GET /\r\n",
                "PUT /early HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\nab", "GET / HTTP/1.1\r\n\r\n",
                "PUT /early HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n",
                "PUT / HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nContent-Length: 99\r\n\r\n",
            ]
        let (run, stop) = (step(.runHandler, 1), step(.stopReading))
        let endings: [[[UInt8]]] = [
            [run, run, run, step(.runHandler)], [step(.halfClose)], [step(.shutDown)], [run, step(.reset)],
            [step(.wait, 2), step(.wait, 100)], [stop, step(.repeatLast, 200), step(.resumeReading)],
            [stop, step(.repeatLast, 9), step(.halfClose), step(.shutDown)], [run, step(.runHandler, 255)],
        ]
        return requests.flatMap { request in endings.map { send(request) + $0.joined() } }.enumerated().map {
            [UInt8($0.offset % 5)] + $0.element
        }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let choice = input.byte()
        var limits = HTTPLimits()
        if choice & 1 != 0 { (limits.bodyBytes, limits.headerBytes, limits.heldBytes) = (16, 128, 300) }
        let connections = MemoryBudget(limit: 1 << 20)
        if choice & 2 != 0 {
            limits.memory = ListenerMemory(
                connections: connections, maxParsedBytes: 1 << 20, mayWait: { _ in false }, hasOpaqueBody: { _ in true }
            )
        }
        let connection = try ScriptedConnection(limits: limits)
        defer { connection.close() }
        // Only a reset, a timeout, a shutdown or a failed stream may cost the client a response.
        var (previous, remainingBytes, isUndisturbed) = ([UInt8](), 1 << 14, choice & 1 == 0)
        while !input.isEmpty, connection.channel.isActive, remainingBytes > 0 {
            let (step, argument) = (Step.allCases[Int(input.byte()) % Step.allCases.count], input.byte())
            switch step {
            case .send, .repeatLast:
                if step == .send { previous = input.bytes(Int(argument)) }
                let count = step == .send ? 1 : Int(argument)
                remainingBytes -= count * previous.count
                connection.receive(Array(repeatElement(previous, count: count).joined()))
            case .stopReading: connection.socket.isBlocked = true
            case .resumeReading: connection.socket.isBlocked = false
            case .runHandler: connection.runHandler(argument)
            case .wait: connection.wait(seconds: Int(argument))
            case .halfClose: connection.halfClose()
            case .shutDown: connection.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
            case .reset: connection.channel.pipeline.fireErrorCaught(ChannelError.ioOnClosedChannel)
            }
            if [.wait, .shutDown, .reset].contains(step) { isUndisturbed = false }
            try connection.checkProgress()
        }
        try connection.finish()
        try checkEqual(connection.budget.count, 0, "memory for requests after the connection closed")
        try checkEqual(connections.count, 0, "memory for the connection after it closed")
        let responses = try Self.countResponses(in: connection.socket.output)
        if isUndisturbed, !connection.hasFailedStream {
            try check(responses >= connection.responder.respondedCount, "only \(responses) responses are complete")
        }
    }

    /// Returns the number of complete responses from handlers. Only the last response may be incomplete.
    private static func countResponses(in output: ByteBuffer) throws -> Int {
        var (rest, count, isClosed) = (output, 0, false)
        func line() -> String? {
            guard let end = rest.readableBytesView.firstIndex(of: 0x0a) else { return nil }
            return rest.readBytes(length: end - rest.readerIndex + 1).map { Array($0.dropLast(2)).utf8Text }
        }
        while let status = line() {
            try check(!isClosed && status.hasPrefix("HTTP/1."), "unexpected output: \(status.prefix(80))")
            var headers: [Substring: Substring] = [:]
            while let field = line()?.split(separator: ": "), field.count == 2 { headers[field[0]] = field[1] }
            if status.hasSuffix("100 Continue") { continue }
            isClosed = headers["Connection"] == "close"
            guard let number = headers["Number"] else {
                try check(isClosed, "the connection stays open after \(status)")
                continue
            }
            try checkEqual(number, "\(count)", "the number of the request")
            if headers["Bodiless"] == nil, headers["Transfer-Encoding"] != nil {
                while true {
                    guard let size = line() else { return count }
                    guard let length = Int(size, radix: 16) else { throw Finding("the chunk size \(size.prefix(80))") }
                    guard rest.readSlice(length: length + 2) != nil else { return count }
                    if length == 0 { break }
                }
            } else if headers["Bodiless"] == nil {
                let length = headers["Content-Length"].flatMap { Int($0) }
                try check(length != nil || isClosed, "a response without a length leaves the connection open")
                guard rest.readSlice(length: length ?? rest.readableBytes) != nil else { return count }
            }
            count += 1
        }
        return count
    }
}
