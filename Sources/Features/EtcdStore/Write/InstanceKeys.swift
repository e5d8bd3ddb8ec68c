import RegistryStore

/// The two keys at which the cluster can store an instance of the default namespace.
///
/// SkyDNS and CoreDNS ignore the status, so an instance is at its hidden key while it must not resolve.
struct InstanceKeys {
    let primary: [UInt8]
    let hidden: [UInt8]

    /// Returns nil unless the entry is a default-namespace instance that regdns wrote to one of its two keys.
    init?(of entry: Entry, _ layout: KeyLayout) {
        guard entry.namespace == .default, entry.storedValue == nil, let instance = entry.instance else { return nil }
        primary = layout.primaryKey(service: instance.service, id: instance.id)
        hidden = layout.hiddenKey(service: instance.service, id: instance.id)
        guard entry.key == primary || entry.key == hidden else { return nil }
    }

    func other(than key: [UInt8]) -> [UInt8] { key == primary ? hidden : primary }
}

extension Intent {
    /// Redirects an intent for one of an instance's two keys to the other, if the instance is stored there. A health
    /// change can move an instance at any time, so callers cannot know which key is current.
    func addressingCurrentKey(in registry: Registry) -> Intent {
        switch self {
        case .put(.default, let key, .registration(let registration)?, let lease, let preconditions)
        where !preconditions.contains(.absent):
            return .put(
                namespace: .default, key: registry.currentKey(for: key), value: .registration(registration),
                lease: lease, preconditions: preconditions)
        case .delete(.default, let key, let preconditions) where !preconditions.contains(.absent):
            return .delete(namespace: .default, key: registry.currentKey(for: key), preconditions: preconditions)
        case .renew(.default, let key): return .renew(namespace: .default, key: registry.currentKey(for: key))
        // A move changes the modification revision, so `amend` and `expire` fail at either key.
        case .put, .delete, .renew, .amend, .expire, .reassert, .deleteRange, .require: return self
        }
    }
}

extension Registry {
    /// Runs `plan`, and discards its result or error if an instance that `intents` address changed meanwhile.
    ///
    /// Planning reads the mirror several times. A plan that saw an instance first at one key and then at the other
    /// would guard neither, and could leave the instance at both.
    func ifInstancesAreUnchanged<Plan>(
        of intents: [Intent], _ plan: () throws(RegistryError) -> Plan
    ) throws(RegistryError) -> Plan? {
        func revisions() -> [Int64?] {
            intents.map(\.target).map { $0.namespace == .default ? instance(namedBy: $0.key)?.modRevision : nil }
        }
        let before = revisions()
        let result = Result(catching: plan)
        return revisions() == before ? try result.get() : nil
    }

    /// Returns the latest version of an entry, which may have moved to its other key.
    func current(_ old: Entry) -> Entry? {
        entry(namespace: old.namespace, key: old.namespace == .default ? currentKey(for: old.key) : old.key)
    }

    /// Returns the default-namespace instance whose ID is the last component of `key`.
    private func instance(namedBy key: [UInt8]) -> Entry? {
        key.split(separator: UInt8(ascii: "/")).last.flatMap { entry(namespace: .default, id: KeyLayout.decode($0)) }
    }

    /// Returns the other key of the instance that `key` belongs to if it is stored there, and otherwise `key`.
    fileprivate func currentKey(for key: [UInt8]) -> [UInt8] {
        guard entry(namespace: .default, key: key) == nil, let holder = instance(namedBy: key),
            InstanceKeys(of: holder, layout)?.other(than: holder.key) == key
        else { return key }
        return holder.key
    }
}
