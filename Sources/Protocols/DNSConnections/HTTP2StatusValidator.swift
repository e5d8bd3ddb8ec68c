import DNSClient
import NIOCore
import NIOHPACK
import NIOHTTP2

/// Rejects a response whose status is not three digits (RFC 9110 §15). It must precede SwiftNIO's HTTP/1 codec, which
/// traps on an empty or negative status.
final class HTTP2StatusValidator: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame.FramePayload

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .headers(let frame) = unwrapInboundIn(data), let status = frame.headers.first(name: ":status"),
            !Self.isValid(status)
        else { return context.fireChannelRead(data) }
        context.fireErrorCaught(UpstreamError(.invalidResponse, "sent an invalid HTTP status"))
    }

    private static func isValid(_ status: String) -> Bool {
        status.utf8.count == 3 && status.utf8.allSatisfy { UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 }
    }
}
