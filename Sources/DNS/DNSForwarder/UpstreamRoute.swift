import DNSClient
import DNSServer
import DNSWire
import Synchronization

/// The servers of one forward zone, or the default upstreams.
final class UpstreamRoute: Sendable {
    /// The apex of the forward zone, or nil for the default route.
    let zone: OwnerName?
    /// The usable servers in configuration order.
    let servers: [UpstreamServer]
    /// The configured servers that the cached responses came from.
    let cacheSource: [UpstreamAddress]
    private let policy: ForwardPolicy
    private let rotation = Atomic<UInt>(0)

    init(zone: OwnerName?, servers: [UpstreamServer], cacheSource: [UpstreamAddress], policy: ForwardPolicy) {
        self.zone = zone
        self.servers = servers
        self.cacheSource = cacheSource
        self.policy = policy
    }

    var summary: ForwardRoute { ForwardRoute(zone: zone, servers: servers.map(\.address)) }

    /// Whether short and special-use names are forwarded too. A zone for the root does not single out any name.
    var overridesNameRules: Bool { zone?.isRoot == false }

    /// Whether the responses that were cached for `other` are valid for this route.
    func sharesCache(with other: UpstreamRoute) -> Bool { zone == other.zone && cacheSource == other.cacheSource }

    /// Returns the servers in the order to try them for the next query: by policy, with the unhealthy ones last.
    func nextOrder(now: Int64, random: ForwarderRandom) -> [UpstreamServer] {
        guard servers.count > 1 else { return servers }
        var order = servers
        switch policy {
        case .sequential: break
        case .random:
            var generator = random
            order.shuffle(using: &generator)
        case .rotate:
            let cursor = rotation.wrappingAdd(1, ordering: .relaxed).oldValue
            order = Self.rotated(order, start: Int(cursor % UInt(order.count)))
        }
        guard order.contains(where: { $0.isHeldDown(now: now) }) else { return order }
        var healthy: [UpstreamServer] = []
        var heldDown: [UpstreamServer] = []
        for server in order {
            if server.isHeldDown(now: now) { heldDown.append(server) } else { healthy.append(server) }
        }
        return healthy + heldDown
    }

    /// Returns all servers, beginning at `start` and wrapping around.
    static func rotated(_ servers: [UpstreamServer], start: Int) -> [UpstreamServer] {
        Array(servers[start...]) + servers[..<start]
    }
}
