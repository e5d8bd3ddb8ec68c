import Glibc
import NIOCore

/// System calls for the environment variables and file descriptors that a service manager passes to the process.
/// SAFETY: In this file, every pointer refers to a live local variable or array and is passed with its size, and no
/// call retains a pointer. `unsetenv` is called before the server starts any thread that reads the environment.
enum ServiceManagerSyscalls {
    /// Removes environment variables, so that child processes do not inherit them.
    static func unsetVariables(_ variables: [String]) { for name in variables { _ = unsafe unsetenv(name) } }

    /// Sets close-on-exec on a descriptor. Returns false if it is not open.
    static func setCloseOnExec(_ descriptor: Int32) -> Bool { fcntl(descriptor, F_SETFD, FD_CLOEXEC) == 0 }

    /// Returns the device and inode of an open file in the format of `JOURNAL_STREAM`, or nil if the descriptor is
    /// closed.
    static func identity(of descriptor: Int32) -> String? {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else { return nil }
        return "\(status.st_dev):\(status.st_ino)"
    }
}

/// The type, state and address of an inherited socket.
struct SocketInfo: Hashable, Sendable {
    let isStream: Bool
    let isDatagram: Bool
    /// Whether it is a listening socket.
    let isListening: Bool
    /// Nil unless it is an IPv4 or IPv6 socket.
    let address: SocketAddress?

    /// Returns nil if the descriptor is not a socket.
    init?(_ descriptor: Int32) {
        guard let kind = Self.option(SO_TYPE, of: descriptor) else { return nil }
        isStream = kind == Int32(SOCK_STREAM.rawValue)
        isDatagram = kind == Int32(SOCK_DGRAM.rawValue)
        isListening = Self.option(SO_ACCEPTCONN, of: descriptor) == 1
        address = Self.address(of: descriptor)
    }

    private static func option(_ name: Int32, of descriptor: Int32) -> Int32? {
        var value: Int32 = 0
        var length = socklen_t(MemoryLayout<Int32>.size)
        return unsafe getsockopt(descriptor, SOL_SOCKET, name, &value, &length) == 0 ? value : nil
    }

    private static func address(of descriptor: Int32) -> SocketAddress? {
        var storage = sockaddr_storage()
        var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
        let result = unsafe withUnsafeMutablePointer(to: &storage) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe getsockname(descriptor, $0, &length)
            }
        }
        guard result == 0 else { return nil }
        let family = Int32(storage.ss_family)
        return unsafe withUnsafeBytes(of: &storage) { bytes in
            switch family {
            case AF_INET: unsafe SocketAddress(bytes.loadUnaligned(as: sockaddr_in.self))
            case AF_INET6: unsafe SocketAddress(bytes.loadUnaligned(as: sockaddr_in6.self))
            default: nil
            }
        }
    }
}

/// Sends `sd_notify` messages to the service manager, one datagram per message.
struct NotifySocket: Sendable {
    private let descriptor: Int32
    /// The address in `sun_path` format, in which abstract names start with a zero byte.
    private let path: [UInt8]

    /// Returns nil if `socketName` is not a valid Unix socket address, or if no socket can be created.
    ///
    /// - Parameter socketName: An absolute path, or `@` followed by an abstract name.
    init?(_ socketName: String) {
        var path = Array(socketName.utf8)
        guard path.count > 1, path.count < Self.maxPathBytes else { return nil }
        switch path[0] {
        case UInt8(ascii: "/"): path.append(0)
        case UInt8(ascii: "@"): path[0] = 0
        default: return nil
        }
        descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return nil }
        self.path = path
        var timeout = timeval(tv_sec: 2, tv_usec: 0)
        _ = unsafe setsockopt(
            descriptor, SOL_SOCKET, SO_SNDTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
    }

    /// The size of `sun_path` on Linux.
    private static let maxPathBytes = 108

    /// Sends a message and returns whether that succeeded.
    ///
    /// - Parameter blocking: Whether to block for up to two seconds if the socket's buffer is full.
    @discardableResult
    func send(_ message: String, blocking: Bool) -> Bool {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let start = MemoryLayout<sa_family_t>.size
        unsafe withUnsafeMutableBytes(of: &address) { bytes in
            for (offset, byte) in path.enumerated() { unsafe bytes[start + offset] = byte }
        }
        let content = Array(message.utf8)
        let flags = Int32(MSG_NOSIGNAL) | (blocking ? 0 : Int32(MSG_DONTWAIT))
        let sent = unsafe content.withUnsafeBytes { message in
            unsafe withUnsafePointer(to: &address) { pointer in
                unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    unsafe sendto(
                        descriptor, message.baseAddress, message.count, flags, $0, socklen_t(start + path.count))
                }
            }
        }
        return sent == content.count
    }
}
