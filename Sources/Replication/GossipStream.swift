package import Memberlist
package import NIOCore

/// An application stream between two nodes. Each side's first message is labelled and encrypted like any gossip stream
/// message. Frames follow in both directions, and the application must protect them itself.
///
/// The stream is closed when the function that received it returns.
package struct GossipStream: Sendable {
    package let peer: GossipAddress
    /// The peer's first message: its request, or its response to ours.
    package let first: [UInt8]
    /// The inbound frames, with backpressure. The sequence ends when the peer closes.
    package let frames: NIOAsyncChannelInboundStream<ByteBuffer>
    /// Writes frames of at most `TransportLimits.frameBytes`, with backpressure.
    package let writer: NIOAsyncChannelOutboundWriter<ByteBuffer>
    let message: NIOLoopBound<MessageStream>
    let eventLoop: any EventLoop

    /// Responds to the first message. The accepting side must call this before it writes a frame.
    package func answer(_ body: [UInt8]) async throws(GossipNodeError) {
        let message = message
        do {
            try await eventLoop.flatSubmit { () -> EventLoopFuture<Void> in
                let promise = message.eventLoop.makePromise(of: Void.self)
                do throws(GossipWireError) {
                    try message.value.write(.own(type: GossipNode.streamType, body: body), promise: promise)
                } catch {
                    promise.fail(GossipNodeError.message(error))
                }
                return promise.futureResult
            }.get()
        } catch let error as GossipNodeError {
            throw error
        } catch {
            throw .unreachable(peer, reason: "\(error)")
        }
    }
}
