import Basics
import NIOCore
import NIOEmbedded
import RegdnsTestKit

@testable import GRPC

/// Feeds raw bytes to a server and parses the frames that it sends.
final class RawClient {
    struct Frame: Equatable {
        let kind: UInt8
        let flags: UInt8
        let stream: UInt32
        let payload: [UInt8]

        /// The error code of an RST_STREAM or GOAWAY frame.
        var code: Int? { kind == 3 ? Int(payload[3]) : kind == 7 ? Int(payload[7]) : nil }

        static func parse(_ encoded: some Sequence<UInt8>) -> [Frame] {
            var bytes = ByteBuffer(bytes: encoded)
            var frames: [Frame] = []
            while let (first, flags, stream) = bytes.readMultipleIntegers(as: (UInt32, UInt8, UInt32).self),
                let payload = bytes.readBytes(length: Int(first >> 8))
            {
                frames.append(Frame(kind: UInt8(first & 0xff), flags: flags, stream: stream, payload: payload))
            }
            return frames
        }
    }

    let wire: Wire

    /// - Parameter settings: The payload of the client's initial SETTINGS frame.
    init(
        settings: [UInt8] = [], heldBytes: Int = 268_435_456, requests: (any HTTP2RequestHandlerFactory)? = nil,
        _ change: (inout GRPCServerConfiguration) -> Void = { _ in }
    ) throws {
        wire = try Wire(heldBytes: heldBytes, requests: requests, speaksHTTP2: false, change)
        try send(Wire.clientMagic + Wire.frame(4, settings))
    }

    func send(_ bytes: [UInt8]) throws { try wire.server.writeInbound(ByteBuffer(bytes: bytes)) }

    /// Returns the frames that the server has sent since the last call.
    func receive() throws -> [Frame] {
        wire.loop.run()
        return Frame.parse(try wire.server.readAllOutbound())
    }

    /// Encodes headers as HPACK literals without validating them (RFC 7541 §6.2.2).
    static func block(_ fields: [(String, String)]) -> [UInt8] {
        fields.flatMap { [0] + literal($0.0) + literal($0.1) }
    }

    private static func literal(_ text: String) -> [UInt8] {
        guard text.utf8.count >= 127 else { return [UInt8(text.utf8.count)] + text.utf8 }
        var length: [UInt8] = [127]
        var rest = text.utf8.count - 127
        while rest > 127 {
            length.append(UInt8(rest & 127) | 128)
            rest >>= 7
        }
        return length + [UInt8(rest)] + text.utf8
    }

    /// Encodes the default request headers with `changes` applied.
    static func request(_ changes: [(String, String?)] = []) -> [UInt8] {
        block(Wire.fields("/test.Echo/Now", changes).map { ($0.name, $0.value) })
    }

    /// Encodes a complete unary request.
    static func call(_ stream: UInt32, _ message: [UInt8], to path: String = "/test.Echo/Now") -> [UInt8] {
        Wire.frame(1, flags: 4, on: stream, request([(":path", path)]))
            + Wire.frame(0, flags: 1, on: stream, Wire.message(message))
    }
}
