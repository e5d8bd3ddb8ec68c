package import RegistryStore

/// Whether this node's responses for a service's name include an instance. Max-answers is not taken into account,
/// because it selects other instances for each response.
package enum InstanceRouting: Hashable, Sendable {
    case returned
    /// A check has failed, but the instance is returned because its service is failing open.
    case failingOpen
    /// The instance resolves under its own name, but failover prefers the instances with the `active` priority.
    case standby(priority: Int, active: Int)
    /// The instance does not resolve.
    case omitted

    package var isReturned: Bool { self == .returned || self == .failingOpen }
}

extension ServedNames {
    /// Returns the routing of each instance, or nil if their namespace has no domain. O(instances), and the view's lock
    /// is held only briefly.
    ///
    /// - Parameter instances: All instances of one service.
    package func routing(of instances: [Entry]) -> [InstanceRouting]? {
        guard let first = instances.first, isServed(first.namespace) else { return nil }
        let (names, withheld): (EntryNames, WithheldInstances) = (view.entryNames, withheld)
        let mayFailOpen: Bool = view.read { $0.failing.openCount > 0 }
        var routing: [InstanceRouting] = instances.map { stored in
            let entry: Entry = withheld.viewed(stored)
            // A key can be outside the served domains.
            if entry.instance == nil, names.possibleNames(of: entry).isEmpty { return .omitted }
            if entry.isAnswered { return .returned }
            return mayFailOpen && view.read { $0.serves(entry) } ? .failingOpen : .omitted
        }
        guard hasFailover(first) else { return routing }
        // The keys that etcd clients write can put the instances of one service below several names.
        var members: [(index: Int, name: [UInt8], priority: Int)] = []
        var best: [[UInt8]: Int] = [:]
        let defaults: RecordDefaults = view.configuration.defaults
        for (index, entry) in instances.enumerated() where routing[index].isReturned {
            guard let registration = entry.registration, registration.host != .none,
                let name = names.possibleNames(of: entry).first.flatMap(TreeName.parent(of:))
            else { continue }
            let priority: Int = defaults.priority(registration.priority)
            members.append((index, name, priority))
            best[name] = min(best[name] ?? priority, priority)
        }
        for member in members {
            guard let active = best[member.name], active < member.priority else { continue }
            routing[member.index] = .standby(priority: member.priority, active: active)
        }
        return routing
    }

    /// Returns the keys of the standby instances in the service of an entry. It reads them only if that has failover.
    package func standbyKeys(inServiceOf entry: Entry, _ registry: Registry) -> Set<[UInt8]> {
        guard hasFailover(entry), let service = entry.indexedService else { return [] }
        let instances: [Entry] = registry.instances(namespace: entry.namespace, service: service)
        var keys: Set<[UInt8]> = []
        for case (let instance, .standby) in zip(instances, routing(of: instances) ?? []) { keys.insert(instance.key) }
        return keys
    }

    private func hasFailover(_ entry: Entry) -> Bool {
        view.read { state in
            guard !state.tree.policies.isEmpty, let tenant = state.names.domains.number(of: entry.namespace),
                let service = entry.indexedService
            else { return false }
            return state.tree.policies[ServiceKey(tenant: tenant, name: service)]?.failover == true
        }
    }
}
