import RegistryStore

/// The instances that do not resolve only because a check has failed, by service.
///
/// They are recorded whether or not their service has a fail-open policy, because the policy may arrive later and an
/// observer cannot read the registry. Healthy instances are never stored here.
struct FailingInstances {
    private struct Service {
        /// The entries by key.
        var entries: [[UInt8]: Entry] = [:]
        /// Whether the service is failing open, so that the entries are in the tree.
        var isOpen = false
    }

    private var services: [ServiceKey: Service] = [:]
    /// The number of services that are failing open.
    private(set) var openCount = 0

    var isEmpty: Bool { services.isEmpty }

    func count(of service: ServiceKey) -> Int { services[service]?.entries.count ?? 0 }

    func isOpen(_ service: ServiceKey) -> Bool { services[service]?.isOpen ?? false }

    mutating func insert(_ entry: Entry, of service: ServiceKey) {
        services[service, default: Service()].entries[entry.key] = entry
    }

    mutating func remove(_ entry: Entry, of service: ServiceKey) {
        services[service]?.entries[entry.key] = nil
        guard count(of: service) == 0, let removed = services.removeValue(forKey: service) else { return }
        if removed.isOpen { openCount -= 1 }
        // Release the capacity that an outage of many services needed.
        if services.isEmpty { services = [:] }
    }

    /// Sets whether a service is failing open. Returns the entries that must be added to the tree or removed from it.
    mutating func setOpen(_ isOpen: Bool, _ service: ServiceKey) -> [Entry] {
        guard let known = services[service], known.isOpen != isOpen else { return [] }
        services[service]?.isOpen = isOpen
        openCount += isOpen ? 1 : -1
        return Array(known.entries.values)
    }
}

/// The inputs and the result of a service's fail-open policy.
package struct FailOpenState: Sendable {
    package let percent: Int
    package let healthy: Int
    /// These count on neither side of the threshold, like the expired instances that they would otherwise be.
    package let preserved: Int
    let failing: Int

    /// The instances that are UP, not drained, not preserved and not waiting for their first successful check.
    package var eligible: Int { healthy + failing }

    package var isBelowThreshold: Bool { healthy * 100 < percent * eligible }

    /// Without a healthy instance, the preserved ones come before the failing ones.
    package var isOpen: Bool { isBelowThreshold && (healthy > 0 || preserved == 0) }
}

extension Entry {
    /// Whether the entry would resolve if its failed checks were ignored, and fail-open may ignore them.
    var canFailOpen: Bool {
        guard !isAnswered, health?.allowsFailOpen == true, let registration = registration?.withHealth(nil) else {
            return false
        }
        return registration.isAnswered
    }

    fileprivate var isPolicyOrFailing: Bool { !isAnswered && (namespace.kind == .policies || canFailOpen) }
}

extension Change {
    /// Whether the change is about a routing policy or about an instance that can fail open.
    var affectsPolicies: Bool { previous?.isPolicyOrFailing == true || current?.isPolicyOrFailing == true }
}
