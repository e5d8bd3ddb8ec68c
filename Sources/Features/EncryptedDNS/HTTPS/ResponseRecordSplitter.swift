import NIOCore
import TLS

/// Gives each HTTP/2 response its own TLS record, because some clients, such as dnsperf 2.10, lose all but one of the
/// responses in a record. The bytes are unchanged, and the records still share one write to the socket.
///
/// It sits between the TLS handler and the HTTP/2 handler, which never splits a frame header between two writes.
final class ResponseRecordSplitter: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private static let frameHeaderBytes = 9
    /// The type and flags of a DATA frame with END_STREAM (RFC 9113 §6.1).
    private static let lastDataFrame: UInt16 = 0x0001

    /// The offset of the next frame in the output that has not been passed on yet.
    private var nextFrame = 0
    /// Whether the frame before `nextFrame` ends a response.
    private var endsResponse = false

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        var output = unwrapOutboundIn(data)
        // A frame starts with a 24-bit length, the type and the flags.
        while let header = output.getInteger(at: output.readerIndex + nextFrame, as: UInt64.self) {
            if endsResponse, let response = output.readSlice(length: nextFrame) {
                if nextFrame > 0 { context.write(wrapOutboundOut(response), promise: nil) }
                context.triggerUserOutboundEvent(TLSRecordBoundary(), promise: nil)
                nextFrame = 0
            }
            nextFrame += Self.frameHeaderBytes + Int(header >> 40)
            endsResponse = UInt16(truncatingIfNeeded: header >> 24) == Self.lastDataFrame
        }
        nextFrame = max(0, nextFrame - output.readableBytes)
        context.write(wrapOutboundOut(output), promise: promise)
    }
}
