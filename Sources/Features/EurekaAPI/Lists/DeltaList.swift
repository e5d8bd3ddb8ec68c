import RegistryStore

/// An instance in a list.
struct ListedInstance: Sendable {
    enum Action: String {
        case added = "ADDED"
        case modified = "MODIFIED"
        case deleted = "DELETED"
    }

    /// The current state, or the last state if the instance was deleted.
    var entry: Entry
    /// The `actionType` in a delta. Nil in other lists.
    var action: Action?
    /// Whether it is the first instance of its application in a `ListDocument`.
    var startsApplication: Bool = false
}

/// The latest state of each instance that changed within the delta window.
struct DeltaList: Sendable {
    private struct Name: Hashable {
        let service: String
        let id: String
    }

    private(set) var items: [ListedInstance] = []

    /// - Parameter changes: the namespace's instance changes, oldest first.
    init(_ changes: [Change], in registry: Registry, _ namespace: Namespace) {
        var offsets: [Name: Int] = [:]
        for change in changes {
            // An instance's first appearance decides its action: MODIFIED if it existed before, otherwise ADDED.
            for (entry, action) in [(change.previous, ListedInstance.Action.modified), (change.current, .added)] {
                guard let entry, let identity = entry.identity else { continue }
                let name = Name(service: identity.service, id: identity.id)
                if let offset = offsets[name] {
                    items[offset].entry = entry
                } else {
                    offsets[name] = items.count
                    items.append(ListedInstance(entry: entry, action: action))
                }
            }
        }
        // A change may have moved an entry to another key, so use the current state.
        for (name, offset) in offsets {
            if let entry = registry.entry(namespace: namespace, id: name.id), entry.identity?.service == name.service {
                items[offset].entry = entry
            } else {
                items[offset].action = .deleted
            }
        }
        // An instance that moved to a service whose name differs only in case is not deleted from the client's point of
        // view.
        guard items.contains(where: { $0.action == .deleted }) else { return }
        let present = Set(items.lazy.filter { $0.action != .deleted }.map(Self.displayName))
        items.removeAll { $0.action == .deleted && present.contains(Self.displayName($0)) }
    }

    private static func displayName(_ item: ListedInstance) -> Name? {
        EurekaView(item.entry).map { Name(service: Dialect.netflix.displayName(app: $0.service), id: $0.instanceID) }
    }
}
