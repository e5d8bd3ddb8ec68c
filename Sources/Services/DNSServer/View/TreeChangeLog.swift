package import RegistryStore
import Synchronization

/// The names of a tree whose records may have changed. Only the tree of a `ViewReplica` has such a log.
package struct TreeChangeLog: Sendable {
    /// Exact and derived names, including those that no longer exist.
    package var names = NameSet()
    /// The entries that were removed or replaced. Their addresses may have lost a PTR record.
    package var removed: [Entry] = []

    package init() {}

    package var isEmpty: Bool { names.isEmpty }
}

extension ViewTree {
    /// Adds a node's own name and the names that are derived from it to the log.
    @inline(never)
    mutating func logChange(at index: Index) {
        let names = [name(of: index)] + derivedNodes(index).map(\.name)
        changeLog?.names.formUnion(names)
    }

    /// Logs the names that have an entry's records, for a change that the entry itself does not show.
    package mutating func logChange(of entry: Entry) {
        for name in entryNames.possibleNames(of: entry) {
            if let index = exactNode(of: name) { dropAnswers(from: index) }
        }
    }

    /// Updates `unavailableCounts`, and logs the names that it gains or loses.
    mutating func countUnavailableNames(after change: Change) {
        for case (let entry?, let sign) in [(change.current, 1), (change.previous, -1)] where entry.isUnavailable {
            for name in UnavailableNames.Index.queryNames(of: entry, entryNames, derivedNames) {
                let before: Int = unavailableCounts[name] ?? 0
                unavailableCounts[name] = before + sign > 0 ? before + sign : nil
                if before == 0 || before + sign == 0 { changeLog?.names.insert(name) }
            }
        }
    }
}

/// The Kubernetes services whose names a view has reserved. They are not in the registry, so a replica copies them.
package final class KubernetesServices: Sendable {
    package struct Service: Hashable {
        package let name: String
        package let namespace: String
    }

    package struct State {
        package var services: Set<Service> = []
        /// The number of changes.
        package var version = 0

        package init() {}
    }

    private let current = Mutex(State())

    package var state: State { current.withLock { $0 } }

    func set(_ name: String, namespace: String, exists: Bool) {
        let service = Service(name: name, namespace: namespace)
        current.withLock { state in
            if exists { state.services.insert(service) } else { state.services.remove(service) }
            state.version += 1
        }
    }
}
