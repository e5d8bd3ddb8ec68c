import DNSClient
import DNSServer
import DNSWire

/// An immutable table that maps each name to the closest forward zone, or else to the default upstreams.
struct RouteTable: Sendable {
    let upstreams: Upstreams
    /// The servers that cause a forwarding loop.
    let excluded: Set<UpstreamAddress>
    let limits: UpstreamRound.Limits
    private let holdDown: Duration
    /// All configured servers. Routes that list the same address share its health and statistics.
    private let servers: [UpstreamAddress: UpstreamServer]
    private let defaultRoute: UpstreamRoute
    private let zones: [OwnerName: UpstreamRoute]
    /// The distinct label counts of the zones, longest first. A match tries only these.
    private let depths: [Int]

    init(_ upstreams: Upstreams, holdDown: Duration) {
        self.init(upstreams, excluding: [], holdDown: holdDown, previous: nil)
    }

    /// Servers that are also in `previous` retain their health and statistics.
    init(_ upstreams: Upstreams, excluding excluded: Set<UpstreamAddress>, replacing previous: RouteTable) {
        self.init(upstreams, excluding: excluded, holdDown: previous.holdDown, previous: previous)
    }

    private init(
        _ upstreams: Upstreams, excluding excluded: Set<UpstreamAddress>, holdDown: Duration, previous: RouteTable?
    ) {
        var servers: [UpstreamAddress: UpstreamServer] = [:]
        for address in upstreams.servers + upstreams.zones.values.joined() where servers[address] == nil {
            servers[address] = previous?.servers[address] ?? UpstreamServer(address, holdDown: holdDown)
        }
        func makeRoute(_ zone: OwnerName?, _ addresses: [UpstreamAddress], replacing old: UpstreamRoute?)
            -> UpstreamRoute
        {
            // A zone's servers may loop only for the names that they do not know, and nothing else knows the rest.
            let usable = addresses.filter { !excluded.contains($0) }
            // An empty list usually means that the network is down, which is when the cache is most useful.
            return UpstreamRoute(
                zone: zone, servers: (usable.isEmpty && zone != nil ? addresses : usable).compactMap { servers[$0] },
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
        self.holdDown = holdDown
        self.servers = servers
        self.zones = zones
    }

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

    /// Returns the statistics of the default servers, followed by those of each zone's servers.
    func statistics(now: Int64) -> [UpstreamStatistics] {
        var result: [UpstreamStatistics] = []
        var indices: [UpstreamAddress: Int] = [:]
        func index(of address: UpstreamAddress) -> Int {
            if let index = indices[address] { return index }
            var statistics = servers[address]?.statistics(now: now) ?? UpstreamStatistics(address: address)
            if excluded.contains(address) { statistics.health = .looping }
            indices[address] = result.count
            result.append(statistics)
            return result.count - 1
        }
        for index in upstreams.servers.map(index) { result[index].isDefault = true }
        for (apex, addresses) in upstreams.zones.sorted(by: { $0.key < $1.key }) {
            for index in Set(addresses.map(index)) { result[index].zones.append(apex) }
        }
        return result
    }
}
