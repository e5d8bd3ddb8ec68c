import DNSClient
import DNSServer
import DNSWire

/// An immutable table that maps each name to the closest forward zone, or else to the default upstreams.
struct RouteTable: Sendable {
    /// Clients create stub zones, and each server has its own metrics.
    static let maxReportedStubZones: Int = 100

    let upstreams: Upstreams
    /// The servers that cause a forwarding loop.
    let excluded: Set<UpstreamAddress>
    let limits: UpstreamRound.Limits
    /// The configured servers of each zone, and under nil the default ones. Routes do not share a server's health,
    /// because it may be down for only one zone.
    private let servers: [OwnerName?: [UpstreamAddress: UpstreamServer]]
    private let defaultRoute: UpstreamRoute
    private let zones: [OwnerName: UpstreamRoute]
    /// The distinct label counts of the zones, longest first. A match tries only these.
    private let depths: [Int]

    /// Servers that are also in `previous` retain their health and statistics.
    init(_ upstreams: Upstreams, excluding excluded: Set<UpstreamAddress> = [], replacing previous: RouteTable? = nil) {
        var servers: [OwnerName?: [UpstreamAddress: UpstreamServer]] = [:]
        func makeRoute(_ zone: OwnerName?, _ addresses: [UpstreamAddress], replacing old: UpstreamRoute?)
            -> UpstreamRoute
        {
            var own: [UpstreamAddress: UpstreamServer] = [:]
            for address in addresses { own[address] = previous?.servers[zone]?[address] ?? UpstreamServer(address) }
            servers[zone] = own
            // A zone's servers may loop only for the names that they do not know, and nothing else knows the rest.
            let usable = addresses.filter { !excluded.contains($0) }
            // An empty list usually means that the network is down, which is when the cache is most useful.
            return UpstreamRoute(
                zone: zone, servers: (usable.isEmpty && zone != nil ? addresses : usable).compactMap { own[$0] },
                cacheSource: addresses.isEmpty ? old?.cacheSource ?? [] : addresses, policy: upstreams.policy)
        }
        var zones: [OwnerName: UpstreamRoute] = [:]
        for (apex, addresses) in upstreams.zones {
            zones[apex] = makeRoute(apex, addresses, replacing: previous?.zones[apex])
        }
        defaultRoute = makeRoute(nil, upstreams.servers, replacing: previous?.defaultRoute)
        depths = Set(zones.keys.map(\.labelCount)).sorted(by: >)
        limits = UpstreamRound.Limits(upstreams)
        self.upstreams = upstreams
        self.excluded = excluded
        self.servers = servers
        self.zones = zones
    }

    var all: [UpstreamRoute] { [defaultRoute] + zones.values }

    /// Returns the route for a query. Does not allocate if there are no forward zones.
    func route(for key: QuestionKey) -> UpstreamRoute {
        guard !zones.isEmpty else { return defaultRoute }
        let name = key.ownerName
        // A validator needs the DS records or their denial from the parent zone (RFC 4035 §3.1.4.1), and the servers of
        // a forward zone may know only the child.
        if key.type == .ds, key.dnssecOK, !name.isRoot {
            let parent = route(for: name.droppingFirst(1))
            if !parent.cacheSource.isEmpty { return parent }
        }
        return route(for: name)
    }

    /// Returns the route for a name. O(distinct label counts).
    func route(for name: OwnerName) -> UpstreamRoute {
        let labels = name.labelCount
        for depth in depths where depth <= labels {
            if let route = zones[depth == labels ? name : name.droppingFirst(labels - depth)] { return route }
        }
        return defaultRoute
    }

    /// Returns the statistics of the default servers, followed by those of each forward zone's and stub zone's servers.
    func statistics(stubs: [UpstreamRoute] = []) -> [UpstreamStatistics] {
        var result: [UpstreamStatistics] = []
        var indices: [UpstreamAddress: Int] = [:]
        func add(_ server: UpstreamServer, of zone: OwnerName?) {
            let index: Int = indices[server.address] ?? result.count
            indices[server.address] = index
            if index == result.count { result.append(UpstreamStatistics(address: server.address)) }
            result[index].add(server.statistics, of: zone)
            if excluded.contains(server.address) { result[index].health = .looping }
        }
        func add(_ addresses: [UpstreamAddress], of zone: OwnerName?) {
            var remaining = servers[zone] ?? [:]
            for address in addresses {
                if let server = remaining.removeValue(forKey: address) { add(server, of: zone) }
            }
        }
        add(upstreams.servers, of: nil)
        for (apex, addresses) in upstreams.zones.sorted(by: { $0.key < $1.key }) { add(addresses, of: apex) }
        let sorted: [UpstreamRoute] = stubs.sorted { $0.zone ?? .root < $1.zone ?? .root }
        for route in sorted.prefix(Self.maxReportedStubZones) {
            for server in route.servers { add(server, of: route.zone) }
        }
        return result
    }
}
