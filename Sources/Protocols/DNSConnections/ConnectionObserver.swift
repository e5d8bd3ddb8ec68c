import DNSClient
import NIOCore
import TLS

/// The last handler of a connection's pipeline. It reports the TLS handshake, errors and the close to the connection.
final class ConnectionObserver: ChannelInboundHandler {
    typealias InboundIn = NIOAny

    private let connection: UpstreamConnection

    init(_ connection: UpstreamConnection) { self.connection = connection }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard !connection.isEstablished, let handshake = event as? TLSHandshakeResult else { return }
        do {
            try connection.start(applicationProtocol: handshake.applicationProtocol, before: self)
        } catch {
            connection.close(UpstreamError(error))
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error {
        // Many servers close without close_notify. A message has its own length, so truncation cannot go unnoticed.
        case is TLSError where connection.isEstablished && TLSFailureCause(of: error) == nil: connection.close(.closed)
        default: connection.close(UpstreamError(error))
        }
    }

    func channelInactive(context: ChannelHandlerContext) { connection.close(.closed) }
}
