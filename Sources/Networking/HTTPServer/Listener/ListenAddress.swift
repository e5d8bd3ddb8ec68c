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
}

/// A failure to bind an address.
package struct ListenError: Error, CustomStringConvertible {
    package let address: ListenAddress
    package let reason: String

    package var description: String { "\(address): cannot listen: \(reason)" }
}
