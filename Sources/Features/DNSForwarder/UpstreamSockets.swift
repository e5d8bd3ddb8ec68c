import DNSServer
import Glibc
import NIOCore

/// A pool of UDP sockets that gives every message a new random source port (RFC 5452 §9.2). Not thread-safe.
///
/// Linux releases a socket's ephemeral port when the socket is disconnected, and picks another at random when it is
/// connected again. That costs far less than creating a socket, registering it with epoll and closing it.
///
/// A released socket may still hold packets or an error from its previous peer. It is therefore reused only after epoll
/// has confirmed that it is empty, and closed if it is not.
final class UpstreamSockets {
    /// The number of a socket, below the limit.
    typealias Slot = Int

    private struct Socket {
        let descriptor: DatagramDescriptor
        let isIPv6: Bool
        var isInUse = false
    }

    /// The maximum number of unused sockets of each address family that stay open.
    private static let maxIdle = 128

    private let poller: Poller
    private var sockets: [Socket?]
    /// The slots without a socket.
    private var vacant: [Slot]
    private var idleIPv4: [Slot] = []
    private var idleIPv6: [Slot] = []
    /// The sockets that were released since the last `wait`.
    private var released: [Slot] = []
    private var isPortReleaseVerified = false
    private var tokens = [UInt32](repeating: 0, count: Poller.maxEvents)
    /// Large enough for any datagram, in case a server ignores the advertised payload size.
    private var buffer = [UInt8](repeating: 0, count: 0xffff)

    /// - Parameter limit: The maximum number of open sockets.
    init(poller: Poller, limit: Int) {
        self.poller = poller
        sockets = Array(repeating: nil, count: limit)
        vacant = Array((0..<limit).reversed())
    }

    deinit { for socket in sockets { socket?.descriptor.close() } }

    /// Whether all sockets are in use, so that `send` would fail.
    var isExhausted: Bool { vacant.isEmpty && idleIPv4.isEmpty && idleIPv6.isEmpty && released.isEmpty }

    /// Sends a message from a new port. The socket receives only from `server` until it is released.
    func send(_ message: [UInt8], to server: SocketAddress) throws(SystemCallError) -> Slot {
        let isIPv6 = server.protocol == .inet6
        let slot = if let idle = isIPv6 ? idleIPv6.popLast() : idleIPv4.popLast() { idle } else { try open(isIPv6) }
        do {
            try sockets[slot]?.descriptor.connect(to: server)
            try sockets[slot]?.descriptor.send(message)
        } catch {
            close(slot)
            throw error
        }
        sockets[slot]?.isInUse = true
        return slot
    }

    /// Returns the next datagram, or nil if there is none. Throws if the server is unreachable.
    func receive(from slot: Slot) throws(SystemCallError) -> [UInt8]? {
        try sockets[slot]?.descriptor.receive(into: &buffer).map { Array(buffer[..<$0]) }
    }

    /// Gives up a socket's port and returns the socket to the pool.
    func release(_ slot: Slot) {
        guard sockets[slot]?.descriptor.disconnect() == true else { return close(slot) }
        if !isPortReleaseVerified {
            // Sandboxes that emulate Linux may retain the port. Every message then gets a new socket.
            guard sockets[slot]?.descriptor.hasPort == false else { return close(slot) }
            isPortReleaseVerified = true
        }
        sockets[slot]?.isInUse = false
        released.append(slot)
    }

    /// Waits until a socket is readable, the poller is woken, or `deadline` passes.
    ///
    /// - Parameter readable: Is set to the sockets in use that have a datagram or an error.
    func wait(until deadline: NIODeadline, readable: inout [Slot]) {
        readable.removeAll(keepingCapacity: true)
        guard let count = poller.wait(until: deadline, tokens: &tokens) else { return }
        for token in tokens[..<count] where token != Poller.wakeToken {
            let slot = Slot(token)
            if sockets[slot]?.isInUse == true { readable.append(slot) } else { discardUnused(slot) }
        }
        // A full result may have omitted some sockets.
        guard count < tokens.count else { return }
        while let slot = released.popLast() {
            let isIPv6 = sockets[slot]?.isIPv6 == true
            if (isIPv6 ? idleIPv6.count : idleIPv4.count) >= Self.maxIdle {
                close(slot)
            } else if isIPv6 {
                idleIPv6.append(slot)
            } else {
                idleIPv4.append(slot)
            }
        }
    }

    private func open(_ isIPv6: Bool) throws(SystemCallError) -> Slot {
        if vacant.isEmpty, let unused = released.popLast() ?? idleIPv4.popLast() ?? idleIPv6.popLast() { close(unused) }
        guard let slot = vacant.last else { throw SystemCallError(call: "socket", code: EMFILE) }
        let descriptor = try DatagramDescriptor(isIPv6: isIPv6)
        do {
            try poller.add(descriptor, token: UInt32(slot))
        } catch {
            descriptor.close()
            throw error
        }
        vacant.removeLast()
        sockets[slot] = Socket(descriptor: descriptor, isIPv6: isIPv6)
        return slot
    }

    private func discardUnused(_ slot: Slot) {
        released.removeAll { $0 == slot }
        idleIPv4.removeAll { $0 == slot }
        idleIPv6.removeAll { $0 == slot }
        close(slot)
    }

    private func close(_ slot: Slot) {
        guard let socket = sockets[slot].take() else { return }
        poller.remove(socket.descriptor)
        socket.descriptor.close()
        vacant.append(slot)
    }
}
