import APISupport
import DNSServer
import FeatureAPI
import RegistryStore

/// One follower's position in the registry's change feed. It remembers no instances, so a stream needs no buffer.
struct ExportCursor {
    private let registry: Registry
    private let names: EntryNames
    private let served: ServedNames
    private let configuration: ViewConfiguration
    private let patterns: TokenScope
    private(set) var revision: Int64
    /// The unstored check results that the follower has seen.
    private var results: LocalResults
    /// The preserved entries that the follower has seen.
    private var preserved: Set<EntryKey>
    private var details: (any ExportDetails)?
    /// The lowercased services whose policy has `failover`.
    private var failoverServices: Set<String>

    /// - Parameter patterns: The lowercased values of `--export`.
    init(registry: Registry, view: DNSView, patterns: [String], details: (any ExportDetails)?) {
        self.details = details
        self.registry = registry
        self.patterns = TokenScope(services: patterns, keyPrefixes: [], isReadOnly: true)
        names = view.entryNames
        served = ServedNames(view)
        preserved = served.withheld.preserved
        configuration = view.configuration
        revision = registry.revision
        results = registry.localHealth.results
        failoverServices = Self.failoverServices(in: registry)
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
        // These are current, so they replace what the feed has for the same instances.
        let affected: [Entry] =
            (details?.takeAffectedInstances(after: update.batches) ?? []) + takeChangedPolicies(update.batches)
            + takeChangedLeases()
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
        let checked: [Entry] = takeChangedResults().compactMap { registry.entry(namespace: .default, id: $0) }
        for instance in (affected + checked).compactMap(exported) { puts[instance.key] = instance }
        return removals.subtracting(puts.keys).map(ExportMessage.remove) + puts.values.map(ExportMessage.put)
    }

    private static func failoverServices(in registry: Registry) -> Set<String> {
        let entries: [Entry] = registry.range(namespace: .default.with(.policies), lower: [], upper: nil).entries
        return Set(RoutingPolicy.list(entries).filter(\.policy.failover).map(\.service))
    }

    /// Returns the instances of the services that have gained or lost `failover`.
    private mutating func takeChangedPolicies(_ batches: [ChangeBatch]) -> [Entry] {
        let policies: Namespace = .default.with(.policies)
        guard batches.contains(where: { $0.changes.contains { $0.namespace == policies } }) else { return [] }
        let old: Set<String> = exchange(&failoverServices, with: Self.failoverServices(in: registry))
        return old.symmetricDifference(failoverServices).flatMap {
            registry.instances(namespace: .default, ofServiceInAnyCase: $0)
        }
    }

    private mutating func takeChangedResults() -> Set<String> {
        let old: [String: [CheckResult]] = results.byInstance[.default] ?? [:]
        results = registry.localHealth.results
        let new: [String: [CheckResult]] = results.byInstance[.default] ?? [:]
        return Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }
    }

    /// Returns the instances that have started or stopped being preserved.
    private mutating func takeChangedLeases() -> [Entry] {
        let old: Set<EntryKey> = exchange(&preserved, with: served.withheld.preserved)
        guard old != preserved else { return [] }
        return old.symmetricDifference(preserved).compactMap {
            $0.namespace == .default ? registry.entry(namespace: .default, key: $0.key) : nil
        }
    }

    private func exported(_ entry: Entry?) -> ExportedInstance? {
        guard let entry, let service = entry.indexedService?.lowercased(), patterns.includes(service: service),
            var instance = ExportedInstance(results.shown(entry), names: names, configuration)
        else { return nil }
        instance.hasFailover = failoverServices.contains(service)
        instance.isPreserved = preserved.contains(EntryKey(entry.namespace, entry.key))
        instance.details = details?.details(of: entry, showing: results)
        return instance
    }
}
