import DNSServer
import DNSWire
import NIOCore
import Synchronization

/// The directly connected networks whose clients have been refused recursion.
///
/// On a dual-stack LAN, devices have global IPv6 addresses, which `--allow-recursion` omits by default. Clients from
/// other networks are not reported, because every public server gets such queries.
final class RefusedNeighbors: Sendable {
    /// The limit on the clients between two updates, and on the reported networks. Further ones are ignored.
    static let limit: Int = 64
    /// How long a network is reported after its last refused query.
    static let retention: Duration = .seconds(3_600)

    private struct Refusal {
        let client: IPAddress
        let time: ContinuousClock.Instant
    }

    private let clients: Mutex<Set<IPAddress>> = Mutex([])
    private let refusals: Mutex<[IPNetwork: Refusal]> = Mutex([:])

    /// Called by the DNS threads, so it drops the client instead of waiting for the lock.
    func record(_ client: IPAddress) {
        clients.withLockIfAvailable { if $0.count < Self.limit { $0.insert(client) } }
    }

    /// Assigns the recorded clients to networks, and returns a warning for each network that is new.
    func update(
        allowed: [IPNetwork], now: ContinuousClock.Instant, connected: () -> [IPNetwork] = connectedNetworks
    ) -> [String] {
        let recent: Set<IPAddress> = clients.withLock { exchange(&$0, with: []) }
        let networks: [IPNetwork] = recent.isEmpty ? [] : connected()
        return refusals.withLock { refusals in
            let known = Set(refusals.keys)
            for client in recent {
                guard let network = networks.first(where: { $0.contains(client) }),
                    refusals.count < Self.limit || known.contains(network)
                else { continue }
                refusals[network] = Refusal(client: client, time: now)
            }
            refusals = refusals.filter { _, refusal in
                now - refusal.time < Self.retention && !allowed.contains { $0.contains(refusal.client) }
            }
            return refusals.filter { !known.contains($0.key) }.map { Self.warning($0, client: "\($1.client)") }
        }
    }

    /// Omits the clients' addresses, because every tenant can read the status.
    var warnings: [String] { refusals.withLock { $0.keys.map { Self.warning($0, client: "a client") } }.sorted() }

    private static func warning(_ network: IPNetwork, client: String) -> String {
        "\(client) on the directly connected network \(network) gets REFUSED for external names; to serve "
            + "that network, list it in --allow-recursion together with loopback and your other networks"
    }

    static func connectedNetworks() -> [IPNetwork] {
        // If the interfaces cannot be listed, the next refused query causes another attempt.
        ((try? System.enumerateDevices()) ?? []).compactMap { device -> IPNetwork? in
            guard device.address != nil, device.netmask != nil else { return nil }
            if IPAddress(device.address).bits == 1 { return IPNetwork.parse("::1") }
            // DHCPv6 assigns a /128, although the link's prefix is a /64.
            let mask: [UInt8] = IPAddress(device.netmask).octets.enumerated().map { $0 < 8 ? $1 : 0 }
            return IPNetwork(
                octets: zip(IPAddress(device.address).octets, mask).map { $0 & $1 },
                prefixLength: mask.reduce(0) { $0 + $1.nonzeroBitCount })
        }
    }
}
