import NIOCore

/// Detects a connection's protocol from its first bytes and configures the pipeline.
///
/// On a TLS port, the first byte shows whether the client uses TLS, and detection then continues on the decrypted
/// bytes. A client that negotiated HTTP/2 through ALPN also sends the preface. The sniffer compares at most the 24
/// bytes of that preface (RFC 9113 §3.4), selects HTTP/1.1 at the first mismatch, and replays the buffered bytes.
/// `ConnectionGuard` enforces the timeout.
final class ProtocolSniffer: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    enum DetectedProtocol { case tls, noTLS, http1, http2 }

    static let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
    /// How long a connected client has to start its request during shutdown, so that it is not dropped unserved.
    private static let shutdownGracePeriod = TimeAmount.milliseconds(250)
    /// The content type of a TLS handshake record (RFC 8446 §5.1).
    private static let handshakeRecord: UInt8 = 22

    private var buffered = ByteBuffer()
    private var isDecided = false
    private var expectsTLS: Bool
    private var isQuiescing = false
    private let configure: (DetectedProtocol, any Channel) throws -> Void

    /// - Parameter configure: Appends a protocol's handlers to the pipeline, or prepends TLS. Called on the event loop,
    ///   once for TLS if it is used and once for the protocol.
    init(expectsTLS: Bool = false, configure: @escaping (DetectedProtocol, any Channel) throws -> Void) {
        self.expectsTLS = expectsTLS
        self.configure = configure
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isDecided else { return context.fireChannelRead(data) }
        var bytes = unwrapInboundIn(data)
        if expectsTLS {
            guard let first = bytes.readableBytesView.first else { return }
            if first == Self.handshakeRecord { return beginTLS(data, context: context) }
            buffered = bytes
            return decide(.noTLS, context: context)
        }
        buffered.writeBuffer(&bytes)
        let compared = min(buffered.readableBytes, Self.preface.count)
        if !buffered.readableBytesView.prefix(compared).elementsEqual(Self.preface.prefix(compared)) {
            decide(.http1, context: context)
        } else if compared == Self.preface.count {
            decide(.http2, context: context)
        }
    }

    /// Adds TLS at the front of the pipeline and replays the bytes through it.
    private func beginTLS(_ data: NIOAny, context: ChannelHandlerContext) {
        expectsTLS = false
        do {
            try configure(.tls, context.channel)
        } catch {
            return context.close(promise: nil)
        }
        context.channel.pipeline.syncOperations.fireChannelRead(data)
    }

    private func decide(_ detected: DetectedProtocol, context: ChannelHandlerContext) {
        isDecided = true
        do {
            try configure(detected, context.channel)
        } catch {
            return context.close(promise: nil)
        }
        context.fireChannelRead(wrapInboundOut(buffered))
        buffered = ByteBuffer()
        context.fireChannelReadComplete()
        // The request has started, so the connection can now close after its response.
        if isQuiescing { context.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent()) }
        context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if !isDecided, event is ChannelShouldQuiesceEvent {
            guard !isQuiescing else { return }
            isQuiescing = true
            context.eventLoop.assumeIsolated().scheduleTask(in: Self.shutdownGracePeriod) {
                if !self.isDecided { context.close(promise: nil) }
            }
        } else if !isDecided, event as? ChannelEvent == .inputClosed {
            context.close(promise: nil)
        } else {
            context.fireUserInboundEventTriggered(event)
        }
    }
}
