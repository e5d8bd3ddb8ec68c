import APISupport
import DNSServer
import RegistryStore

/// One follower's position in the registry's change feed. It remembers no instances, so a stream needs no buffer.
struct ExportCursor {
    private let registry: Registry
    private let names: EntryNames
    private let configuration: ViewConfiguration
    private let patterns: TokenScope
    private(set) var revision: Int64
    /// The unstored check results that the follower has seen.
    private var results: LocalResults

    /// - Parameter patterns: The lowercased values of `--export`.
    init(registry: Registry, view: DNSView, patterns: [String]) {
        self.registry = registry
        self.patterns = TokenScope(services: patterns, keyPrefixes: [], isReadOnly: true)
        names = view.entryNames
        configuration = view.configuration
        revision = registry.revision
        results = registry.localHealth.results
    }

    /// Returns all instances. They may be newer than `revision`, which only makes `advance` repeat some.
    func snapshot() -> some Sequence<ExportMessage> {
        registry.instances(namespace: .default).lazy.compactMap { exported($0).map(ExportMessage.put) }
    }

    /// Returns what has changed since the last call, or nil if that is no longer known.
    mutating func advance() -> [ExportMessage]? {
        guard let update = try? registry.changesAndRevision(after: revision, limit: .max),
            !update.batches.contains(where: \.restarts)
        else { return nil }
        revision = update.through
        var removals: Set<ExportedInstance.Key> = []
        var puts: [ExportedInstance.Key: ExportedInstance] = [:]
        for batch in update.batches {
            let pairs: [(old: ExportedInstance?, new: ExportedInstance?)] = batch.changes.compactMap { change in
                guard change.contentChanged, change.namespace == .default else { return nil }
                let pair = (old: exported(change.previous), new: exported(change.current))
                return pair.old == pair.new ? nil : pair
            }
            // An ID can move to another key within a batch, in either order.
            for key in pairs.compactMap(\.old?.key) {
                removals.insert(key)
                puts[key] = nil
            }
            for instance in pairs.compactMap(\.new) { puts[instance.key] = instance }
        }
        for id in takeChangedResults() {
            if let instance = exported(registry.entry(namespace: .default, id: id)) { puts[instance.key] = instance }
        }
        return removals.subtracting(puts.keys).map(ExportMessage.remove) + puts.values.map(ExportMessage.put)
    }

    private mutating func takeChangedResults() -> Set<String> {
        let old: [String: [CheckResult]] = results.byInstance[.default] ?? [:]
        results = registry.localHealth.results
        let new: [String: [CheckResult]] = results.byInstance[.default] ?? [:]
        return Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }
    }

    private func exported(_ entry: Entry?) -> ExportedInstance? {
        guard let entry, let service = entry.indexedService, patterns.includes(service: service.lowercased()) else {
            return nil
        }
        return ExportedInstance(results.shown(entry), names: names, configuration)
    }
}
