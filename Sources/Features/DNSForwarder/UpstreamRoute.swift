import DNSClient
import DNSServer
import DNSWire
import Synchronization

/// The servers of one forward zone or stub zone, or the default upstreams.
final class UpstreamRoute: Sendable {
    /// The apex of the zone, or nil for the default route.
    let zone: OwnerName?
    /// The usable servers in configuration order.
    let servers: [UpstreamServer]
    /// The configured servers that the cached responses came from.
    let cacheSource: [UpstreamAddress]
    let share = UpstreamSlots.Share()
    /// Nil for a stub zone, whose queries start at a random server as in SkyDNS.
    private let policy: ForwardPolicy?
    private let rotation = Atomic<UInt>(0)

    init(zone: OwnerName?, servers: [UpstreamServer], cacheSource: [UpstreamAddress], policy: ForwardPolicy?) {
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

    /// Whether no server is healthy.
    var isDown: Bool { !servers.contains { $0.standing.health == .healthy } }

    /// Returns the servers in the order to try them for the next query: by policy, with the unhealthy ones last.
    ///
    /// - Parameter isPrivate: Whether to omit the servers with public addresses.
    func nextOrder(isPrivate: Bool = false, now: Int64, random: ForwarderRandom) -> UpstreamOrder {
        var order = isPrivate ? servers.filter(\.isPrivateUse) : servers
        guard order.count > 1 else { return UpstreamOrder(order) }
        switch policy {
        case .sequential: break
        case .random, .fastest:
            var generator = random
            order.shuffle(using: &generator)
        case .rotate:
            let cursor = rotation.wrappingAdd(1, ordering: .relaxed).oldValue
            order = Self.rotated(order, start: Int(cursor % UInt(order.count)))
        case nil: order = Self.rotated(order, start: Int(random.next() % UInt64(order.count)))
        }
        var ranked = order.map { (server: $0, rank: rank($0.standing)) }
        // Servers that are about as fast as the fastest share the load.
        let fastest = ranked.reduce(Rank.suspect) { min($0, $1.rank) }
        let fastEnough = min(fastest + fastest / 2 + Self.latencyToleranceMicroseconds, Rank.suspect - 1)
        let healthyCount = ranked.count { $0.rank <= Rank.suspect }
        var result = UpstreamOrder(order)
        if ranked.contains(where: { $0.rank > fastEnough }) {
            ranked.sort { max($0.rank, fastEnough) < max($1.rank, fastEnough) }
            // A refusal costs no time, and the server may still know some names.
            let awaitedCount = healthyCount > 0 ? ranked.count { $0.rank <= Rank.refusing } : nil
            result = UpstreamOrder(ranked.map(\.server), awaitedCount: awaitedCount)
            if healthyCount > 0 {
                let others = ranked.dropFirst()
                result.probed = others.first { $0.rank > fastEnough && $0.server.claim(.copy, now: now) }?.server
            }
        }
        if policy == .fastest { result.hedgedCount = max(0, healthyCount - 1) }
        return result
    }

    /// The ranks of the servers that are not ordered by their latency in microseconds. Lower is better.
    private enum Rank {
        static let suspect: Int64 = 1 << 40
        static let refusing = suspect + 1
        static let failing = suspect + 2
        static let unresponsive = suspect + 3
    }

    private static let latencyToleranceMicroseconds: Int64 = 5_000

    private func rank(_ standing: UpstreamServer.Standing) -> Int64 {
        switch standing.health {
        case .healthy: policy != .fastest ? 0 : standing.isSuspect ? Rank.suspect : standing.latency
        case .refusing: Rank.refusing
        case .failing: Rank.failing
        case .unresponsive, .looping: Rank.unresponsive
        }
    }

    /// Returns all servers, beginning at `start` and wrapping around.
    private static func rotated(_ servers: [UpstreamServer], start: Int) -> [UpstreamServer] {
        Array(servers[start...]) + servers[..<start]
    }
}
