import DNSServer
import DNSWire
import RegistryStore
import Synchronization

/// Finds the registrations that are missing from a response because they are not served or were recently removed.
struct AbsentRegistrations {
    private let view: DNSView
    private let registry: Registry
    private let names: EntryNames
    private let derivedNames: DerivedNames
    private let namespace: Namespace
    /// The query name's labels from the root, without virtual labels such as `_tcp`.
    private let queried: [[UInt8]]
    private let domainLabels: Int

    /// The maximum number of matching services to search. The next two limit the service names and the entries per key
    /// range.
    private static let maxServices = 4
    private static let maxServiceNames = 10_000
    private static let maxEntries = 1024
    /// The number of recent changes searched for removals.
    private static let maxChanges: Int64 = 1024
    private static let maxRemovals = 20
    private static let maxUnserved = 50

    /// Returns nil if the name is outside all domains or cannot refer to instances.
    init?(of queryName: [UInt8], _ view: DNSView, _ registry: Registry, _ namespace: Namespace) {
        let queryName =
            view.nameScheme(containing: queryName)?.registryName(for: queryName, in: view.domains) ?? queryName
        guard let start = view.domains.domainOffset(queryName) else { return nil }
        let domain = Array(queryName[start...])
        var labels: [[UInt8]]?
        switch VirtualName(queryName, domain: domain) {
        case .service(let label, _, let under): labels = [label] + TreeName.labels(of: under).map(Array.init)
        case .instance(let label, let service, _, let under):
            labels = [label, service] + TreeName.labels(of: under).map(Array.init)
        case .branch, .browsing: return nil
        case nil: labels = TreeName.labels(of: ZoneName(queryName)?.base ?? queryName).map(Array.init)
        }
        guard let labels else { return nil }
        self.view = view
        self.registry = registry
        self.namespace = namespace
        names = view.entryNames
        derivedNames = view.names.derivedNames
        queried = labels.reversed()
        domainLabels = TreeName.labelCount(domain)
    }

    /// Returns the registrations that exist but are not served, each with the reason.
    func unserved() -> [(entry: Entry, why: String)] {
        var found: [(entry: Entry, why: String)] = []
        let entries: [Entry] = candidates().map { entry in view.withheld.withLock { $0.viewed(entry) } }
        for entry in entries where !entry.isAnswered {
            guard found.count < Self.maxUnserved else { break }
            guard let why = HealthReasons.omission(of: entry) ?? entry.registration?.unresolvedReason,
                matchesQuery(names.possibleNames(of: entry)), !view.read({ $0.serves(entry) })
            else { continue }
            found.append((entry, why))
        }
        return found
    }

    /// Returns the services that the name may refer to and that have lost their last instance.
    func downServices() -> [DownService] {
        let labels = queried.dropFirst(domainLabels)
        let matching = registry.downServices(in: namespace).lazy.filter { record in
            let label = TreeLabel.make(record.service)
            return labels.contains { !WildcardPattern.isWildcard($0) && labelMatches($0, label[...]) }
        }
        return Array(matching.prefix(Self.maxServices))
    }

    /// Returns the recent removals, newest first.
    func recentRemovals() -> [Change] {
        var found: [[UInt8]: Change] = [:]
        for change in changes() where change.namespace == namespace {
            guard change.current == nil, let entry = change.previous, matchesQuery(names.names(of: entry)) else {
                found[change.key] = nil
                continue
            }
            found[change.key] = change
        }
        return Array(found.values.sorted { $0.version > $1.version }.prefix(Self.maxRemovals))
    }

    private func changes() -> [Change] {
        let start = max(0, registry.revision - Self.maxChanges)
        do {
            return try registry.changes(after: start, limit: Int(Self.maxChanges)).flatMap(\.changes)
        } catch .compacted(let oldest) {
            // Older changes have been compacted.
            let available = try? registry.changes(after: max(start, oldest - 1), limit: Int(Self.maxChanges))
            return available?.flatMap(\.changes) ?? []
        } catch {
            return []
        }
    }

    /// Returns the registrations of the services that the name may refer to. If there are none, returns the namespace's
    /// first entries.
    private func candidates() -> [Entry] {
        let labels = queried.dropFirst(domainLabels).prefix(2)
        let layout = registry.layout
        var ranges: [KeyRange] = []
        for (service, _) in registry.serviceSizes(namespace: namespace, limit: Self.maxServiceNames) {
            let label = TreeLabel.make(service)
            guard ranges.count < 2 * Self.maxServices, labels.contains(where: { labelMatches($0, label[...]) }) else {
                continue
            }
            ranges.append(KeyRange(prefix: layout.primaryKey(service: service, id: "")))
            ranges.append(KeyRange(prefix: layout.hiddenKey(service: service, id: "")))
        }
        if ranges.isEmpty { ranges = [.all] }
        return ranges.flatMap { range in
            registry.range(namespace: namespace, lower: range.lower, upper: range.upper, limit: Self.maxEntries).entries
        }
    }

    /// Whether any of `names` is at or below the query name.
    private func matchesQuery(_ names: [[UInt8]]) -> Bool {
        names.contains { name in
            let labels = TreeName.labels(of: name).reversed()
            return labels.count >= queried.count && zip(queried, labels).allSatisfy(labelMatches)
        }
    }

    /// Whether a query label matches a tree label.
    private func labelMatches(_ queried: [UInt8], _ label: ArraySlice<UInt8>) -> Bool {
        WildcardPattern.isWildcard(queried) || label.elementsEqual(queried) || TreeLabel.plain(label) == queried
            || TreeLabel.host(label) == queried || TreeLabel.ascii(label) == queried
    }
}
