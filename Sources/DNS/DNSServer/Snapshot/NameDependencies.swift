/// Tracks the names whose records depend on names outside their own subtree, such as the target of an alias.
struct NameDependencies {
    /// What the records of one name depend on.
    enum Inputs: Equatable {
        /// The registrations at and below these names.
        case names(Set<[UInt8]>)
        /// Any registration, for example at the end of a chain of aliases.
        case everything

        /// Adds more inputs to `inputs`, where nil means none.
        static func merge(_ more: Inputs, into inputs: inout Inputs?) {
            switch (inputs, more) {
            case (.names(let old), .names(let new)): inputs = .names(old.union(new))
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

    /// Returns the names that must be recomputed after changes at the given names.
    func dependents(of changed: Set<[UInt8]>) -> [[UInt8]] {
        Array(dependentOnEverything) + (dependents.isEmpty ? [] : changed.flatMap { dependents[$0] ?? [] })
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
