import Discovery
import NIOCore
import NIOPosix

/// The SSDP sockets for one interface and address family: a listener for each multicast group, and a socket for
/// searches.
///
/// Listeners bind to the group address. They therefore receive no unicast traffic, and other programs can share the
/// port.
final class SSDPPort: Sendable {
    /// An interface and one of its addresses. If the address changes, the sockets are reopened.
    struct Binding: Hashable, Sendable {
        let name: String
        let index: Int
        let address: SocketAddress
        var isIPv6: Bool { address.protocol == .inet6 }

        /// Returns the current IPv4 and IPv6 addresses of the named interface. Each is nil if the interface has none.
        static func all(of name: String, among devices: [NIONetworkDevice]) -> (ipv4: Binding?, ipv6: Binding?) {
            let devices = devices.filter { $0.name == name }
            func first(_ family: NIOBSDSocket.ProtocolFamily, where isWanted: (SocketAddress) -> Bool) -> Binding? {
                devices.lazy.compactMap { device in device.address.map { (device, $0) } }
                    .first { $1.protocol == family && isWanted($1) }
                    .map { Binding(name: name, index: $0.interfaceIndex, address: $1) }
            }
            let isLocal = { (address: SocketAddress) in address.ipAddress?.hasPrefix("fe80:") == true }
            return (first(.inet) { _ in true }, first(.inet6, where: isLocal) ?? first(.inet6) { _ in true })
        }
    }

    /// The multicast groups, from UPnP Device Architecture 2.0, section 1 and annex A.
    private static let groups = (ipv4: ["239.255.255.250"], ipv6: ["ff02::c", "ff05::c"])
    /// SSDP's UDP port.
    private static let number = 1_900
    /// The multicast hop limit for searches.
    private static let hops = 2
    /// A large buffer, because all devices respond to a search at about the same time. The kernel may grant less.
    private static let receiveBuffer: ChannelOptions.Types.SocketOption.Value = 2_097_152
    private static let messagesPerRead: UInt = 64
    /// The `MX` value of a search: devices respond after a random delay of up to this many seconds.
    static let discoveryTime = 2

    let binding: Binding
    private let groups: [SocketAddress]
    private let listeners: [any Channel]
    private let searcher: any Channel

    private init(_ binding: Binding, _ groups: [SocketAddress], _ listeners: [any Channel], _ searcher: any Channel) {
        self.binding = binding
        self.groups = groups
        self.listeners = listeners
        self.searcher = searcher
    }

    /// - Parameter receive: Called on the event loop with each datagram.
    static func open(
        _ binding: Binding, on loop: any EventLoop, receive: @escaping @Sendable (ByteBuffer) -> Void
    ) async throws -> SSDPPort {
        let groups = try (binding.isIPv6 ? Self.groups.ipv6 : Self.groups.ipv4).map { try group($0, at: binding) }
        var channels: [any Channel] = []
        do {
            for group in groups {
                let channel = try await bind(group, binding, on: loop, receive: receive)
                channels.append(channel)
                guard let member = channel as? any MulticastChannel else { throw ChannelError.operationUnsupported }
                let device = try System.enumerateDevices()
                    .first { $0.name == binding.name && $0.address == binding.address }
                guard let device else { throw ChannelError.unknownLocalAddress }
                try await member.joinGroup(group, device: device).get()
            }
            let searcher = try await bind(binding.address, binding, on: loop, receive: receive)
            channels.append(searcher)
            try await configureMulticast(searcher, at: binding)
            return SSDPPort(binding, groups, channels.dropLast(), searcher)
        } catch {
            for channel in channels { channel.close(promise: nil) }
            throw error
        }
    }

    func close() async {
        // An error means that the socket is already closed.
        for channel in listeners + [searcher] { try? await channel.close().get() }
    }

    /// Sends an M-SEARCH to each group. It uses `ssdp:all`, because some devices ignore searches for URNs with dotted
    /// versions.
    func search() {
        for group in groups {
            let host = binding.isIPv6 ? "[\(group.ipAddress ?? "")]" : group.ipAddress ?? ""
            let text =
                "M-SEARCH * HTTP/1.1\r\nHOST: \(host):\(Self.number)\r\nMAN: \"ssdp:discover\"\r\n"
                + "MX: \(Self.discoveryTime)\r\nST: ssdp:all\r\n\r\n"
            // If the datagram is lost, the next search makes up for it.
            searcher.writeAndFlush(
                AddressedEnvelope(remoteAddress: group, data: searcher.allocator.buffer(string: text)), promise: nil)
        }
    }

    // MARK: Sockets

    /// Returns a group's address, with the zone index that link-local groups need (RFC 4007). `text` is numeric, so
    /// there is no DNS lookup.
    private static func group(_ text: String, at binding: Binding) throws -> SocketAddress {
        try .makeAddressResolvingHost(text.hasPrefix("ff02:") ? "\(text)%\(binding.name)" : text, port: number)
    }

    private static func bind(
        _ address: SocketAddress, _ binding: Binding, on loop: any EventLoop,
        receive: @escaping @Sendable (ByteBuffer) -> Void
    ) async throws -> any Channel {
        try await DatagramBootstrap(group: loop)
            .channelOption(.socketOption(.so_reuseaddr), value: 1)
            .channelOption(.receivePacketInfo, value: true)
            .channelOption(.socketOption(.so_rcvbuf), value: receiveBuffer)
            .channelOption(.maxMessagesPerRead, value: messagesPerRead)
            .channelOption(
                .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: SSDPMessage.maxBytes + 1)
            )
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(
                        InterfaceFilter(index: binding.index, receive: receive))
                }
            }
            .bind(to: address).get()
    }

    /// Sets the hop limit and the outgoing multicast interface. For IPv4, the bound address already selects the
    /// interface.
    private static func configureMulticast(_ channel: any Channel, at binding: Binding) async throws {
        func set(_ level: NIOBSDSocket.OptionLevel, _ name: NIOBSDSocket.Option, _ value: Int) async throws {
            let option = ChannelOptions.Types.SocketOption(level: level, name: name)
            try await channel.setOption(option, value: ChannelOptions.Types.SocketOption.Value(value)).get()
        }
        if binding.isIPv6 {
            try await set(.ipv6, .ipv6_multicast_if, binding.index)
            try await set(.ipv6, .ipv6_multicast_hops, hops)
        } else {
            try await set(.ip, .ip_multicast_ttl, hops)
        }
    }

    /// Forwards only the datagrams that arrived on one interface, because the kernel delivers a group's datagrams from
    /// all interfaces.
    private final class InterfaceFilter: ChannelInboundHandler {
        typealias InboundIn = AddressedEnvelope<ByteBuffer>

        private let index: Int
        private let receive: @Sendable (ByteBuffer) -> Void

        init(index: Int, receive: @escaping @Sendable (ByteBuffer) -> Void) {
            self.index = index
            self.receive = receive
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let datagram = unwrapInboundIn(data)
            if datagram.metadata?.packetInfo?.interfaceIndex == index { receive(datagram.data) }
        }

        /// Ignores errors, such as an ICMP port unreachable, because they affect only one datagram.
        func errorCaught(context: ChannelHandlerContext, error: any Error) {}
    }
}
