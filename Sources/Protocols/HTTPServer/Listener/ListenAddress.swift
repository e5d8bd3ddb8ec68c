import Basics

/// An address to listen on. Port 0 lets the kernel choose.
package struct ListenAddress: Hashable, Sendable, CustomStringConvertible {
    /// An IPv4 or IPv6 address (without brackets) or a host name.
    package let host: String
    package let port: Int
    /// An inherited listening socket to take over. If nil, the listener opens its own.
    package let socket: Int32?

    package init(host: String, port: Int, socket: Int32? = nil) {
        self.host = host
        self.port = port
        self.socket = socket
    }

    package var description: String { HostPort.text(host, port) }

    /// Whether this is `[::]` and must not accept IPv4, because an IPv4 address in the list uses the same port.
    func mustExcludeIPv4(among addresses: [ListenAddress]) -> Bool {
        let isIPv6Wildcard = host.contains(":") && host.allSatisfy { $0 == ":" || $0 == "0" }
        guard isIPv6Wildcard, socket == nil, port != 0 else { return false }
        return addresses.contains { $0.port == port && !$0.host.contains(":") }
    }
}

/// A failure to bind an address.
package struct ListenError: Error, CustomStringConvertible {
    package let address: ListenAddress
    package let reason: String

    package var description: String { "\(address): cannot listen: \(reason)" }
}
