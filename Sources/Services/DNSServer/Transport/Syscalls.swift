import CDatagram
package import DNSWire
import Glibc
import Listening
package import NIOCore

/// A failed system call and its errno.
package struct SystemCallError: Error, CustomStringConvertible, Sendable {
    package let call: String
    package let code: Int32

    package init(call: String, code: Int32) {
        self.call = call
        self.code = code
    }

    package var description: String { unsafe "\(call): \(String(cString: strerror(code)))" }

    /// Whether the descriptor is unusable, so that retrying is pointless. Other errors, such as low memory or an
    /// interface that is down, are transient.
    var isPermanent: Bool { [EBADF, ENOTSOCK, EINVAL, EFAULT, EOPNOTSUPP].contains(code) }
}

/// One thread's UDP socket and its batch buffers.
/// SAFETY: `batch` lives as long as this object, slot indices passed to it are below `count`, and receive buffers are
/// followed by 64 readable bytes. One thread uses an object at a time, except for `send` and `close`, which the kernel
/// serialises.
@safe
package final class DatagramSocket: DatagramTransport, @unchecked Sendable {
    /// The maximum number of datagrams per system call.
    static let count = 64
    /// The maximum query size. Longer datagrams are truncated by the kernel and dropped.
    static let receiveSize = 4096

    /// The size of a send buffer, at least 64 bytes more than the longest response.
    let sendSize: Int
    let descriptor: Int32
    private let batch: OpaquePointer
    /// The senders of the received datagrams, by slot. They are part of `batch`.
    private let peers: UnsafePointer<sockaddr_storage>
    /// The local address, which may be a wildcard, and port.
    private let boundAddress: (address: IPAddress, port: UInt16)

    /// Binds a socket that shares its port with the other threads' sockets.
    ///
    /// - Parameter answerSize: The maximum response size in bytes.
    convenience init(binding address: SocketAddress, onlyIPv6: Bool, answerSize: Int) throws(SystemCallError) {
        let descriptor: Int32 = try Self.bind(address, sharesPort: true, onlyIPv6: onlyIPv6)
        try self.init(descriptor, at: address, answerSize: answerSize)
    }

    /// Duplicates an inherited socket, which stays open after this one is closed. The kernel delivers each datagram to
    /// one of its readers.
    convenience init(sharing open: OpenSocket, answerSize: Int) throws(SystemCallError) {
        let descriptor = fcntl(open.descriptor, F_DUPFD_CLOEXEC, 0)
        guard descriptor >= 0 else { throw SystemCallError(call: "dup", code: errno) }
        // Workers need blocking reads. The flag is shared by every holder of the socket.
        let flags = fcntl(descriptor, F_GETFL)
        if flags & O_NONBLOCK != 0 { _ = fcntl(descriptor, F_SETFL, flags & ~O_NONBLOCK) }
        try self.init(descriptor, at: open.address, answerSize: answerSize)
    }

    /// Takes ownership of the descriptor.
    private init(_ descriptor: Int32, at address: SocketAddress, answerSize: Int) throws(SystemCallError) {
        sendSize = max(4096, answerSize) + 128
        self.descriptor = descriptor
        boundAddress = (IPAddress(address), UInt16(truncatingIfNeeded: Self.port(of: descriptor)))
        let wildcard = address.isWildcard
        if wildcard {
            // Responses must come from the address that was queried, which only PKTINFO provides.
            let result = cdatagram_want_local_address(descriptor, address.family)
            if result < 0 {
                Glibc.close(descriptor)
                throw SystemCallError(call: "setsockopt PKTINFO", code: -result)
            }
        }
        var buffer: Int32 = 4 << 20
        // The default receive buffer drops bursts. Failing to enlarge it is not fatal.
        _ = unsafe setsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &buffer, socklen_t(MemoryLayout<Int32>.size))
        _ = unsafe setsockopt(descriptor, SOL_SOCKET, SO_SNDBUF, &buffer, socklen_t(MemoryLayout<Int32>.size))
        // Wake up regularly so that the thread can check its stop flag.
        var timeout = timeval(tv_sec: 0, tv_usec: 200_000)
        _ = unsafe setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
        guard
            let batch = unsafe cdatagram_create(
                descriptor, Int32(Self.count), Int32(Self.receiveSize), Int32(sendSize))
        else {
            Glibc.close(descriptor)
            throw SystemCallError(call: "malloc", code: ENOMEM)
        }
        unsafe self.batch = batch
        var length: socklen_t = 0
        unsafe peers = cdatagram_peer(batch, 0, &length)
    }

    deinit {
        unsafe cdatagram_destroy(batch)
        Glibc.close(descriptor)
    }

    /// Binds and returns a UDP socket. Without `sharesPort`, it fails if the port is in use.
    ///
    /// - Parameter onlyIPv6: Keeps an IPv6 wildcard from accepting IPv4, so that IPv4 sockets can use the same port.
    static func bind(_ address: SocketAddress, sharesPort: Bool, onlyIPv6: Bool) throws(SystemCallError) -> Int32 {
        let descriptor = socket(address.family, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw SystemCallError(call: "socket", code: errno) }
        var one: Int32 = 1
        var isOnlyIPv6: Int32 = onlyIPv6 ? 1 : 0
        if sharesPort { _ = unsafe setsockopt(descriptor, SOL_SOCKET, SO_REUSEPORT, &one, socklen_t(4)) }
        if address.family == AF_INET6 {
            _ = unsafe setsockopt(descriptor, Int32(IPPROTO_IPV6), IPV6_V6ONLY, &isOnlyIPv6, socklen_t(4))
        }
        if let code = ListenSocket.bind(descriptor: descriptor, to: address) {
            Glibc.close(descriptor)
            throw SystemCallError(call: "bind", code: code)
        }
        return descriptor
    }

    /// The port a descriptor is bound to, in host byte order.
    static func port(of descriptor: Int32) -> Int {
        var storage = sockaddr_storage()
        var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
        let result = unsafe withUnsafeMutablePointer(to: &storage) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe getsockname(descriptor, $0, &length)
            }
        }
        guard result == 0 else { return 0 }
        return unsafe withUnsafeBytes(of: &storage) { bytes in
            unsafe Int(UInt16(bigEndian: bytes.loadUnaligned(fromByteOffset: 2, as: UInt16.self)))
        }
    }

    static func close(_ descriptor: Int32) { Glibc.close(descriptor) }

    // MARK: Batches

    /// Waits for datagrams and returns their number, or 0 after a timeout or an interruption.
    func receive() throws(SystemCallError) -> Int {
        let result = unsafe cdatagram_receive(batch)
        if result >= 0 { return Int(result) }
        if result == -EAGAIN || result == -EINTR { return 0 }
        // An ICMP error for an earlier response. The socket is still fine.
        if result == -ECONNREFUSED || result == -EHOSTUNREACH || result == -ENETUNREACH { return 0 }
        throw SystemCallError(call: "recvmmsg", code: -result)
    }

    /// Returns the bytes in a receive slot, followed by padding. The length is 0 for a truncated datagram.
    @inline(__always)
    func received(_ slot: Int) -> (bytes: UnsafeRawPointer, length: Int) {
        assert(slot >= 0 && slot < Self.count)
        var truncated: Int32 = 0
        let length = unsafe cdatagram_received_length(batch, Int32(truncatingIfNeeded: slot), &truncated)
        let bytes = unsafe UnsafeRawPointer(cdatagram_received_bytes(batch, Int32(truncatingIfNeeded: slot)))
        return unsafe (bytes.unsafelyUnwrapped, truncated != 0 ? 0 : Int(length))
    }

    @inline(__always)
    func sendBytes(_ slot: Int) -> UnsafeMutableRawPointer {
        unsafe UnsafeMutableRawPointer(cdatagram_send_bytes(batch, Int32(truncatingIfNeeded: slot))).unsafelyUnwrapped
    }

    @inline(__always)
    func stage(_ slot: Int, answering received: Int, length: Int) {
        assert(slot < Self.count && received < Self.count && length <= sendSize)
        unsafe cdatagram_stage(
            batch, Int32(truncatingIfNeeded: slot), Int32(truncatingIfNeeded: received),
            Int32(truncatingIfNeeded: length))
    }

    @inline(__always)
    func flush(_ count: Int) -> SentDatagrams {
        assert(count <= Self.count)
        let sent = unsafe cdatagram_flush(batch, Int32(truncatingIfNeeded: count))
        return SentDatagrams(
            refused: Int(sent.refused), segmented: Int(sent.joined), segmentFallbacks: Int(sent.parted))
    }

    func serve(_ worker: UDPWorker) -> SystemCallError? { worker.answer(from: self) }

    @inline(__always)
    func client(_ slot: Int) -> IPAddress {
        assert(slot < Self.count)
        return unsafe IPAddress(peers[slot])
    }

    func endpoints(_ slot: Int) -> MessageEndpoints { returnPath(slot).endpoints }

    func returnPath(_ slot: Int) -> ReturnPath {
        var length: socklen_t = 0
        let peer = unsafe cdatagram_peer(batch, Int32(slot), &length).pointee
        var local = sockaddr_storage()
        var interface: UInt32 = 0
        unsafe cdatagram_local(batch, Int32(slot), &local, &interface)
        return ReturnPath(socket: self, peer: peer, peerLength: length, local: local, interface: interface)
    }

    /// The return path for a deferred response: the socket, the client's address and the local address that it queried.
    package struct ReturnPath: Sendable {
        /// Nil if no socket is currently available, in which case the response is dropped.
        let socket: DatagramSocket?
        let peer: sockaddr_storage
        let peerLength: socklen_t
        let local: sockaddr_storage
        let interface: UInt32

        /// Sends a response from any thread. Returns false if it was dropped.
        @discardableResult
        func send(_ bytes: [UInt8]) -> Bool {
            guard let socket else { return false }
            return unsafe bytes.withUnsafeBytes { buffer in
                unsafe withUnsafePointer(to: peer) { peer in
                    unsafe withUnsafePointer(to: local) { local in
                        unsafe cdatagram_send_one(
                            socket.descriptor, buffer.baseAddress, Int32(buffer.count), peer, peerLength, local,
                            interface) == 0
                    }
                }
            }
        }

        /// The client and server endpoints.
        var endpoints: MessageEndpoints {
            // Only wildcard sockets receive the destination address.
            let destination = IPAddress(local)
            return MessageEndpoints(
                client: IPAddress(peer), clientPort: IPAddress.port(peer),
                server: destination.bits == 0 ? socket?.boundAddress.address ?? destination : destination,
                serverPort: socket?.boundAddress.port ?? IPAddress.port(local))
        }
    }
}

