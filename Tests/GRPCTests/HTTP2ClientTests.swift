import NIOCore
import NIOEmbedded
import Testing

@testable import GRPC

/// The client for plain requests, with a server's raw frames.
struct HTTP2ClientTests {
    private final class Log {
        var lines: [String] = []

        func record(_ part: HTTP2Client.Part) {
            switch part {
            case .head(let status, _): lines.append(status)
            case .body(let data): lines.append(String(buffer: data))
            case .reset(let code): lines.append(code.name)
            case .end, .malformed: lines.append("\(part)")
            }
        }
    }

    private static func head(_ status: String, length: String = "1") -> [UInt8] {
        Wire.frame(1, flags: 4, on: 1, RawClient.block([(":status", status), ("content-length", length)]))
    }

    private static let body = Wire.frame(0, flags: 1, on: 1, [0x61])
    private static let responses: [([[UInt8]], [String])] = [
        ([head("200"), body], ["200", "a", "end"]),
        ([head("103"), head("200"), body], ["200", "a", "end"]),
        ([head("200", length: "2"), body], ["200", "malformed"]),
        ([body], ["malformed"]),
        ([Wire.frame(3, on: 1, [0, 0, 0, 2])], ["INTERNAL_ERROR"]),
        ([Wire.frame(7, [0, 0, 0, 0, 0, 0, 0, 0])], ["draining", "REFUSED_STREAM"]),
        ([Wire.frame(7, [0, 0, 0, 1, 0, 0, 0, 0]), head("200"), body], ["draining", "200", "a", "end"]),
        ([head("200")], ["200"]),
    ]

    /// The callbacks retain the client, as the forwarder's do.
    @Test(arguments: responses)
    func partsAreReportedAndTheConnectionIsReleased(frames: [[UInt8]], expected: [String]) throws {
        weak var released: Log?
        do {
            let (channel, log) = (EmbeddedChannel(), Log())
            released = log
            try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
            let client = try HTTP2Client(channel, position: .last) { log.lines.append("\($0)") }
            _ = client.send(Wire.fields(), body: ByteBuffer(string: "q")) { part in
                withExtendedLifetime(client) { log.record(part) }
            }
            try channel.writeInbound(ByteBuffer(bytes: Wire.frame(4) + frames.joined()))
            _ = try channel.finish()
            #expect(log.lines == expected)
        }
        #expect(released == nil)
    }
}
