import DNSClient
import Glibc
import Logging
package import NIOCore
import ServerRuntime
import Synchronization

/// The listen addresses that the machine does not currently have, such as that of a VPN or a container bridge.
///
/// Their sockets are bound with `IP_FREEBIND`, so the kernel delivers queries as soon as an address appears. This type
/// only reports them.
package final class MissingAddresses: Sendable {
    private struct Listener {
        let flag: String
        let address: SocketAddress
        var isMissing: Bool

        var name: String { "\(flag) \(address.hostPortText)" }
        var problem: String { "\(name): this machine has no such address; it will be served when it appears" }
    }

    private let listeners: Mutex<[Listener]> = Mutex([])
    private let hasExistingAddress: Atomic<Bool> = Atomic(false)
    private let logger: Logger

    init(logger: Logger) { self.logger = logger }

    /// Whether a socket cannot be bound to an IP address. The list of interfaces would not show that: it omits most of
    /// 127.0.0.0/8, and includes IPv6 addresses that are still tentative.
    package static func isMissing(_ address: SocketAddress) -> Bool { bindError(address) == EADDRNOTAVAIL }

    private static func bindError(_ address: SocketAddress) -> Int32? {
        var anyPort: SocketAddress = address
        anyPort.port = 0
        do {
            DatagramSocket.close(try DatagramSocket.bind(anyPort, sharesPort: false, onlyIPv6: false))
            return nil
        } catch {
            return error.code
        }
    }

    /// Lets the server start with missing addresses if one of these exists.
    package func allow(ifAnyExists addresses: [SocketAddress]) {
        if !addresses.allSatisfy(Self.isMissing) { hasExistingAddress.store(true, ordering: .relaxed) }
    }

    /// Returns whether an address of the setting `flag` is missing and allowed. It is reported whenever it is missing.
    ///
    /// - Parameter isInherited: Whether systemd has bound the address, which always allows it.
    package func watch(_ address: SocketAddress, flag: String, isInherited: Bool = false) -> Bool {
        let listener = Listener(flag: flag, address: address, isMissing: Self.isMissing(address))
        guard !listener.isMissing || isInherited || hasExistingAddress.load(ordering: .relaxed) else { return false }
        // These do not disappear, so they need no polling.
        if !listener.isMissing, ["0.0.0.0", "::", "127.0.0.1"].contains(address.ipAddress) { return false }
        listeners.withLock { $0.append(listener) }
        if listener.isMissing { logger.warning("\(listener.problem)") }
        return listener.isMissing
    }

    /// Logs the addresses that have appeared or disappeared, and returns whether there are any.
    func refresh() -> Bool {
        // Other errors, such as a lack of file descriptors, say nothing about an address.
        let changed: [(offset: Int, element: Listener)] = listeners.withLock { $0 }.enumerated().filter {
            Self.bindError($1.address) == ($1.isMissing ? nil : EADDRNOTAVAIL)
        }
        for (index, listener) in changed {
            listeners.withLock { $0[index].isMissing.toggle() }
            if listener.isMissing {
                logger.notice("\(listener.name): the address has appeared and is served")
            } else {
                logger.warning("\(listener.problem)")
            }
        }
        return !changed.isEmpty
    }

    var degradations: [Degradation] {
        listeners.withLock { $0 }.filter(\.isMissing).map { Degradation(what: "dns", why: $0.problem) }
    }
}
