import DNSWire
import RegistryStore

/// The part of a `Lookup` that prefer-local uses.
struct LocalityContext {
    enum Origin {
        case address(IPAddress)
        /// The bare zone of a `ZoneName`.
        case named(Locality)
    }

    /// Nil if the lookup is for no client, as in a zone transfer, and so gets the instances of all zones.
    var origin: Origin?
    /// The service of a `ZoneName`, which prefers local instances with or without a policy.
    var namedService: ServiceKey?
    /// The absent instances of the names that were read since a policy was last applied.
    var absent: [NameMember] = []
    /// Whether a scan has already limited those names to an area.
    var isDecided: Bool = false
    /// Whether the last selection passed over instances because of their locality. A single host name then does not
    /// become a CNAME, which a cache would apply to all record types, and with a negative result to all clients.
    var isNarrowed: Bool = false
    /// The hosts that have turned out to have no address of the queried type.
    var unresolvedHosts: Set<ServiceHost> = []
    /// The clients that would get the same response so far. Nil for all.
    var audience: Audience?
}

/// Gives `InstanceSelection` the client's locality and the absent instances, and records who shares the result.
extension Resolver {
    /// Each zone has its own response, so samples are cached for longer.
    private static let localSampleMilliseconds: Int64 = 1_000

    /// Adds the instances that a service's name would return if they were healthy to `lookup.locality.absent`.
    func readAbsentMembers(
        of named: NamedService, _ lookup: inout Lookup, choosing choose: (NameMember) -> NameMember?
    ) {
        lookup.sampleMilliseconds = Self.localSampleMilliseconds
        guard named.policy.minLocalPercent != nil || lookup.locality.namedService != nil || lookup.notes != nil,
            lookup.canAfford(steps: view.read { $0.absent.count(of: named.service) }, of: ChangeScope(name: named.name))
        else { return }
        for entry in view.read({ $0.absent.entries(of: named.service) }) {
            guard let registration = entry.registration,
                let name = view.entryNames.possibleNames(of: entry).first(where: {
                    TreeName.parent(of: $0) == named.name
                }),
                let member = choose(NameMember(entry: entry, registration: registration, name: name))
            else { continue }
            lookup.locality.absent.append(member)
        }
    }

    /// Returns the members in the best tier for the client.
    func bestTier(
        of members: [NameMember], absent: [NameMember], policy: RoutingPolicy, _ lookup: inout Lookup
    ) -> [NameMember] {
        let localities: LocalityMap? =
            policy.prefersLocal && lookup.locality.origin != nil ? configuration.localities : nil
        guard policy.failover || localities != nil else { return members }
        let candidates: [InstanceSelection.Candidate] = members.map { member in
            var candidate = InstanceSelection.Candidate(
                member.registration, member.entry.condition, configuration.defaults, in: localities)
            candidate.hasRecords =
                (lookup.type != .srv || !member.registration.isPortlessPod)
                && !lookup.locality.unresolvedHosts.contains(member.registration.host)
            return candidate
        }
        let missing: [InstanceSelection.Candidate] = InstanceSelection.Candidate.absent(
            absent.map(\.registration), beside: members.lazy.map(\.registration), configuration)
        let (selection, area, tiers) = select(candidates, missing: missing, policy: policy, &lookup)
        lookup.notes?.rank(members, candidates, by: selection, in: area)
        return zip(members, tiers).compactMap { $1 == .selected ? $0 : nil }
    }

    /// Returns the tier of each candidate for the client, and the reasons.
    ///
    /// - Parameter missing: The instances that do not resolve.
    func select(
        _ candidates: [InstanceSelection.Candidate], missing: [InstanceSelection.Candidate], policy: RoutingPolicy,
        _ lookup: inout Lookup
    ) -> (selection: InstanceSelection, area: InstanceSelection.Area, tiers: [InstanceSelection.Tier]) {
        let selection = InstanceSelection(candidates + missing, policy: policy)
            .limited(to: lookup.type == .a ? .ipv4 : lookup.type == .aaaa ? .ipv6 : nil)
        let area: InstanceSelection.Area = area(of: selection, &lookup)
        let tiers: [InstanceSelection.Tier] = candidates.map { selection.tier(of: $0, in: area) }
        if tiers.contains(.otherZone) || tiers.contains(.otherRegion) { lookup.locality.isNarrowed = true }
        return (selection, area, tiers)
    }

    /// Returns the client's area, and limits the response's audience to the clients that get the same one.
    private func area(of selection: InstanceSelection, _ lookup: inout Lookup) -> InstanceSelection.Area {
        guard selection.policy.prefersLocal, let origin = lookup.locality.origin else { return .everywhere }
        let localities: LocalityMap = configuration.localities
        switch origin {
        case .named(let zone):
            let client: Locality = localities.completing(zone, for: selection)
            lookup.notes?.note(selection, for: client, isNamed: true)
            return selection.area(for: client)
        case .address(let address):
            let client: Locality? = localities.locality(ofClient: address)
            lookup.notes?.note(selection, for: client, isNamed: false)
            let area: InstanceSelection.Area = selection.area(for: client)
            let all: [Locality?] = localities.clientLocalities
            let others: [Int] = all.indices.filter { selection.area(for: all[$0]) != area }
            guard !others.isEmpty else { return area }
            var bits: [UInt8] = Array(repeating: 0, count: (all.count + 7) / 8)
            for number in all.indices { bits[number / 8] |= 1 << (number % 8) }
            if case .clients(let earlier, _) = lookup.locality.audience { bits = earlier }
            for number in others { bits[number / 8] &= ~(1 << (number % 8)) }
            lookup.locality.audience = .clients(bits: bits, numbering: localities.numbering)
            return area
        }
    }
}
