package import RegistryStore

/// Whether this node's responses for a service's name include an instance. Max-answers is not taken into account,
/// because it selects other instances for each response.
package enum InstanceRouting: Hashable, Sendable {
    case returned
    /// A check has failed, but the instance is returned because its service is failing open.
    case failingOpen
    /// The instance resolves under its own name, but failover prefers the instances with the `active` priority.
    case standby(priority: Int, active: Int)
    /// The instance resolves under its own name, but the service's name has failed over to another site.
    case failedOver(site: String)
    /// The instance does not resolve.
    case omitted

    package var isReturned: Bool { self == .returned || self == .failingOpen }
    var isStandby: Bool { !isReturned && self != .omitted }
}

/// What a routing policy does to the instances of a service, by their keys. Empty without a policy.
package struct PolicyEffects: Sendable {
    package var standbys: Set<[UInt8]> = []
    /// The fraction of the responses for the service's name, of the instance's address family, that have it first.
    /// Under prefer-local, these are the responses to clients in its own locality.
    package var shares: [[UInt8]: Double] = [:]

    package init() {}
}

/// The instances that compete for the first place in a response.
private struct AddressSet: Hashable {
    let name: [UInt8]
    let isIPv6: Bool
    let area: InstanceSelection.Area
}

extension ServedNames {
    /// Returns the routing of each instance, or nil if their namespace has no domain. O(instances), and the view's lock
    /// is held only briefly.
    ///
    /// - Parameter instances: All instances of one service.
    package func routing(of instances: [Entry]) -> [InstanceRouting]? {
        guard let first = instances.first, isServed(first.namespace) else { return nil }
        let names: EntryNames = view.entryNames
        let viewed: [Entry] = withheld.viewed(instances)
        let service: ServiceKey? = names.ownService(of: first)
        let isOpen: Bool = view.read { state in service.map(state.failing.isOpen) ?? false }
        let mayFailOpen: Bool = view.read { $0.failing.openCount > 0 }
        let site: String? = failoverSite(of: first.indexedService ?? "", in: first.namespace)
        var routing: [InstanceRouting] = viewed.map { entry in
            // A key can be outside the served domains.
            if entry.instance == nil, names.possibleNames(of: entry).isEmpty { return .omitted }
            guard entry.isAnswered || mayFailOpen && view.read({ $0.serves(entry) }) else { return .omitted }
            // Another spelling of the service, or a key below another name, has a name of its own.
            if let site, isOpen || entry.isPreserved, names.service(of: entry) == service {
                return .failedOver(site: site)
            }
            return entry.isAnswered ? .returned : .failingOpen
        }
        guard let policy = policy(of: first), policy.failover else { return routing }
        // The keys that etcd clients write can put the instances of one service below several names.
        var sets: [[UInt8]: [(index: Int, candidate: InstanceSelection.Candidate)]] = [:]
        let defaults: RecordDefaults = view.configuration.defaults
        for (index, entry) in viewed.enumerated() where routing[index].isReturned {
            guard let registration = entry.registration, registration.host != .none,
                let name = names.possibleNames(of: entry).first.flatMap(TreeName.parent(of:))
            else { continue }
            sets[name, default: []].append(
                (index, InstanceSelection.Candidate(registration, entry.condition, defaults)))
        }
        for members in sets.values {
            let selection = InstanceSelection(members.map(\.candidate), policy: policy)
            for (index, candidate) in members {
                guard case .standby(let priority, let active) = selection.tier(of: candidate) else { continue }
                routing[index] = .standby(priority: priority, active: active)
            }
        }
        return routing
    }

    /// Returns the effects on the service of an entry. O(instances of the service) if that has a policy.
    package func policyEffects(inServiceOf entry: Entry, _ registry: Registry) -> PolicyEffects {
        var effects = PolicyEffects()
        guard let policy = policy(of: entry), let service = entry.indexedService,
            policy.selection != nil || failoverSite(of: service, in: entry.namespace) != nil
        else { return effects }
        let instances: [Entry] = registry.instances(namespace: entry.namespace, service: service)
        let names: EntryNames = view.entryNames
        let localities: LocalityMap? = policy.prefersLocal ? self.localities : nil
        let selection: InstanceSelection = selection(among: policy.prefersLocal ? instances : [], policy: policy)
            .selection
        var sets: [AddressSet: [(key: [UInt8], weight: Int)]] = [:]
        var ownAreas: [[UInt8]: InstanceSelection.Area] = [:]
        for (instance, routing) in zip(instances, routing(of: instances) ?? []) {
            effects.shares[instance.key] = 0
            if routing.isStandby { effects.standbys.insert(instance.key) }
            guard routing.isReturned, let registration = instance.registration, registration.host != .none,
                let name = names.possibleNames(of: instance).first.flatMap(TreeName.parent(of:))
            else { continue }
            let isIPv6: Bool = if case .ipv6 = registration.host { true } else { false }
            let locality: Locality? = localities?.locality(of: registration)
            if locality != nil {
                ownAreas[instance.key] = selection.limited(to: registration.family).area(for: locality)
            }
            for area in InstanceSelection.Area.around(locality) + [.everywhere] {
                sets[AddressSet(name: name, isIPv6: isIPv6, area: area), default: []]
                    .append((instance.key, policy.weighted ? registration.unscaledWeight : 1))
            }
        }
        for (set, members) in sets {
            let sum: Int = members.reduce(0) { $0 + $1.weight }
            for (key, weight) in members where ownAreas[key] ?? .everywhere == set.area {
                effects.shares[key] = sum == 0 ? 1 / Double(members.count) : Double(weight) / Double(sum)
            }
        }
        return effects
    }

    private func policy(of entry: Entry) -> RoutingPolicy? {
        view.read { state in
            guard !state.tree.policies.isEmpty, let tenant = state.names.domains.number(of: entry.namespace),
                let service = entry.indexedService
            else { return nil }
            return state.tree.policies[ServiceKey(tenant: tenant, name: service)]
        }
    }
}
