package import RegistryStore

/// Applies prefer-local to lists of entries, for the HTTP API and the dashboard.
extension ServedNames {
    package var localities: LocalityMap { view.configuration.localities }

    /// Returns the instances that a client in a locality gets, whether or not the policy has prefer-local.
    ///
    /// - Parameters:
    ///   - instances: All instances of one service.
    ///   - isWanted: Limits the selection to some of them, as a tag does in a DNS name.
    package func nearest(
        to client: Locality, among instances: [Entry], policy: RoutingPolicy?, where isWanted: (Entry) -> Bool
    ) -> [Entry] {
        var policy: RoutingPolicy = policy ?? RoutingPolicy()
        policy.prefersLocal = true
        let (selection, served) = selection(among: instances, policy: policy, where: isWanted)
        let area: InstanceSelection.Area = selection.area(for: localities.completing(client, for: selection))
        return served.filter { selection.tier(of: $0.candidate, in: area) == .selected }.map(\.entry)
    }

    /// Ranks the instances of one service. Unlike in DNS, those without a host compete too.
    package func selection(
        among instances: [Entry], policy: RoutingPolicy, where isWanted: (Entry) -> Bool = { _ in true }
    ) -> (selection: InstanceSelection, served: [(entry: Entry, candidate: InstanceSelection.Candidate)]) {
        let configuration: ViewConfiguration = view.configuration
        let withheld: WithheldInstances = withheld
        var served: [(entry: Entry, candidate: InstanceSelection.Candidate)] = []
        var absent: [Registration] = []
        for stored in instances where isWanted(stored) {
            let entry: Entry = withheld.viewed(stored)
            guard let registration = entry.registration else { continue }
            guard entry.isHealthy || policy.failOpenPercent != nil && view.read({ $0.serves(entry) }) else {
                absent.append(registration)
                continue
            }
            var candidate = InstanceSelection.Candidate(
                registration, entry.condition, configuration.defaults, in: configuration.localities)
            candidate.priority = configuration.defaults.priority(of: registration)
            served.append((stored, candidate))
        }
        if let first = instances.first, let service = view.entryNames.ownService(of: first) {
            let expired: [Entry] = view.read { $0.absent.expired(of: service) }
            absent += expired.filter { $0.indexedService == first.indexedService && isWanted($0) }.compactMap(
                \.registration)
        }
        let missing: [InstanceSelection.Candidate] = InstanceSelection.Candidate.absent(
            absent, beside: served.lazy.compactMap(\.entry.registration), configuration)
        return (InstanceSelection(served.map(\.candidate) + missing, policy: policy), served)
    }
}
