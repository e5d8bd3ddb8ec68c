import APISupport
import HTTPServer
import RegistryStore

/// A tenant's services and their tags.
struct ServiceTags: InstanceIndex {
    private let registry: Registry
    /// The tenant of the entries that have been added.
    private var tenant: Namespace = .default
    /// Each service with the union of its instances' tags, in byte order.
    private(set) var services: [(name: String, tags: [String])] = []
    /// The services whose tags may have changed. They are bytes, because Swift treats some spellings as equal.
    private var changedServices: Set<[UInt8]> = []
    /// The last instance that was removed, until its service is in `changedServices`.
    private var removed: Entry?
    private var tagBytes: Int = 0

    init(_ registry: Registry) { self.registry = registry }

    var bytes: Int { tagBytes + 32 * services.capacity }

    mutating func add(_ entry: Entry) {
        tenant = entry.namespace
        // Most changes replace an instance with one that has the same tags.
        if removed?.key == entry.key, removed?.identity?.tags == entry.identity?.tags,
            removed?.indexedService?.isExactly(entry.indexedService ?? "") == true
        {
            removed = nil
        } else {
            noteService(of: entry)
        }
    }

    mutating func remove(_ entry: Entry) { noteService(of: exchange(&removed, with: entry)) }

    private mutating func noteService(of entry: Entry?) {
        if let service = entry?.indexedService { changedServices.insert(Array(service.utf8)) }
    }

    mutating func finishChanges() {
        noteService(of: removed.take())
        // In this order, a new summary only appends.
        for service in exchange(&changedServices, with: []).sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            update(service: String(decoding: service, as: UTF8.self))
        }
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
        tagBytes += 16 * (tags.all.count - (exists ? services[position].tags.count : 0))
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
