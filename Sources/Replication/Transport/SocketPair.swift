import Listening
import Memberlist
import NIOCore
import NIOPosix

/// A node's UDP socket and TCP listener, bound to the same port.
struct SocketPair {
    let datagrams: any Channel
    let listener: any Channel
    let address: GossipAddress

    /// For port 0, how many ports to try when the UDP port is already in use for TCP.
    private static let attempts = 16
    /// The receive buffer size that memberlist requests. The kernel may grant less.
    private static let receiveBuffer: ChannelOptions.Types.SocketOption.Value = 2_097_152
    private static let backlog: ChannelOptions.Types.BacklogOption.Value = 256
    /// Larger than any UDP payload.
    private static let datagramBytes = 65_536

    /// Binds both sockets.
    ///
    /// - Parameters:
    ///   - open: Already bound sockets to use instead of opening new ones.
    ///   - unsentBytes: The size of the UDP socket's send buffer. The kernel may grant less.
    ///   - accept: Called on the event loop for each connection, which is closed if it throws. Nothing is read until
    ///     `GossipLoop.open`.
    static func bind(
        _ wanted: GossipAddress, _ open: OpenSockets = OpenSockets(), on eventLoop: any EventLoop, unsentBytes: Int,
        accept: @escaping @Sendable (any Channel) throws -> Void
    ) async throws(GossipNodeError) -> SocketPair {
        for attempt in 1...attempts {
            let datagrams: any Channel
            do {
                datagrams = try await bindDatagrams(wanted, open.datagrams, on: eventLoop, unsentBytes: unsentBytes)
            } catch {
                throw .cannotBind(wanted, reason: ListenSocket.reason(of: error))
            }
            let port = datagrams.localAddress?.port.flatMap(UInt16.init(exactly:)) ?? wanted.port
            let address = wanted.with(port: port)
            do {
                let listener = try await bindListener(address, open.streams, on: eventLoop, accept: accept)
                return SocketPair(datagrams: datagrams, listener: listener, address: address)
            } catch {
                datagrams.close(promise: nil)
                guard wanted.port == 0, attempt < attempts else {
                    throw .cannotBind(address, reason: ListenSocket.reason(of: error))
                }
            }
        }
        throw .cannotBind(wanted, reason: "no port is free for both UDP and TCP")
    }

    /// The descriptors of inherited sockets, or nil to open a new one.
    struct OpenSockets: Sendable {
        var datagrams: Int32?
        var streams: Int32?
    }

    private static func bindDatagrams(
        _ address: GossipAddress, _ open: Int32?, on eventLoop: any EventLoop, unsentBytes: Int
    ) async throws -> any Channel {
        guard let target = address.socketAddress else { throw GossipNodeError.cannotBind(address, reason: "family") }
        let bootstrap = DatagramBootstrap(group: eventLoop)
            .channelOption(.autoRead, value: false)
            .channelOption(.socketOption(.so_rcvbuf), value: receiveBuffer)
            .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: datagramBytes))
            .channelOption(.socketOption(.so_sndbuf), value: .init(clamping: unsentBytes))
        return try await (open.map { bootstrap.withBoundSocket($0) } ?? ListenSocket.bind(bootstrap, to: target)).get()
    }

    private static func bindListener(
        _ address: GossipAddress, _ open: Int32?, on eventLoop: any EventLoop,
        accept: @escaping @Sendable (any Channel) throws -> Void
    ) async throws -> any Channel {
        guard let target = address.socketAddress else { throw GossipNodeError.cannotBind(address, reason: "family") }
        let bootstrap = ServerBootstrap(group: eventLoop)
            .serverChannelOption(.autoRead, value: false)
            .serverChannelOption(.backlog, value: backlog)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelInitializer { channel in channel.eventLoop.makeCompletedFuture { try accept(channel) } }
        return try await (open.map { bootstrap.withBoundSocket($0) } ?? ListenSocket.bind(bootstrap, to: target)).get()
    }
}
