import Memberlist
import NIOCore
import NIOPosix

/// A raw TCP client that sends arbitrary bytes, optionally in chunks.
struct RawPeer: Sendable {
    let channel: NIOAsyncChannel<ByteBuffer, ByteBuffer>

    static func connect(to address: GossipAddress) async throws -> RawPeer {
        let host = address.ip.map { "\($0)" }.joined(separator: ".")
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.allowRemoteHalfClosure, value: true)
            .connect(host: host, port: Int(address.port)) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel<ByteBuffer, ByteBuffer>(
                        wrappingChannelSynchronously: channel, configuration: .init(isOutboundHalfClosureEnabled: true))
                }
            }
        return RawPeer(channel: channel)
    }

    /// Sends the chunks, optionally half-closes, and returns everything received until the peer closes.
    func exchange(_ pieces: [[UInt8]], closing: Bool = false, pause: Duration? = nil) async throws -> [UInt8] {
        try await within(.seconds(15), "the other side's end") {
            try await channel.executeThenClose { inbound, outbound in
                for piece in pieces {
                    do {
                        try await outbound.write(ByteBuffer(bytes: piece))
                    } catch {
                        // The peer has closed. Still read what it sent.
                        break
                    }
                    if let pause { try await Task.sleep(for: pause) }
                }
                if closing { outbound.finish() }
                var heard: [UInt8] = []
                do {
                    for try await buffer in inbound { heard += buffer.readableBytesView }
                } catch is IOError {
                    // A connection reset also counts as closed.
                }
                return heard
            }
        }
    }

    /// Sends one request on a new connection.
    static func sendRequest(
        _ address: GossipAddress, _ pieces: [[UInt8]], closing: Bool = false, pause: Duration? = nil
    ) async throws -> [UInt8] {
        try await connect(to: address).exchange(pieces, closing: closing, pause: pause)
    }
}
