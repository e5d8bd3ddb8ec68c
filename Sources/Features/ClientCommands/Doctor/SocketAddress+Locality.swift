import DNSClient
import NIOCore
import Settings

extension SocketAddress {
    var isLoopback: Bool { SocketEndpoint(self)?.isLoopback == true }

    var isOnThisMachine: Bool {
        isLoopback || ((try? System.enumerateDevices()) ?? []).contains { $0.address?.ipAddress == ipAddress }
    }

    /// The address as resolvers' settings have it, without the default port.
    var shortText: String { port == 53 ? scopedIPAddress ?? hostPortText : hostPortText }
}
