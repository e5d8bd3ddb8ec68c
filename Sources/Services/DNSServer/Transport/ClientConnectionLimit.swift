package import DNSWire
package import NIOCore
import Synchronization

/// Limits the connections that one client has open, so that it cannot use up those of a listener (RFC 7766 §6.2.2).
///
/// A client is an IPv4 address or an IPv6 /64 network, because an IPv6 host can choose any address in its network. The
/// table has an entry only for a client with an open connection, so the listeners' own limits also limit its size.
package final class ClientConnectionLimit: Sendable {
    private struct State {
        var limit = 0
        var exempt: [IPNetwork] = []
        var connections: [UInt128: Int] = [:]
        var refused = 0
    }

    private let state = Mutex(State())

    /// Changes the limit for new connections. Initially there is none.
    ///
    /// - Parameters:
    ///   - limit: The maximum number of connections for each client, or 0 for no limit.
    ///   - exempt: The networks whose clients have no limit.
    package func use(limit: Int, exempt: [IPNetwork]) {
        state.withLock { ($0.limit, $0.exempt) = (limit, exempt) }
    }

    /// The number of clients that have a connection open, and the total of connections refused.
    package var counts: (clients: Int, refused: Int) { state.withLock { ($0.connections.count, $0.refused) } }

    /// Counts a new connection until it closes. Returns false if the client is at its limit.
    package func admit(_ channel: any Channel) -> Bool {
        let client = IPAddress(channel.remoteAddress)
        guard open(client) else { return false }
        channel.closeFuture.whenComplete { _ in self.close(client) }
        return true
    }

    func open(_ client: IPAddress) -> Bool {
        state.withLock { state in
            let count = state.connections[Self.key(client), default: 0]
            guard state.limit == 0 || count < state.limit || state.exempt.contains(where: { $0.contains(client) })
            else {
                state.refused &+= 1
                return false
            }
            state.connections[Self.key(client)] = count + 1
            return true
        }
    }

    func close(_ client: IPAddress) {
        state.withLock { state in
            let count = state.connections[Self.key(client), default: 0]
            state.connections[Self.key(client)] = count > 1 ? count - 1 : nil
        }
    }

    private static func key(_ client: IPAddress) -> UInt128 {
        client.isIPv4 ? client.bits : (client.bits >> 64) << 64
    }
}
