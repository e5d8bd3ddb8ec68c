import Basics
package import RegistryStore

/// Applies policy changes, and adds failing instances to the tree while their service is failing open.
///
/// The number of healthy instances comes from the tree's member counts, so a health transition costs the same for any
/// size of service. Only crossing the threshold visits the failing instances.
extension ViewState {
    /// Applies a change for which `Change.affectsPolicies` is true. Returns whether it is visible in the DNS.
    mutating func applyPolicyChange(_ named: NamedChange) -> Bool {
        let change = named.change
        if change.namespace.kind == .policies {
            guard RoutingPolicy.Part(key: change.key) != .manager,
                let service = (change.current ?? change.previous).flatMap(names.service(ofPolicy:))
            else { return false }
            if failing.count(of: service) > 0 { unsettled.insert(service) }
            let options: RoutingPolicy? = change.current.flatMap { RoutingPolicy($0) }
            let policy: RoutingPolicy = (tree.policies[service] ?? RoutingPolicy())
                .replacing(RoutingPolicy.Part(key: change.key), from: options ?? RoutingPolicy())
            tree.setPolicy(options == nil && policy == RoutingPolicy() ? nil : policy, of: service)
            // Its effects on local instances are evaluated at the end of the batch.
            return updateSiteFailover(of: service, to: policy.failoverSites)
        }
        let (wasServed, isServed) = (change.previous.map(serves) ?? false, change.current.map(serves) ?? false)
        let (before, after) = (failingService(of: change.previous), failingService(of: change.current))
        // Insert first, so that a service stays open when its only failing instance is updated.
        if let after, let current = change.current { failing.insert(current, of: after) }
        if let before, before != after, let previous = change.previous { failing.remove(previous, of: before) }
        guard wasServed != named.wasServed || isServed != named.isServed else { return applyRecords(named) }
        return applyRecords(NamedChange(change, names, wasServed: wasServed, isServed: isServed))
    }

    /// Counts the preserved instances, and notes that a change may have moved a service across its fail-open threshold.
    mutating func noteForFailOpen(_ change: Change) {
        if let previous = change.previous, previous.isPreserved { countPreserved(previous, sign: -1) }
        if let current = change.current, current.isPreserved { countPreserved(current, sign: 1) }
        guard !failing.isEmpty, !tree.policies.isEmpty else { return }
        for case let entry? in [change.previous, change.current] {
            guard let service = names.service(of: entry), tree.policies[service]?.failOpenPercent != nil else {
                continue
            }
            unsettled.insert(service)
        }
    }

    private mutating func countPreserved(_ entry: Entry, sign: Int) {
        guard entry.isAnswered, let service = names.service(of: entry) else { return }
        preservedCounts.add(sign, to: service)
    }

    /// Starts or stops failing open for the services that have changed. Returns whether any response changes.
    ///
    /// Call this once per batch and before empty nodes are pruned, so that a service's name never disappears between
    /// losing its last healthy instance and failing open.
    mutating func settleFailOpen() -> Bool {
        guard !unsettled.isEmpty else { return false }
        var isVisible = false
        for service in unsettled {
            let isOpen = failOpenState(of: service)?.isOpen ?? false
            for entry in failing.setOpen(isOpen, service) {
                if isOpen { insertFailing(entry) } else { removeFailing(entry) }
                isVisible = true
            }
        }
        unsettled = []
        return isVisible
    }

    /// Returns nil if the service has no fail-open policy.
    package func failOpenState(of service: ServiceKey) -> FailOpenState? {
        guard let percent = tree.policies[service]?.failOpenPercent else { return nil }
        return FailOpenState(
            percent: percent, healthy: healthyCount(of: service), preserved: preservedCounts[service] ?? 0,
            failing: failing.count(of: service))
    }

    func healthyCount(of service: ServiceKey) -> Int {
        let failingCount: Int = failing.isOpen(service) ? failing.count(of: service) : 0
        return max(0, tree.memberCount(of: service) - failingCount - preservedCounts[service, default: 0])
    }

    /// Whether an entry resolves, either normally or because its service is failing open.
    package func serves(_ entry: Entry) -> Bool {
        entry.isAnswered || failing.openCount > 0 && failingService(of: entry).map(failing.isOpen) == true
    }

    private func failingService(of entry: Entry?) -> ServiceKey? {
        entry.flatMap { $0.canFailOpen ? names.service(of: $0) : nil }
    }

    private mutating func insertFailing(_ entry: Entry) {
        for name in names.possibleNames(of: entry) { tree.insert(entry, at: tree.names.make(name)) }
        if let address = names.possibleAddress(of: entry) { reverse.change(address) { $0.insert(entry) } }
    }

    private mutating func removeFailing(_ entry: Entry) {
        for name in names.possibleNames(of: entry) { tree.remove(entry, at: name) }
        if let address = names.possibleAddress(of: entry) { reverse.change(address) { _ = $0.remove(entry) } }
    }
}
