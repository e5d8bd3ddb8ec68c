import APISupport
import Basics
import HTTPServer
import RegistryStore

/// A tenant's services, nodes and entries with checks, so that their lists need not read every instance.
struct CatalogSummary: InstanceIndex {
    /// The keys of the entries that have checks. Both sets may have a few more.
    struct Checked {
        private(set) var all: Set<[UInt8]> = []
        /// Those with a check that is not passing.
        private(set) var failing: Set<[UInt8]> = []

        mutating func set(_ key: [UInt8], hasChecks: Bool, isFailing: Bool) {
            if hasChecks || isFailing { all.insert(key) } else { all.remove(key) }
            if isFailing { failing.insert(key) } else { failing.remove(key) }
        }
    }

    private let registry: Registry
    /// The tenant of the entries that have been added.
    private var tenant: Namespace
    /// Each service with the union of its instances' tags, in byte order.
    private(set) var services: [(name: String, tags: [String])] = []
    /// The services whose tags may have changed. They are bytes, because Swift treats some spellings as equal.
    private var changedServices: Set<[UInt8]> = []
    /// The last instance that was removed, until its service is in `changedServices`.
    private var removed: Entry?
    /// The number of instances on each node, by lowercase name.
    private(set) var nodes: [String: Int] = [:]
    /// The keys of the instances that the store's indexes do not find by the lowercase name of their node.
    private var unindexed: [String: Set<[UInt8]>] = [:]
    private(set) var checkedInstances: Checked = Checked()
    private(set) var checkedNodes: Checked = Checked()

    private var variableBytes: Int = 0

    /// Creates an empty summary.
    init(_ registry: Registry, tenant: Namespace = .default) {
        self.registry = registry
        self.tenant = tenant
    }

    /// Reads all of the tenant's instances and nodes.
    init(scanning tenant: Namespace, in registry: Registry) {
        self.init(registry, tenant: tenant)
        for entry in registry.instances(namespace: tenant) + Self.records(of: tenant, in: registry) { add(entry) }
        finishChanges()
    }

    var bytes: Int {
        let checked: Int = [checkedInstances, checkedNodes].reduce(0) { $0 + $1.all.capacity + $1.failing.capacity }
        return variableBytes + 32 * (services.capacity + nodes.capacity + unindexed.capacity) + 12 * checked
    }

    static func isRecord(_ entry: Entry) -> Bool {
        entry.namespace.kind == .consul && entry.key.starts(with: NodeRecord.keyStart)
    }

    static func records(of tenant: Namespace, in registry: Registry) -> [Entry] {
        NodeRecord.entries(of: tenant, in: registry)
    }

    /// Returns the instances on a node, whose name is lowercase.
    func instances(onNode name: String, limit: Int = .max) -> [Entry] {
        var found: [Entry] = []
        func add(_ entry: Entry) -> Bool {
            found.append(entry)
            return found.count < limit
        }
        registry.forEachInstance(in: tenant, idPrefix: ServiceRecord.storeID(node: name, id: "")) { entry in
            !ServiceRecord.hasNodeInID(entry) || !Self.isIndexed(entry, byNode: name) || add(entry)
        }
        guard found.count < limit else { return found }
        registry.forEachInstance(in: tenant, on: ServiceHost(text: name)) { entry in
            ServiceRecord.hasNodeInID(entry) || !Self.isIndexed(entry, byNode: name) || add(entry)
        }
        guard found.count < limit, let keys = unindexed[name] else { return found }
        // The order of a set differs between nodes.
        let sorted: [[UInt8]] = keys.sorted { $0.lexicographicallyPrecedes($1) }
        for key in sorted where found.count < limit {
            guard let entry = registry.entry(namespace: tenant, key: key), entry.isVisibleInstance,
                ServiceRecord.node(of: entry).lowercased() == name, !Self.isIndexed(entry, byNode: name)
            else { continue }
            found.append(entry)
        }
        return found
    }

    /// Whether an instance is on the node, and its ID or host leads to it.
    private static func isIndexed(_ entry: Entry, byNode name: String) -> Bool {
        guard ServiceRecord.hasNodeInID(entry) else {
            guard let host = entry.host, host != .none else { return false }
            return host.text.lowercased() == name && ServiceHost(text: name).folded == host.folded
        }
        let prefix: String = ServiceRecord.storeID(node: name, id: "")
        return entry.derivedIdentity == nil && entry.instance?.id.utf8.starts(with: prefix.utf8) == true
    }

