import CDatagram
import CXDP
import DNSWire
import Glibc

/// An AF_XDP socket for one receive queue, with frames in memory shared with the kernel.
///
/// Responses are written with all their packet headers and sent on the queue that received the query. Deferred
/// responses use an ordinary socket, which can route and fragment them.
/// SAFETY: `socket` lives as long as this object, and slot indices passed to it are below the count that `receive` last
/// returned. CXDP has validated all lengths in a receive slot and leaves 64 readable bytes after it. One thread uses an
/// object at a time.
@safe
final class XDPSocket: DatagramTransport, @unchecked Sendable {
    /// Responses cannot be fragmented, so they are limited to the size that is safe on any path.
    static let sizes = UDPSizes()

    let sendSize = Int(CXDP_SEND_SIZE)
    private let socket: OpaquePointer
    private let interface: XDPInterface
    /// The kernel's index of the network interface.
    private let index: UInt32
    private let ordinary: OrdinarySockets
    private var batches = 0
    /// The kernel's loss counter when it was last read.
    private var lost: UInt64 = 0

    /// Takes ownership of the socket.
    init(_ socket: OpaquePointer, of interface: XDPInterface, _ index: UInt32, _ ordinary: OrdinarySockets) {
        unsafe self.socket = socket
        self.interface = interface
        self.index = index
        self.ordinary = ordinary
    }

    deinit {
        countLosses()
        unsafe cxdp_close(socket)
    }

    var isZeroCopy: Bool { unsafe cxdp_is_zero_copy(socket) != 0 }

    /// Adds new losses from the kernel's counter, which is cumulative since the socket was opened.
    private func countLosses() {
        let now = unsafe cxdp_lost(socket)
        interface.count(lost: now &- lost)
        lost = now
    }

    func serve(_ worker: UDPWorker) -> SystemCallError? { worker.answer(from: self) }

    func receive() throws(SystemCallError) -> Int {
        let result = unsafe cxdp_receive(socket)
        batches &+= 1
        // Read the loss counter when idle or after an error, and every 1,024 batches under load.
        if result <= 0 || batches & 1023 == 0 { countLosses() }
        if result > 0 { interface.count(taken: Int(result)) }
        if result >= 0 { return Int(result) }
        if result == -EINTR { return 0 }
        throw SystemCallError(call: "AF_XDP", code: -result)
    }

    @inline(__always)
    func received(_ slot: Int) -> (bytes: UnsafeRawPointer, length: Int) {
        var length: Int32 = 0
        let bytes = unsafe cxdp_received(socket, Int32(truncatingIfNeeded: slot), &length)
        return unsafe (UnsafeRawPointer(bytes.unsafelyUnwrapped), Int(length))
    }

    @inline(__always)
    func sendBytes(_ slot: Int) -> UnsafeMutableRawPointer {
        unsafe UnsafeMutableRawPointer(cxdp_send_bytes(socket, Int32(truncatingIfNeeded: slot)).unsafelyUnwrapped)
    }

    @inline(__always)
    func stage(_ slot: Int, answering received: Int, length: Int) {
        assert(slot <= received && length <= sendSize)
        unsafe cxdp_stage(
            socket, Int32(truncatingIfNeeded: slot), Int32(truncatingIfNeeded: received),
            Int32(truncatingIfNeeded: length))
    }

    @inline(__always)
    func flush(_ count: Int) -> SentDatagrams {
        unsafe cxdp_flush(socket, Int32(truncatingIfNeeded: count))
        return SentDatagrams()
    }

    func client(_ slot: Int) -> IPAddress { endpoints(slot).client }

    func endpoints(_ slot: Int) -> MessageEndpoints {
        let (client, server) = addresses(slot, isMapped: false)
        return MessageEndpoints(
            client: IPAddress(client), clientPort: IPAddress.port(client),
            server: IPAddress(server), serverPort: IPAddress.port(server))
    }

    private func addresses(_ slot: Int, isMapped: Bool) -> (client: sockaddr_storage, server: sockaddr_storage) {
        var client = sockaddr_storage()
        var server = sockaddr_storage()
        unsafe cxdp_get_addresses(socket, Int32(truncatingIfNeeded: slot), isMapped ? 1 : 0, &client, &server)
        return (client, server)
    }

    func returnPath(_ slot: Int) -> DatagramSocket.ReturnPath {
        let endpoints = endpoints(slot)
        let outgoing = ordinary.socket(for: endpoints.server, port: endpoints.serverPort)
        let isIPv6 = outgoing?.isIPv6 ?? !endpoints.client.isIPv4
        let (client, server) = addresses(slot, isMapped: isIPv6)
        return DatagramSocket.ReturnPath(
            socket: outgoing?.socket, peer: client,
            peerLength: socklen_t(isIPv6 ? MemoryLayout<sockaddr_in6>.size : MemoryLayout<sockaddr_in>.size),
            local: server, interface: index)
    }
}
