import Glibc
package import NIOCore
package import NIOPosix

/// Binds the sockets of all listeners, also to an address that the machine does not have yet.
///
/// Such a socket gets `IP_FREEBIND`, which applies to IPv6 too, so the kernel delivers traffic as soon as the address
/// appears. Other sockets do not get the option, because some sandboxes reject it.
package enum ListenSocket {
    /// Opens a TCP listener.
    package static func bind(_ bootstrap: ServerBootstrap, to address: SocketAddress) -> EventLoopFuture<any Channel> {
        (isMissing(address) ? bootstrap.serverChannelOption(freeBind, value: 1) : bootstrap).bind(to: address)
    }

    /// Opens a UDP socket.
    package static func bind(_ bootstrap: DatagramBootstrap, to address: SocketAddress) -> EventLoopFuture<any Channel>
    {
        (isMissing(address) ? bootstrap.channelOption(freeBind, value: 1) : bootstrap).bind(to: address)
    }

    /// Binds a socket that SwiftNIO does not manage. Returns the errno of a failure, or nil.
    package static func bind(descriptor: Int32, to address: SocketAddress) -> Int32? {
        if isMissing(address) {
            var one: Int32 = 1
            // SAFETY: the kernel reads four bytes of `one`, and only during the call.
            _ = unsafe setsockopt(descriptor, Int32(IPPROTO_IP), IP_FREEBIND, &one, socklen_t(4))
        }
        return bindError(descriptor, address)
    }

    /// Whether the machine is known not to have an IP address.
    package static func isMissing(_ address: SocketAddress) -> Bool { exists(address) == false }

    /// Whether the machine has an IP address. Nil if that is unknown, for example for lack of file descriptors.
    ///
    /// This binds a socket, because the list of interfaces omits most of 127.0.0.0/8, and includes IPv6 addresses that
    /// are still tentative.
    package static func exists(_ address: SocketAddress) -> Bool? {
        var anyPort: SocketAddress = address
        anyPort.port = 0
        guard let code = tryBinding(SOCK_DGRAM, to: anyPort) else { return true }
        return code == EADDRNOTAVAIL ? false : nil
    }

    /// Whether another socket has the TCP or UDP port of an address.
    package static func isInUse(_ address: SocketAddress) -> Bool {
        [SOCK_STREAM, SOCK_DGRAM].contains { tryBinding($0, to: address) == EADDRINUSE }
    }

    /// Describes why SwiftNIO could not bind a socket.
    package static func reason(of error: any Error) -> String {
        if error is SocketAddressError.UnknownHost { return "the host name does not resolve" }
        return switch (error as? IOError)?.errnoCode {
        case EADDRINUSE: "address already in use"
        case EACCES: "permission denied"
        case EADDRNOTAVAIL: missingReason
        default: "\(error)"
        }
    }

    /// The description of a missing address in errors, logs and the status.
    package static let missingReason: String = "this machine has no such address"

    private static let freeBind: ChannelOptions.Types.SocketOption = .ipOption(.init(rawValue: IP_FREEBIND))

    /// Binds a new socket and closes it again. Returns the errno of a failure, or nil.
    private static func tryBinding(_ type: __socket_type, to address: SocketAddress) -> Int32? {
        let descriptor: Int32 = socket(address.protocol.rawValue, Int32(type.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return errno }
        defer { close(descriptor) }
        return bindError(descriptor, address)
    }

    private static func bindError(_ descriptor: Int32, _ address: SocketAddress) -> Int32? {
        // SAFETY: the pointer is valid for `size` bytes inside the closure, and the kernel does not retain it.
        unsafe address.withSockAddr { pointer, size in
            unsafe Glibc.bind(descriptor, pointer, socklen_t(size)) == 0 ? nil : errno
        }
    }
}
