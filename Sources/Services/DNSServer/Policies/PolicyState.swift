import Basics
package import RegistryStore

/// What a routing policy does on this node at the moment, and why it would not help in an outage.
package struct PolicyState: Sendable {
    /// The site that the service's name has failed over to.
    package var failoverSite: String?
    /// Each is a clause that follows the name of the service.
    package var warnings: [String] = []

    package init() {}
}

extension ServedNames {
    /// A warning names at most this many zones.
    private static let maxListedZones: Int = 5

    /// O(instances of the service) if the policy has prefer-local.
    package func state(
        of policy: RoutingPolicy, service: String, in namespace: Namespace, _ registry: Registry
    ) -> PolicyState {
        var state = PolicyState()
        state.failoverSite = failoverSite(of: service, in: namespace)
        if !policy.failoverSites.isEmpty, let gap = view.failoverGap(of: service, order: policy.failoverSites) {
            state.warnings.append(gap.description)
        }
        guard policy.prefersLocal, isServed(namespace) else { return state }
        let instances: [Entry] = registry.instances(namespace: namespace, ofServiceInAnyCase: service)
        state.warnings += zoneWarnings(for: instances.compactMap(\.registration).filter { $0.host != .none })
        return state
    }

    private func zoneWarnings(for instances: [Registration]) -> [String] {
        let map: LocalityMap = localities
        let located: [Locality] = instances.compactMap(map.locality).filter { !$0.zone.isEmpty }
        var warnings: [String] = []
        if located.count < instances.count {
            let missing: Int = instances.count - located.count
            let subject: String =
                located.isEmpty
                ? "no instance has a zone"
                : "\(missing) of \(instances.count) instances \(missing == 1 ? "has" : "have") no zone"
            warnings.append(
                "\(subject), and prefer-local needs one; register instances with --locality, or list their "
                    + "networks in --locality-network")
        }
        let zones: Set<Locality> = Set(located)
        let unmatched: [String] = zones.subtracting(map.knownLocalities).map(\.description).sorted()
        // Without networks, the other zones may have nodes that this one does not know.
        guard !unmatched.isEmpty, map.locatesClients || unmatched.count == zones.count else { return warnings }
        let list: String =
            unmatched.prefix(Self.maxListedZones).joined(separator: ", ")
            + (unmatched.count > Self.maxListedZones ? " and others" : "")
        return warnings + [
            "no client is in the \(unmatched.count == 1 ? "zone" : "zones") \(list), because neither a "
                + "--locality-network nor a node's --locality matches; correct the zone, or add its network"
        ]
    }
}
