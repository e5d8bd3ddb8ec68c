import Glibc
import NIOCore

/// Makes the connections of TCP probes, on plain sockets. Confined to one event loop.
///
/// A TCP probe sends no data, and a SwiftNIO channel would roughly double its CPU time. One
/// `poll` call collects all connections that have completed, so a batch of probes needs only a few wake-ups.
final class TCPConnector {
    private struct Attempt {
        let descriptor: Int32
        let deadline: NIODeadline
        let completion: (IOError?) -> Void
    }

    /// While connections are pending, the time between two polls doubles from 1 ms up to this.
    private static let maxDelay = TimeAmount.milliseconds(20)

    private let loop: any EventLoop
    private let open: @Sendable (SocketAddress) -> Result<Int32, IOError>
    private var attempts: [ObjectIdentifier: Attempt] = [:]
    private var timer: Scheduled<Void>?
    private var delay = TimeAmount.zero

    init(loop: any EventLoop, open: @escaping @Sendable (SocketAddress) -> Result<Int32, IOError>) {
        self.loop = loop
        self.open = open
    }

    /// Connects, closes the connection, and calls `completion` with nil or the error.
    func connect(
        to address: SocketAddress, deadline: NIODeadline, for owner: ObjectIdentifier,
        completion: @escaping (IOError?) -> Void
    ) {
        switch open(address) {
        case .failure(let error): completion(error)
        case .success(let descriptor):
            attempts[owner] = Attempt(descriptor: descriptor, deadline: deadline, completion: completion)
            if timer == nil || delay != .zero { collect(after: .zero) }
        }
    }

    /// Closes the owner's socket, if it still has one.
    func cancel(for owner: ObjectIdentifier) {
        if let attempt = attempts.removeValue(forKey: owner) { close(attempt.descriptor) }
    }

    private func collect(after delay: TimeAmount) {
        timer?.cancel()
        self.delay = delay
        timer = loop.assumeIsolated().scheduleTask(in: delay) { self.collect() }
    }

    /// Completes the attempts that have connected, failed or timed out.
    private func collect() {
        timer = nil
        let (pending, now) = (Array(attempts), loop.now)
        var events = pending.map { pollfd(fd: $0.value.descriptor, events: Int16(POLLOUT), revents: 0) }
        // SAFETY: `events` is a live array of `pending.count` elements, and the call keeps no pointer.
        let hasPolled = unsafe poll(&events, nfds_t(pending.count), 0) >= 0
        var finished: [(attempt: Attempt, errno: Int32)] = []
        for ((owner, attempt), event) in zip(pending, events) where hasPolled {
            guard event.revents != 0 || attempt.deadline <= now else { continue }
            if event.revents == Int16(POLLOUT) {
                finished.append((attempt, Self.isConnectedToItself(attempt.descriptor) ? ECONNREFUSED : 0))
            } else {
                finished.append((attempt, event.revents == 0 ? ETIMEDOUT : Self.error(attempt.descriptor)))
            }
            cancel(for: owner)
        }
        if !attempts.isEmpty { collect(after: min(max(delay * 2, .milliseconds(1)), Self.maxDelay)) }
        for (attempt, code) in finished {
            attempt.completion(code == 0 ? nil : IOError(errnoCode: code, reason: "connect"))
        }
    }

    /// If nothing listens on a local port and the kernel picks that port as the source, the socket connects to itself
    /// (a simultaneous open, RFC 9293 §3.5).
    private static func isConnectedToItself(_ descriptor: Int32) -> Bool {
        typealias Query = (Int32, UnsafeMutablePointer<sockaddr>?, UnsafeMutablePointer<socklen_t>?) -> Int32
        // SAFETY: `bytes` is a live buffer of `length` bytes, and the call keeps no pointer.
        func address(_ query: Query) -> [UInt8]? {
            var bytes = [UInt8](repeating: 0, count: MemoryLayout<sockaddr_in6>.size)
            var length = socklen_t(bytes.count)
            let status = unsafe bytes.withUnsafeMutableBytes {
                unsafe query(descriptor, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), &length)
            }
            return status == 0 ? bytes : nil
        }
        guard let local = unsafe address({ unsafe getsockname($0, $1, $2) }) else { return false }
        return unsafe local == address({ unsafe getpeername($0, $1, $2) })
    }

    /// Returns why a socket did not connect, or 0 if it did.
    private static func error(_ descriptor: Int32) -> Int32 {
        var (code, length) = (Int32(0), socklen_t(MemoryLayout<Int32>.size))
        // SAFETY: `code` and `length` are live locals, and `length` is the size of `code`.
        guard unsafe getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &length) == 0 else { return errno }
        // These mean that the target accepted the connection and has already reset it.
        return code == ECONNRESET || code == EPIPE ? 0 : code
    }

    /// Opens a non-blocking socket and starts to connect it. The caller must close the descriptor.
    static func openSocket(to address: SocketAddress) -> Result<Int32, IOError> {
        let type = SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        let descriptor = socket(address.protocol.rawValue, Int32(type), 0)
        guard descriptor >= 0 else { return .failure(IOError(errnoCode: errno, reason: "socket")) }
        // SAFETY: The pointer and its length come from `address`, and are used only within the closure.
        let code = unsafe address.withSockAddr { unsafe Glibc.connect(descriptor, $0, socklen_t($1)) == 0 ? 0 : errno }
        guard code != 0, code != EINPROGRESS, code != EINTR else { return .success(descriptor) }
        close(descriptor)
        return .failure(IOError(errnoCode: code, reason: "connect"))
    }
}