/// Deferred responses that are sent with one system call for each socket.
struct OutgoingDatagrams {
    private var datagrams: [cdatagram_outgoing] = []
    /// The payloads, one after another.
    private var bytes: [UInt8] = []
    /// Retained so that their descriptors stay open.
    private var sockets: [DatagramSocket] = []

    var isEmpty: Bool { datagrams.isEmpty }
    var isFull: Bool { datagrams.count >= CDATAGRAM_MAX_OUTGOING }

    /// Adds a response. The batch must not be full.
    mutating func append(_ response: [UInt8], to path: DatagramSocket.ReturnPath) {
        guard let socket = path.socket else { return }
        if sockets.last !== socket { sockets.append(socket) }
        datagrams.append(
            cdatagram_outgoing(
                fd: socket.descriptor, offset: bytes.count, length: response.count, peer: path.peer,
                peer_length: path.peerLength, local: path.local, interface_index: path.interface))
        bytes += response
    }

    /// Sends and removes all responses.
    mutating func send() {
        assert(datagrams.allSatisfy { $0.offset + $0.length <= bytes.count })
        // SAFETY: `append` recorded ranges that are within `bytes`, and the callee retains neither pointer.
        unsafe cdatagram_send_many(datagrams, Int32(datagrams.count), bytes)
        datagrams.removeAll(keepingCapacity: true)
        bytes.removeAll(keepingCapacity: true)
        sockets.removeAll(keepingCapacity: true)
    }
}

