import APISupport
import Basics
import RegistryStore

/// The keys of a tenant's instances and nodes that have checks. There may be a few more.
struct CheckedEntries: InstanceIndex {
    /// Whether only checks that are not passing count.
    private let onlyFailing: Bool
    private(set) var instances: Set<[UInt8]> = []
    private(set) var nodes: Set<[UInt8]> = []

    init(onlyFailing: Bool) { self.onlyFailing = onlyFailing }

    var bytes: Int { 12 * (instances.capacity + nodes.capacity) }

    static func isRecord(_ entry: Entry) -> Bool {
        entry.namespace.kind == .consul && entry.key.starts(with: NodeRecord.keyStart)
    }

    static func records(of tenant: Namespace, in registry: Registry) -> [Entry] {
        NodeRecord.entries(of: tenant, in: registry)
    }

    mutating func add(_ entry: Entry) {
        remove(entry)
        guard entry.isVisibleInstance else {
            if hasCheck(entry.storedValue ?? []) { nodes.insert(entry.key) }
            return
        }
        let health: InstanceHealth? = entry.health
        let stored: [UInt8] = entry.instance.flatMap { ServiceRecord.hasConsulFields($0) ? $0.extra : nil } ?? []
        let isFailing: Bool = entry.instance?.isAnswering == false || health?.state ?? .passing != .passing
        if isFailing || !onlyFailing && health != nil || hasCheck(stored) { instances.insert(entry.key) }
    }

    mutating func remove(_ entry: Entry) {
        if entry.isVisibleInstance { instances.remove(entry.key) } else { nodes.remove(entry.key) }
    }

    private func hasCheck(_ json: [UInt8]) -> Bool {
        !onlyFailing && json.contains(text: #""CheckID""#) || json.contains(text: #""critical""#)
            || json.contains(text: #""warning""#)
    }
}
