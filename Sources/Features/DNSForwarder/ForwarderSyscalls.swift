// The system calls of the forwarding thread.
// SAFETY: every pointer refers to a local variable or an array that outlives the call, and is passed with its own
// length. The only exception is the thread's context, which is retained until the thread takes it over.
import CDatagram
import DNSServer
import Glibc
import NIOCore

/// An epoll instance that other threads can wake.
final class Poller: Sendable {
    /// The maximum number of tokens that one `wait` returns.
    static var maxEvents: Int { Int(CDATAGRAM_MAX_EVENTS) }
    /// The token that `wait` returns after `wake`.
    static let wakeToken = UInt32.max

    private let epoll: Int32
    private let wakeEvent: Int32

    init() throws(SystemCallError) {
        var wakeEvent: Int32 = -1
        let epoll = unsafe cdatagram_poller_create(Self.wakeToken, &wakeEvent)
        guard epoll >= 0 else { throw SystemCallError(call: "epoll_create", code: -epoll) }
        self.epoll = epoll
        self.wakeEvent = wakeEvent
    }

    deinit {
        close(wakeEvent)
        close(epoll)
    }

    /// Makes `wait` return `token` whenever the socket has a datagram or an error.
    func add(_ socket: DatagramDescriptor, token: UInt32) throws(SystemCallError) {
        let result = cdatagram_poller_add(epoll, socket.number, token)
        guard result == 0 else { throw SystemCallError(call: "epoll_ctl", code: -result) }
    }

    /// Closing a socket is not enough to remove it, because a child process may hold a copy until its `exec`.
    func remove(_ socket: DatagramDescriptor) { cdatagram_poller_remove(epoll, socket.number) }

    func wake() { cdatagram_poller_wake(wakeEvent) }

    /// Stores the tokens of the ready sockets and returns their number, or nil if the wait was interrupted.
    func wait(until deadline: NIODeadline, tokens: inout [UInt32]) -> Int? {
        var timeout: Int32 = deadline == .distantFuture ? -1 : 0
        if deadline != .distantFuture, deadline != .distantPast {
            // Round up, so that the deadline has passed afterwards.
            timeout = Int32(clamping: max(0, (deadline - .now()).nanoseconds / 1_000_000 + 1))
        }
        let capacity = Int32(tokens.count)
        let count = unsafe cdatagram_poller_wait(epoll, &tokens, capacity, timeout)
        return count >= 0 ? Int(count) : nil
    }
}

/// A non-blocking UDP socket. Its owner closes it.
struct DatagramDescriptor {
    let number: Int32

    init(isIPv6: Bool) throws(SystemCallError) {
        let type = SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue
        number = socket(isIPv6 ? AF_INET6 : AF_INET, Int32(type), 0)
        guard number >= 0 else { throw SystemCallError(call: "socket", code: errno) }
    }

    func close() { Glibc.close(number) }

    /// Binds the socket to a random port and sets its peer.
    func connect(to address: SocketAddress) throws(SystemCallError) {
        let code = unsafe address.withSockAddr { unsafe Glibc.connect(number, $0, socklen_t($1)) == 0 ? 0 : errno }
        guard code == 0 else { throw SystemCallError(call: "connect", code: code) }
    }

    /// Removes the peer and releases the port. Returns whether that succeeded.
    func disconnect() -> Bool {
        var address = sockaddr()
        address.sa_family = sa_family_t(AF_UNSPEC)
        return unsafe Glibc.connect(number, &address, socklen_t(MemoryLayout<sockaddr>.size)) == 0
    }

    /// Whether the socket is bound to a port.
    var hasPort: Bool {
        var address = sockaddr()
        var length = socklen_t(MemoryLayout<sockaddr>.size)
        // The port is in the first two bytes after the family, for both IPv4 and IPv6.
        return unsafe getsockname(number, &address, &length) != 0 || address.sa_data.0 != 0 || address.sa_data.1 != 0
    }

    func send(_ bytes: [UInt8]) throws(SystemCallError) {
        guard unsafe Glibc.send(number, bytes, bytes.count, 0) >= 0 else {
            throw SystemCallError(call: "send", code: errno)
        }
    }

    /// Reads one datagram and returns its length, or nil if there is none.
    func receive(into buffer: inout [UInt8]) throws(SystemCallError) -> Int? {
        let capacity = buffer.count
        let length = unsafe recv(number, &buffer, capacity, 0)
        if length >= 0 { return length }
        let code = errno
        guard code == EAGAIN || code == EINTR else { throw SystemCallError(call: "recv", code: code) }
        return nil
    }
}

/// Fills `words` from the kernel's secure random number generator, and returns whether that succeeded. The limit is
/// 256 bytes.
func fillWithRandomBits(_ words: inout [UInt64]) -> Bool {
    let length = words.count * MemoryLayout<UInt64>.size
    return unsafe getentropy(&words, length) == 0
}

/// Runs `body` on a new thread. The name appears in /proc and has at most 15 bytes.
func startDetachedThread(named name: String, _ body: @escaping @Sendable () -> Void) throws(SystemCallError) {
    let context = unsafe Unmanaged.passRetained(ThreadContext(name: name, body: body))
    var thread = pthread_t()
    let result = unsafe pthread_create(&thread, nil, detachedThreadMain, context.toOpaque())
    guard result == 0 else {
        unsafe context.release()
        throw SystemCallError(call: "pthread_create", code: result)
    }
    pthread_detach(thread)
}

private final class ThreadContext {
    let name: String
    let body: @Sendable () -> Void

    init(name: String, body: @escaping @Sendable () -> Void) {
        self.name = name
        self.body = body
    }
}

private func detachedThreadMain(_ pointer: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
    guard let pointer = unsafe pointer else { return nil }
    let context = unsafe Unmanaged<ThreadContext>.fromOpaque(pointer).takeRetainedValue()
    unsafe cdatagram_name_thread(context.name)
    context.body()
    return nil
}