extension IPAddress {
    /// Returns `.unspecified` for any other address family.
    init(_ storage: sockaddr_storage) {
        self = unsafe withUnsafeBytes(of: storage) { bytes in
            // The address is at offset 4 of `sockaddr_in` and at offset 8 of `sockaddr_in6`.
            switch Int32(storage.ss_family) {
            case AF_INET:
                unsafe IPAddress(ipv4: UInt32(bigEndian: bytes.loadUnaligned(fromByteOffset: 4, as: UInt32.self)))
            case AF_INET6:
                unsafe IPAddress(bits: UInt128(bigEndian: bytes.loadUnaligned(fromByteOffset: 8, as: UInt128.self)))
            default: IPAddress.unspecified
            }
        }
    }

    package init(_ address: SocketAddress?) {
        guard let address, address.protocol != .unix else {
            self = .unspecified
            return
        }
        var storage = sockaddr_storage()
        unsafe address.withSockAddr { pointer, size in
            _ = unsafe memcpy(&storage, pointer, min(size, MemoryLayout<sockaddr_storage>.size))
        }
        self.init(storage)
    }

    /// Returns the port of a socket address.
    static func port(_ storage: sockaddr_storage) -> UInt16 {
        unsafe withUnsafeBytes(of: storage) { bytes in
            unsafe UInt16(bigEndian: bytes.loadUnaligned(fromByteOffset: 2, as: UInt16.self))
        }
    }
}

extension MessageEndpoints {
    /// Creates endpoints of which only the client's address is known.
    package init(from client: IPAddress) { self.init(client: client) }

    package init(client: SocketAddress?, server: SocketAddress?) {
        self.init(
            client: IPAddress(client), clientPort: UInt16(clamping: client?.port ?? 0),
            server: IPAddress(server), serverPort: UInt16(clamping: server?.port ?? 0))
    }
}

extension SocketAddress {
    var family: Int32 {
        switch self {
        case .v6: AF_INET6
        default: AF_INET
        }
    }

    /// Whether this is `0.0.0.0` or `::`.
    var isWildcard: Bool {
        let address = IPAddress(self)
        return address.bits == 0 || address.isIPv4 && UInt32(truncatingIfNeeded: address.bits) == 0
    }
}
