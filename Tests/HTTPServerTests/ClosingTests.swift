import NIOCore
import NIOEmbedded
import Testing

@testable import HTTPServer

/// How a connection ends after its last response.
struct ClosingTests {
    final class CloseRecorder: ChannelOutboundHandler {
        typealias OutboundIn = ByteBuffer

        private(set) var modes: [CloseMode] = []

        func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
            modes.append(mode)
            context.close(mode: mode, promise: promise)
        }
    }

    private static let last = "GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"

    private func firstClose(after input: String, responseBytes: Int = 4) throws -> CloseMode? {
        let connection = try ConnectionTests.Connection()
        let recorder = CloseRecorder()
        try connection.channel.pipeline.syncOperations.addHandler(recorder, position: .first)
        try connection.send(input)
        let body = String(repeating: "x", count: responseBytes)
        let jobs = connection.takeJobs()
        for job in jobs { connection.reply(job, body) }
        let output = try connection.output()
        #expect(jobs.isEmpty ? output.hasPrefix("HTTP/1.1 413 ") : output.hasSuffix("\r\n\r\n" + body))
        return recorder.modes.first
    }

    @Test(arguments: [
        last, "GET / HTTP/1.0\r\n\r\n", "PUT / HTTP/1.0\r\nContent-Length: 2\r\n\r\nab", last + "GET /more",
        "GET / HTTP/1.1\r\nHost: x\r\nConnection: close, upgrade\r\nUpgrade: websocket\r\n\r\n",
        "PUT / HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 99999999\r\n\r\n",
    ])
    func lingersBecauseMoreInputMayFollow(_ request: String) throws {
        #expect(try firstClose(after: request) == .output)
    }

    @Test func lingersAfterALongResponse() throws {
        #expect(try firstClose(after: Self.last, responseBytes: 100_000) == .output)
    }
}