    mutating func add(_ entry: Entry) {
        guard entry.isVisibleInstance else {
            let stored: [UInt8] = entry.storedValue ?? []
            return checkedNodes.set(
                entry.key, hasChecks: Self.hasChecks(stored), isFailing: Self.hasFailingCheck(stored))
        }
        tenant = entry.namespace
        count(entry, 1)
        // Most changes replace an instance with one that has the same tags.
        if removed?.key == entry.key, removed?.identity?.tags == entry.identity?.tags,
            removed?.indexedService?.isExactly(entry.indexedService ?? "") == true
        {
            removed = nil
        } else {
            noteService(of: entry)
        }
        let health: InstanceHealth? = entry.health
        let stored: [UInt8] = entry.instance.flatMap { ServiceRecord.hasConsulFields($0) ? $0.extra : nil } ?? []
        checkedInstances.set(
            entry.key, hasChecks: health != nil || Self.hasChecks(stored),
            isFailing: entry.instance?.isAnswering == false || health?.state ?? .passing != .passing
                || Self.hasFailingCheck(stored))
    }

    mutating func remove(_ entry: Entry) {
        guard entry.isVisibleInstance else { return checkedNodes.set(entry.key, hasChecks: false, isFailing: false) }
        count(entry, -1)
        noteService(of: exchange(&removed, with: entry))
        checkedInstances.set(entry.key, hasChecks: false, isFailing: false)
    }

    private mutating func noteService(of entry: Entry?) {
        if let service = entry?.indexedService { changedServices.insert(Array(service.utf8)) }
    }

    /// - Parameter change: 1 or -1.
    private mutating func count(_ instance: Entry, _ change: Int) {
        let node: String = ServiceRecord.node(of: instance).lowercased()
        let count: Int = nodes[node, default: 0] + change
        nodes[node] = count > 0 ? count : nil
        if count == max(change, 0) { variableBytes += change * Self.bytes(of: node) }
        guard !Self.isIndexed(instance, byNode: node) else { return }
        variableBytes += change * 80
        if change > 0 {
            unindexed[node, default: []].insert(instance.key)
        } else {
            unindexed[node]?.remove(instance.key)
        }
        if unindexed[node]?.isEmpty == true { unindexed[node] = nil }
    }

    /// Swift stores short strings inline.
    private static func bytes(of text: String) -> Int { text.utf8.count > 15 ? 32 + text.utf8.count : 0 }

    mutating func finishChanges() {
        noteService(of: removed.take())
        // In this order, a new summary only appends.
        for service in exchange(&changedServices, with: []).sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            update(service: String(decoding: service, as: UTF8.self))
        }
    }

    private static func hasChecks(_ json: [UInt8]) -> Bool { json.contains(text: #""CheckID""#) }

    private static func hasFailingCheck(_ json: [UInt8]) -> Bool {
        json.contains(text: #""critical""#) || json.contains(text: #""warning""#)
    }

    private mutating func update(service name: String) {
        let entries: [Entry] = registry.instances(namespace: tenant, service: name)
        var tags = TagUnion()
        for entry in entries { tags.add(entry.derivedIdentity?.tags ?? entry.instance?.tags ?? []) }
        var (position, end) = (0, services.count)
        while position < end {
            let middle: Int = (position + end) / 2
            if services[middle].name.utf8.lexicographicallyPrecedes(name.utf8) {
                position = middle + 1
            } else {
                end = middle
            }
        }
        let exists: Bool = position < services.count && services[position].name.isExactly(name)
        // The strings belong to the entries.
        variableBytes += 16 * (tags.all.count - (exists ? services[position].tags.count : 0))
        services.replaceSubrange(
            position..<position + (exists ? 1 : 0), with: entries.isEmpty ? [] : [(name, tags.all)])
    }
}

/// The tags of a service's instances, each once and in the order in which they appear.
struct TagUnion {
    private(set) var all: [String] = []
    private var known: Set<String> = []
    private var last: [String] = []

    mutating func add(_ tags: [String]) {
        // Most instances repeat the tags of the previous one.
        guard tags != last else { return }
        for tag in tags where known.insert(tag).inserted { all.append(tag) }
        last = tags
    }
}
