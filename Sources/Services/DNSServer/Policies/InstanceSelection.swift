package import RegistryStore

/// Ranks the instances of one name by a routing policy and the client's locality. It is pure, and everything that
/// serves or shows the result uses it. Fail-open has already decided which instances count as healthy, and weights and
/// max-answers apply to the best tier.
package struct InstanceSelection: Sendable {
    /// What the selection needs to know about an instance.
    package struct Candidate: Sendable {
        /// Nil for a registration without a host, which does not compete with the others.
        let priority: Int?
        package var locality: Locality?
        /// Nil for a host name, which counts for both families.
        var family: Family?
        var isHealthy: Bool = true
        /// False if it has no record of the queried type, such as a host name that does not resolve.
        var hasRecords: Bool = true
    }

    package enum Family: String, CaseIterable, Sendable {
        case ipv4 = "IPv4"
        case ipv6 = "IPv6"
    }

    private struct Group: Hashable {
        /// Nil without failover.
        let priority: Int?
        let family: Family?
    }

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

    /// The instances of an area.
    package struct Census: Sendable {
        package fileprivate(set) var healthy: Int = 0
        package fileprivate(set) var total: Int = 0
        /// Whether a healthy one has records.
        package fileprivate(set) var hasRecords: Bool = false
    }

    package let policy: RoutingPolicy
    /// The priority that failover has selected. Nil without failover or healthy instances.
    package private(set) var activePriority: Int?
    /// The families that have instances. Empty without prefer-local.
    package private(set) var families: Set<Family> = []
    /// The family that the client asks for. Nil for both.
    package private(set) var family: Family?
    private var censuses: [Area: [Group: Census]] = [:]

    package init(_ candidates: some Sequence<Candidate>, policy: RoutingPolicy) {
        self.policy = policy
        for candidate in candidates { add(candidate) }
    }

    /// Adds an instance of a set that is read in parts. The order does not affect the result.
    mutating func add(_ candidate: Candidate) {
        guard let priority = candidate.priority else { return }
        if policy.failover, candidate.isHealthy { activePriority = min(activePriority ?? priority, priority) }
        let group = Group(priority: policy.failover ? priority : nil, family: candidate.family)
        for area in Area.around(candidate.locality) {
            censuses[area, default: [:]][group, default: Census()].add(candidate)
        }
        if policy.prefersLocal, let family = candidate.family { families.insert(family) }
    }

    /// Returns the selection for clients of one family, whose load the instances of the other cannot take. Failover
    /// still selects one priority for both.
    package func limited(to family: Family?) -> InstanceSelection {
        var selection: InstanceSelection = self
        selection.family = family
        return selection
    }

    /// Returns the smallest area around a client that has enough healthy instances.
    package func area(for client: Locality?) -> Area {
        guard policy.prefersLocal else { return .everywhere }
        return Area.around(client).first { area in
            let census: Census = census(of: area)
            return census.hasRecords && census.healthy * 100 >= census.total * (policy.minLocalPercent ?? 0)
        } ?? .everywhere
    }

    /// Returns the tier of a healthy instance for the clients that get an area.
    package func tier(of candidate: Candidate, in area: Area = .everywhere) -> Tier {
        guard let priority = candidate.priority else { return .selected }
        if let activePriority, activePriority < priority { return .standby(priority: priority, active: activePriority) }
        switch area {
        case .zone(let zone) where candidate.locality != zone:
            return candidate.locality?.region == zone.region ? .otherZone : .otherRegion
        case .region(let region) where candidate.locality?.region != region: return .otherRegion
        case .zone, .region, .everywhere: return .selected
        }
    }

    /// Counts the instances of a zone or region that remain after failover.
    package func census(of area: Area) -> Census {
        var sum = Census()
        guard let groups = censuses[area] else { return sum }
        for other: Family? in [nil, .ipv4, .ipv6] where family == nil || other == nil || other == family {
            guard let part = groups[Group(priority: activePriority, family: other)] else { continue }
            sum.healthy += part.healthy
            sum.total += part.total
            if part.hasRecords { sum.hasRecords = true }
        }
        return sum
    }

    /// The zones that have instances, whether or not those are healthy.
    var zones: [Locality] { censuses.keys.compactMap { if case .zone(let locality) = $0 { locality } else { nil } } }
}

extension InstanceSelection.Candidate {
    /// - Parameter localities: Nil leaves the locality out, which is cheaper.
    package init(_ registration: Registration, _ defaults: RecordDefaults, in localities: LocalityMap? = nil) {
        self.init(
            priority: registration.host == .none ? nil : defaults.priority(of: registration),
            locality: localities?.locality(of: registration), family: registration.family)
    }
}

extension Registration {
    var family: InstanceSelection.Family? {
        switch host {
        case .ipv4: .ipv4
        case .ipv6: .ipv6
        case .name, .none: nil
        }
    }
}

extension InstanceSelection.Census {
    fileprivate mutating func add(_ candidate: InstanceSelection.Candidate) {
        total += 1
        guard candidate.isHealthy else { return }
        healthy += 1
        if candidate.hasRecords { hasRecords = true }
    }
}
