package import RegistryStore

/// Ranks the instances of one name by a routing policy and the client's locality. It is pure, and everything that
/// serves or shows the result uses it.
///
/// The site, the priority and the area are chosen in that order, and only among the instances in the best
/// `InstanceCondition`. The others never affect a choice, but stay in one that contains them. Weights and max-answers
/// apply to the result.
package struct InstanceSelection: Sendable {
    /// An instance's rank and the reason for it. Lower tiers are better, and responses have only the first.
    package enum Tier: Hashable, Comparable, Sendable {
        case selected
        /// It is in the client's region, but the client's zone has enough instances.
        case otherZone
        /// It is in another region or has no locality, and nearer instances suffice.
        case otherRegion
        /// Failover prefers the instances with the `active` priority.
        case standby(priority: Int, active: Int)
    }

    /// Where the selected instances are.
    package enum Area: Hashable, Sendable, CustomStringConvertible {
        case zone(Locality)
        case region(String)
        case everywhere

        package var description: String {
            switch self {
            case .zone(let locality): "the zone \(locality)"
            case .region(let region): "the region \(region)"
            case .everywhere: "all localities"
            }
        }

        /// Returns the zone and the region of a locality, as far as they are known.
        package static func around(_ locality: Locality?) -> [Area] {
            guard let locality else { return [] }
            return (locality.zone.isEmpty ? [] : [.zone(locality)])
                + (locality.region.isEmpty ? [] : [.region(locality.region)])
        }
    }

    package let policy: RoutingPolicy
    /// The condition of the instances that decide. It is `absent` if none resolves.
    package let condition: InstanceCondition
    /// The priority that failover has selected. Nil without failover, or if no instance resolves.
    package let activePriority: Int?
    /// The family that the client asks for. Nil for both.
    package private(set) var family: Family?
    /// Empty without prefer-local.
    private let counts: AreaCounts

    package init(_ candidates: [Candidate], policy: RoutingPolicy) {
        let best: Rank? = candidates.lazy.compactMap(\.rank).min()
        self.policy = policy
        condition = best?.condition ?? .absent
        activePriority = policy.failover ? best?.priority : nil
        counts = AreaCounts(policy.prefersLocal ? candidates : [], condition: condition, priority: activePriority)
    }

    /// Returns the index of the peer site that a name fails over to, or nil if it returns its local instances.
    ///
    /// - Parameters:
    ///   - local: The conditions of the local instances that the name returns otherwise.
    ///   - peers: The best condition in each site of the policy.
    static func site(local: Set<InstanceCondition>, peers: [InstanceCondition]) -> Int? {
        guard mayFailOver(local: local), let best = peers.min(),
            best == .healthy || best < local.min() ?? InstanceCondition.absent
        else { return nil }
        return peers.firstIndex(of: best)
    }

    /// Whether a name prefers a healthy peer site: it has no healthy instance, or fail-open would add failing ones.
    static func mayFailOver(local: Set<InstanceCondition>) -> Bool {
        !local.contains(.healthy) || local.contains(.failing)
    }

    /// Returns the selection for clients of one family, whose load the instances of the other cannot take. Failover
    /// still selects one priority for both.
    package func limited(to family: Family?) -> InstanceSelection {
        var selection: InstanceSelection = self
        selection.family = family
        return selection
    }

    /// Returns the smallest area around a client that has enough instances.
    package func area(for client: Locality?) -> Area {
        guard policy.prefersLocal else { return .everywhere }
        return Area.around(client).first { area in
            let census: Census = census(of: area)
            let required: Int = (census.total + census.unlocated) * (policy.minLocalPercent ?? 0)
            return census.hasRecords && census.eligible * 100 >= required
        } ?? .everywhere
    }

    /// Returns the tier of an instance that resolves, for the clients that get an area.
    package func tier(of candidate: Candidate, in area: Area = .everywhere) -> Tier {
        guard let priority = candidate.priority else { return .selected }
        if let activePriority, activePriority != priority {
            return .standby(priority: priority, active: activePriority)
        }
        switch area {
        case .zone(let zone) where candidate.locality != zone:
            return candidate.locality?.region == zone.region ? .otherZone : .otherRegion
        case .region(let region) where candidate.locality?.region != region: return .otherRegion
        case .zone, .region, .everywhere: return .selected
        }
    }

    /// Counts the instances of a zone or region that remain after failover.
    package func census(of area: Area) -> Census { counts.census(of: area, family: family) }

    /// The families that have instances. Empty without prefer-local.
    package var families: Set<Family> { counts.families }

    /// The zones that have instances, whether or not those are healthy. Empty without prefer-local.
    var zones: [Locality] { counts.zones }
}
