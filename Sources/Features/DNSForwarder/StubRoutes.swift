import DNSClient
import DNSServer

/// The routes of the stub zones in use, which remember the health of their servers. Not thread-safe.
///
/// The forwarder is not notified when a stub zone is removed, so an unused route expires.
struct StubRoutes {
    private static let lifetimeMilliseconds: Int64 = 300_000

    private var entries: [StubZone: (route: UpstreamRoute, lastUsed: Int64)] = [:]

    var all: [(zone: StubZone, route: UpstreamRoute)] { entries.map { ($0.key, $0.value.route) } }

    mutating func route(for zone: StubZone, now: Int64) -> UpstreamRoute {
        let route =
            entries[zone]?.route
            ?? UpstreamRoute(
                zone: zone.name, servers: zone.servers.map { UpstreamServer(.plain($0)) }, cacheSource: [], policy: nil)
        entries[zone] = (route, now)
        return route
    }

    mutating func removeExpired(now: Int64) {
        entries = entries.filter { now &- $1.lastUsed < Self.lifetimeMilliseconds || $1.route.share.count > 0 }
    }
}
