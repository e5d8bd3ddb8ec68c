package import DNSWire

/// Where the records of a name come from.
package enum NameRoute: Equatable {
    /// The hosts files.
    case hosts
    /// One of our domains or zones.
    case zone
    /// The servers of a stub zone.
    case stubZone(StubZone)
    /// The servers of the forward zone with this apex.
    case forwardZone([UInt8])
    /// The default upstreams.
    case upstreams
    /// The name is not ours, and there is no server to forward it to.
    case unavailable

    /// Whether another server must be queried.
    package var isExternal: Bool {
        switch self {
        case .stubZone, .forwardZone, .upstreams: true
        case .hosts, .zone, .unavailable: false
        }
    }

    package var stubZone: StubZone? { if case .stubZone(let zone) = self { zone } else { nil } }
}

/// Decides the route of a name, which is the same for a query and for the target of an alias. It is a snapshot of the
/// configuration, except for the stub zones.
///
/// The hot path takes the same decisions from the same tables, without creating a router.
package struct RouteSelector: Sendable {
    package let zones: ZoneTable
    package let table: NameTable
    package let stubs: StubMatcher?
    let rules: ForwardingRules
    /// Whether there are default upstreams.
    let hasUpstreams: Bool

    init(zones: ZoneTable, table: NameTable, stubs: StubMatcher?, configuration: ViewConfiguration) {
        self.zones = zones
        self.table = table
        self.stubs = stubs
        rules = configuration.forwarding
        hasUpstreams = configuration.forwards && !rules.isLimitedToZones
    }

    /// Returns the route of a lowercased name. A delegated name has an external route if there is a server for it.
    ///
    /// - Parameters:
    ///   - usesHosts: False for a client that may not see the name in the hosts files.
    ///   - usesDefaultStubZones: False for a client that may not query the default namespace.
    func route(
        of name: [UInt8], types: Set<RRType>, usesHosts: Bool = true, usesDefaultStubZones: Bool = true
    ) -> NameRoute {
        if usesHosts, zones.hostsAnswer(for: name, types: types, table) != nil { return .hosts }
        if let zone = stubs?.zone(for: name, includingDefault: usesDefaultStubZones) { return .stubZone(zone) }
        // The zone table omits the names that a closer forward zone takes from one of our zones.
        guard let zone = zones.zone(containing: name, table) else {
            return forwardRoute(of: name)
        }
        guard zone.cut(above: name, types: types, table)?.isDelegation == true else { return .zone }
        let route = forwardRoute(of: name)
        return route.isExternal ? route : .zone
    }

    /// Returns the route of a lowercased name for which this server has no records and no stub zone.
    package func forwardRoute(of name: [UInt8]) -> NameRoute {
        if let apex = rules.zone(containing: name) { return .forwardZone(apex) }
        return hasUpstreams ? .upstreams : .unavailable
    }

    /// Whether a lowercased name is blocked if a query for `queryName` leads to it. A list never applies to our own
    /// zones, including their delegations and the targets of their aliases, or to a stub zone.
    package func blocks(_ name: [UInt8], queryName: [UInt8]) -> Bool {
        zones.hosts?.blocks(name, queryName: queryName) == true && zones.number(of: name, table) == nil
            && zones.number(of: queryName, table) == nil && stubs?.zone(for: name, includingDefault: true) == nil
    }

    /// Whether the servers that responded for `name` may not be responsible for one of the CNAME targets in their
    /// response. The rest of the chain must then be resolved again (RFC 1034 section 4.3.2, RFC 2181 section 5.4.1).
    func divertsChain(from name: [UInt8], through targets: [[UInt8]], type: RRType) -> Bool {
        // These queries end at the first CNAME.
        guard type != .cname, type != .any else { return false }
        let origin = route(of: name, types: [type])
        return targets.contains { target in
            // Only the resolver knows whether an address is registered.
            if type == .ptr, ReverseName.address(target) != nil { return true }
            let route = route(of: target, types: [type])
            return route != .unavailable && (route != origin || blocks(target, queryName: name))
        }
    }
}

extension ServedZone {
    /// Returns the delegation or DNAME that covers a lowercased name, if any. DS queries are answered from the parent
    /// side of the cut (RFC 4035 section 3.1.4.1).
    package func cut(above name: [UInt8], types: Set<RRType>, _ table: NameTable) -> ZoneNode? {
        guard let cut = cut(above: name, table) else { return nil }
        return types == [.ds] && cut.node.nameLength == name.count ? nil : cut
    }
}
