import NIOCore
import NIOPosix

/// A client that sends raw bytes and returns the response as text.
struct RawClient {
    /// Connects, sends the requests, and reads until the server closes or `isComplete` returns true.
    ///
    /// - Parameter receiveBuffer: The client's `SO_RCVBUF`. A small value makes responses queue up at the server.
    static func exchange(
        port: Int, _ requests: [String], halfClose: Bool = false, receiveBuffer: Int32? = nil,
        isComplete: @Sendable (String) -> Bool = { _ in false }
    ) async throws -> String {
        var bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.allowRemoteHalfClosure, value: true)
        if let receiveBuffer {
            bootstrap = bootstrap.channelOption(.socketOption(.so_rcvbuf), value: .init(receiveBuffer))
        }
        let channel =
            try await bootstrap
            .connect(host: "127.0.0.1", port: port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel<ByteBuffer, ByteBuffer>(
                        wrappingChannelSynchronously: channel, configuration: .init(isOutboundHalfClosureEnabled: true))
                }
            }
        return try await channel.executeThenClose { inbound, outbound in
            var text = ""
            do {
                for request in requests { try await outbound.write(ByteBuffer(string: request)) }
                if halfClose { outbound.finish() }
                for try await buffer in inbound {
                    text += String(buffer: buffer)
                    if isComplete(text) { break }
                }
            } catch is ChannelError {
                // The server closed while we were sending. Return what was received.
            } catch let error as IOError where error.errnoCode == 104 || error.errnoCode == 32 {
                // The same, reported as a reset or a broken pipe.
            }
            return text
        }
    }
}
