import DNSClient
import Glibc
import Logging
package import NIOCore
import ServerRuntime
import Synchronization

/// The listen addresses that the machine does not have yet, such as that of a VPN or a container bridge.
///
/// Their sockets are bound with `IP_FREEBIND`, so the kernel delivers queries as soon as an address appears. This type
/// only reports them.
package final class MissingAddresses: Sendable {
    private struct Listener: Equatable {
        let flag: String
        let address: SocketAddress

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

    /// Returns whether an address of the setting `flag` is missing and allowed. It is then reported until it appears.
    ///
    /// - Parameter isInherited: Whether systemd has bound the address, which always allows it.
    package func watch(_ address: SocketAddress, flag: String, isInherited: Bool = false) -> Bool {
        guard isInherited || hasExistingAddress.load(ordering: .relaxed), Self.isMissing(address) else { return false }
        let listener = Listener(flag: flag, address: address)
        listeners.withLock { $0.append(listener) }
        logger.warning("\(listener.problem)")
        return true
    }

    /// Stops reporting the addresses that have appeared, and returns whether there are any.
    func refresh() -> Bool {
        let appeared: [Listener] = listeners.withLock { $0 }.filter { Self.bindError($0.address) == nil }
        listeners.withLock { $0.removeAll(where: appeared.contains) }
        for listener in appeared { logger.notice("\(listener.name): the address has appeared and is served") }
        return !appeared.isEmpty
    }

    var degradations: [Degradation] { listeners.withLock { $0 }.map { Degradation(what: "dns", why: $0.problem) } }
}
