import DNSServer

/// Tracks the names whose records depend on names outside their own subtree, such as the target of an alias.
struct NameDependencies {
    /// What the records of one name depend on.
    enum Inputs: Equatable {
        /// The registrations at and below these names.
        case names(Set<[UInt8]>)
        /// Any registration that the name's tenant can see, for example those that a wildcard matches.
        case everything

        /// Adds more inputs to `inputs`, where nil means none.
        static func merge(_ more: Inputs, into inputs: inout Inputs?) {
            switch (inputs, more) {
            case (.names(var names), .names(let new)):
                // Release the other reference, so that the set is not copied.
                inputs = nil
                names.formUnion(new)
                inputs = .names(names)
            case (.everything, _): break
            default: inputs = more
            }
        }
    }

    private var inputs: [[UInt8]: Inputs] = [:]
    private var dependents: [[UInt8]: Set<[UInt8]>] = [:]
    private var dependentOnEverything: Set<[UInt8]> = []

    var isEmpty: Bool { inputs.isEmpty }

    /// All names that depend on others.
    var all: [[UInt8]] { Array(inputs.keys) }

    /// Returns the names that depend on one of the given names.
    func dependents(of changed: some Sequence<[UInt8]>) -> [[UInt8]] {
        dependents.isEmpty ? [] : changed.flatMap { dependents[$0] ?? [] }
    }

    /// Returns the names that depend on everything, except those of the tenants that can see none of the changes.
    func dependentsOnEverything(after changed: NameSet, _ resolver: Resolver) -> [[UInt8]] {
        let (all, domains) = (Array(dependentOnEverything), resolver.domains)
        // The names in zone files are visible to all tenants.
        guard !all.isEmpty, !domains.isShared,
            !changed.contains(where: { domains.owner(of: $0) == nil && resolver.zone(of: $0) != nil })
        else { return all }
        let tenants = Set(changed.compactMap(domains.owner(of:)) + [Domains.defaultTenant])
        return all.filter { domains.owner(of: $0).map(tenants.contains) ?? true }
    }

    /// Removes and returns the changed names and all names that depend on them, directly or not.
    mutating func removeAffected(by changed: NameSet, _ resolver: Resolver) -> NameSet {
        guard !isEmpty else { return changed }
        var affected: NameSet = changed
        var pending: [[UInt8]] = dependents(of: changed) + dependentsOnEverything(after: changed, resolver)
        while !pending.isEmpty { pending = dependents(of: pending.filter { affected.insert($0) }) }
        for name in affected { set(nil, of: name) }
        return affected
    }

    /// Adds to the inputs of a name.
    mutating func add(_ more: Inputs, to name: [UInt8]) {
        var merged = inputs[name]
        Inputs.merge(more, into: &merged)
        set(merged, of: name)
    }

    /// Replaces the inputs of a name. Nil means that it depends only on its own subtree.
    mutating func set(_ new: Inputs?, of name: [UInt8]) {
        let old = inputs[name]
        guard old != new else { return }
        inputs[name] = new
        switch old {
        case .names(let targets):
            for target in targets {
                dependents[target]?.remove(name)
                if dependents[target]?.isEmpty == true { dependents[target] = nil }
            }
        case .everything: dependentOnEverything.remove(name)
        case nil: break
        }
        switch new {
        case .names(let targets): for target in targets { dependents[target, default: []].insert(name) }
        case .everything: dependentOnEverything.insert(name)
        case nil: break
        }
    }
}
