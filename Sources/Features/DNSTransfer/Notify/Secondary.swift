import DNSServer
import DNSWire
import Listening
import NIOCore
import NIOPosix
import Settings
import TSIG

/// One value of `--notify`: a secondary server, and the TSIG key that signs the messages to it.
struct Secondary: Hashable, Sendable, CustomStringConvertible {
    let endpoint: SocketEndpoint
    let address: SocketAddress
    let key: OwnerName?

    /// Parses `ADDR:PORT` or `KEY@ADDR:PORT`. The port defaults to 53.
    static func parse(_ text: String) -> Secondary? {
        let parts = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let key = parts.count == 2 ? TSIGKeyFile.keyName(parts[0]) : nil
        guard parts.count == 1 || key != nil, let endpoint = SocketEndpoint.parse(parts.last ?? "", defaultPort: 53),
            endpoint.port != 0, let address = endpoint.socketAddress
        else { return nil }
        return Secondary(endpoint: endpoint, address: address, key: key)
    }

    /// Returns the address to send from, or nil to let the kernel choose. A secondary accepts NOTIFY only from the
    /// address of its primary, which is the listen address on the route to it.
    func source(among listen: [SocketEndpoint]) async -> SocketAddress? {
        let usable = listen.filter { $0.isIPv6 == endpoint.isIPv6 }
        guard !usable.contains(where: { $0.host == "0.0.0.0" || $0.host == "::" }) else { return nil }
        let ranked = usable.filter { $0.isLoopback == endpoint.isLoopback } + usable.filter { !$0.isLoopback }
        let candidates = ranked.compactMap { try? SocketAddress(ipAddress: $0.host, port: 0) }
            .filter { !ListenSocket.isMissing($0) }
        guard usable.count > 1, let routed = await routedSource()?.ipAddress else { return candidates.first }
        if let exact = candidates.first(where: { $0.ipAddress == routed }) { return exact }
        // The server may listen on another address of the route's interface, such as a virtual IP address.
        let devices = (try? System.enumerateDevices()) ?? []
        let interface = devices.first { $0.address?.ipAddress == routed }?.interfaceIndex
        let addresses = devices.filter { $0.interfaceIndex == interface }.compactMap { $0.address?.ipAddress }
        return candidates.first { $0.ipAddress.map(addresses.contains) == true } ?? candidates.first
    }

    /// Returns the local address that the routing table selects. Connecting a UDP socket sends nothing.
    private func routedSource() async -> SocketAddress? {
        let bootstrap = DatagramBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        guard let channel = try? await bootstrap.connect(to: address).get() else { return nil }
        defer { channel.close(promise: nil) }
        return channel.localAddress
    }

    var description: String { endpoint.description }
}
