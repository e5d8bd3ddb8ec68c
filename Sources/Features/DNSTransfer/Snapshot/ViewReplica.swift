import DNSServer
import DNSWire
import RegistryStore

/// A private copy of the view that changes only in `catchUp`. It shares the entries, the zone files and the hosts files
/// with the original, but has its own tree.
///
/// One thread at a time both writes and reads it, so reading needs no epoch.
final class ViewReplica {
    /// What `catchUp` has changed.
    struct Changes {
        var tree = TreeChangeLog()
        /// Whether any name of any zone may be affected.
        var affectsEverything = false
    }

    let view: DNSView
    /// The leases of the view's entries.
    private(set) var leases: LeaseLengths = .empty
    private let original: DNSView
    private let registry: Registry
    private let queue: ChangeQueue
    /// The state of the original that was copied last.
    private var configurationCount: UInt64?
    private var zones: [ServedZone] = []
    private var hosts: (any HostsLookup)?
    private var services = KubernetesServices.State()

    init(of original: DNSView, registry: Registry, clock: RegistryClock, queue: ChangeQueue) {
        self.original = original
        self.registry = registry
        self.queue = queue
        // The zones are shared, and their names were hashed with this seed.
        view = DNSView(
            configuration: original.configuration, layout: registry.layout, seed: original.table.seed,
            retainedNames: original.readTree { $0.reserved.limit }, clock: clock, isReplica: true)
        view.readTree { $0.reserved.listed = [] }
        view.restoreReservations(from: registry)
        registry.addObserver(queue)
    }

    deinit { queue.close() }

    /// Applies everything that has happened to the original. Returns nil if the replica has missed changes, in which
    /// case it must be replaced.
    func catchUp() -> Changes? {
        let (lengths, taken) = registry.leaseLengths { [queue] in queue.take() }
        guard var batches = taken?[...] else { return nil }
        var changes = Changes(affectsEverything: copyConfigurationAndZones())
        copyKubernetesServices()
        var dynamicNames: [[UInt8]] = []
        while let batch = batches.popFirst() {
            view.registryDidChange(batch)
            view.finishLongBatch()
            guard !changes.affectsEverything else { continue }
            for change in batch.changes where change.isDynamic {
                guard let name = (change.current ?? change.previous).flatMap({ DynamicRecord($0) })?.owner.wire else {
                    continue
                }
                dynamicNames.append(name)
                // A wildcard affects the aliases and the reserved names that it may cover.
                let isAddedOrRemoved = change.current == nil || change.previous == nil
                if isAddedOrRemoved, TreeName.hasWildcardLabel(name) { changes.affectsEverything = true }
            }
        }
        for lease in lengths.resized(since: exchange(&leases, with: lengths)) {
            let entries: [Entry] = registry.keys(of: lease)
            view.readTree { tree in for entry in entries { tree.logChange(of: entry) } }
        }
        view.reclaim()
        // The first call loads the whole registry, which is not worth logging.
        changes.tree = view.readTree { tree in
            defer { tree.changeLog = TreeChangeLog() }
            return tree.changeLog ?? TreeChangeLog()
        }
        changes.tree.names.formUnion(dynamicNames)
        return changes
    }

    /// Returns whether anything has changed besides the content of zone files.
    private func copyConfigurationAndZones() -> Bool {
        // Read the count first, so that a concurrent reload is seen again by the next call.
        let count = original.configurationCount
        let table = original.base.zones
        var affectsEverything = count != configurationCount
        if affectsEverything {
            view.use(original.configuration)
            configurationCount = count
        }
        let served = table.zones.compactMap(\.self)
        if !served.elementsEqual(zones, by: ===) {
            if served.map(\.authority.apex) != zones.map(\.authority.apex) { affectsEverything = true }
            view.setZones(served)
            view.changeAuthority(rebuilding: false) { $0.serverAddresses = table.authoritySettings.serverAddresses }
            zones = served
        }
        if table.hosts !== hosts {
            view.setHosts(table.hosts)
            (hosts, affectsEverything) = (table.hosts, true)
        }
        return affectsEverything
    }

    private func copyKubernetesServices() {
        let current = original.kubernetesServices.state
        guard current.version != services.version else { return }
        for service in current.services.symmetricDifference(services.services) {
            view.setKubernetesService(
                service.name, namespace: service.namespace, exists: current.services.contains(service))
        }
        services = current
    }
}
