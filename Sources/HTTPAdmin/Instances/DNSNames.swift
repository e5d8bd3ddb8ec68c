import APISupport
package import DNSServer
package import RegistryStore
import Synchronization

/// Looks up DNS names for the HTTP API, so that its routes also work without a DNS server.
package struct DNSNames: Sendable {
    /// Returns whether a namespace has a DNS domain. If not, responses omit DNS names, as Amalgam8's do.
    let hasDomain: @Sendable (Namespace) -> Bool
    /// Returns the names that currently resolve to an entry, or an empty array.
    let ofEntry: @Sendable (Entry) -> [String]
    /// Returns the names that resolve to all instances of a service in a namespace.
    let ofService: @Sendable (String, Namespace) -> [String]
    /// Returns the effects of the policy on the service of an entry. O(instances of the service) if it has one.
    let policyEffects: @Sendable (Entry) -> PolicyEffects
    /// Locates instances and selects the nearest ones.
    var served: ServedNames?
    /// Changes whenever any name may have changed. It takes no lock.
    private let version: @Sendable () -> UInt64
    /// Returns true only if each entry resolves under its service's name, or its namespace has no domain. Unless it may
    /// wait, it returns false when a lock is busy.
    private let areUsual: @Sendable ([Entry], _ mayWait: Bool) -> Bool

    /// The most instances that `areUsual` examines in one call.
    private static let maxChecked: Int = 256

    package init(
        hasDomain: @escaping @Sendable (Namespace) -> Bool = { _ in true },
        ofEntry: @escaping @Sendable (Entry) -> [String],
        ofService: @escaping @Sendable (String, Namespace) -> [String],
        policyEffects: @escaping @Sendable (Entry) -> PolicyEffects = { _ in PolicyEffects() },
        version: @escaping @Sendable () -> UInt64 = { 0 },
        areUsual: @escaping @Sendable ([Entry], _ mayWait: Bool) -> Bool = { _, _ in false }
    ) {
        self.hasDomain = hasDomain
        self.ofEntry = ofEntry
        self.ofService = ofService
        self.policyEffects = policyEffects
        self.version = version
        self.areUsual = areUsual
    }

    /// Returns true only if the entry resolves under its service's name. That is much faster than listing its names.
    func isUsual(_ entry: Entry) -> Bool { areUsual([entry], true) }

    private final class CheckedVersion: Sendable {
        let value: Atomic<UInt64>

        init(_ value: UInt64) { self.value = Atomic(value) }
    }

    /// Makes a cached response depend on the names. Any change of a name outdates it, unless it lists only instances
    /// that have their usual names and still do.
    ///
    /// - Parameter entries: The instances, if the response shows no names for those that have their usual ones.
    /// - Returns: Whether all of them have their usual names.
    @discardableResult
    func add(to sources: inout ResponseSources, listing entries: [Entry]?) -> Bool {
        let checked = CheckedVersion(version())
        let healthy: [Entry]? = entries.flatMap { $0.count <= Self.maxChecked ? $0.filter(\.isHealthy) : nil }
        let usual: [Entry]? = healthy.flatMap { areUsual($0, true) ? $0 : nil }
        sources.add(holding: usual?.reduce(0) { $0 + $1.cost } ?? 0) { mayWait in
            let now: UInt64 = version()
            if checked.value.load(ordering: .relaxed) == now { return true }
            guard let usual, areUsual(usual, mayWait) else { return false }
            checked.value.store(now, ordering: .relaxed)
            return true
        }
        return usual != nil
    }

    /// Returns whether any name starts with the lowercased service name and a dot.
    static func isExpected(_ names: [String], of service: String) -> Bool {
        let prefix = service.lowercased() + "."
        return names.contains { $0.hasPrefix(prefix) }
    }
}
