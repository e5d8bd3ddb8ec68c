import DNSWire
import Glibc
import NIOCore
import Synchronization

/// The DNS server's regular kernel sockets. `XDPInterface` serves the same addresses and sends its deferred responses
/// through them.
final class OrdinarySockets: Sendable {
    private struct Listener: Sendable {
        let address: SocketAddress
        /// Whether an IPv6 wildcard listener excludes IPv4.
        let onlyIPv6: Bool
        /// The most recently bound socket, which its worker thread owns.
        weak var socket: DatagramSocket?

        /// Whether the listener receives packets sent to this local address.
        func takes(_ destination: IPAddress) -> Bool {
            guard address.isWildcard else { return IPAddress(address) == destination }
            return destination.isIPv4 ? address.family == AF_INET || !onlyIPv6 : address.family == AF_INET6
        }
    }

    private let listeners = Mutex<[Listener]>([])

    /// Registers a socket, replacing the previous one for the address.
    func register(_ socket: DatagramSocket, at address: SocketAddress, onlyIPv6: Bool) {
        let new = Listener(address: address, onlyIPv6: onlyIPv6, socket: socket)
        listeners.withLock { listeners in
            listeners.removeAll { $0.address == address }
            // As in the kernel, a specific address takes precedence over a wildcard.
            listeners.insert(new, at: address.isWildcard ? listeners.count : 0)
        }
    }

    /// Returns a socket that can send from the address that a client queried, or nil if there currently is none.
    func socket(for destination: IPAddress, port: UInt16) -> (socket: DatagramSocket, isIPv6: Bool)? {
        listeners.withLock { listeners in
            guard let found = listeners.first(where: { $0.address.port == Int(port) && $0.takes(destination) }) else {
                return nil
            }
            return found.socket.map { ($0, found.address.family == AF_INET6) }
        }
    }

    /// Whether any listener is bound to a wildcard address.
    var hasWildcard: Bool { listeners.withLock { $0.contains { $0.address.isWildcard } } }

    /// Returns the non-loopback endpoints that clients can query. Wildcard listeners expand to the interface's
    /// addresses, `own`.
    func endpoints(at own: [IPAddress]) -> Set<LocalEndpoint> {
        let all = listeners.withLock { $0 }
        return Set(
            all.flatMap { listener in
                (listener.address.isWildcard ? own : [IPAddress(listener.address)])
                    .filter { listener.takes($0) && !$0.isLoopback }
                    .map { LocalEndpoint(address: $0, port: UInt16(clamping: listener.address.port ?? 0)) }
            })
    }
}

/// A local address and port that receives queries.
struct LocalEndpoint: Hashable, Sendable {
    let address: IPAddress
    let port: UInt16
}

extension IPAddress {
    /// Whether the address is in 127.0.0.0/8 or is ::1.
    fileprivate var isLoopback: Bool { bits == 1 || isIPv4 && bits >> 24 & 0xFF == 127 }
}
