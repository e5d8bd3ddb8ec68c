import DNSServer
import DNSWire
import RegistryStore

/// Maintains the records of every transferable zone, by recomputing the names that a change can affect.
struct SnapshotBuilder {
    /// A zone and its current records.
    private struct ZoneState {
        var zone: ServedZone
        /// The targets of the zone file's NS records. Their addresses are glue if they are below a delegation.
        var nameServers: Set<[UInt8]> = []
        var delegations: [[UInt8]: [SnapshotRRset]] = [:]
        var table = RecordTable()
    }

    private let original: DNSView
    private let registry: Registry
    private let stubs: StubMatcher?
    private let clock: RegistryClock
    private let maxQueuedChanges: Int
    private let onChange: @Sendable () -> Void
    private var replica: ViewReplica?
    /// By apex.
    private var zones: [[UInt8]: ZoneState] = [:]
    private var dependencies = NameDependencies()
    /// The dependencies of alias targets, which need not be names of a snapshot.
    private var targetDependencies = NameDependencies()
    private var skippedAliases = 0
    /// The inputs and the result of the previous refresh.
    private var maxRRsetSize = 0
    private var stubZones: Set<OwnerName> = []
    private var previous: [OwnerName: ZoneSnapshot] = [:]

    init(
        view: DNSView, registry: Registry, stubs: StubMatcher?, clock: RegistryClock,
        maxQueuedChanges: Int = ChangeQueue.defaultLimit, onChange: @escaping @Sendable () -> Void
    ) {
        original = view
        self.registry = registry
        self.stubs = stubs
        self.clock = clock
        self.maxQueuedChanges = maxQueuedChanges
        self.onChange = onChange
    }

    /// See `ZoneSnapshotter.refresh`.
    mutating func refresh(maxRRsetSize: Int) -> ZoneSnapshotter.Update? {
        // Read these before the changes, which then include everything that has been loaded.
        guard original.isFilled, original.isRegistryCurrent(now: clock.monotonicMilliseconds()) else { return nil }
        guard registry.completeness.gap == nil, !registry.completeness.has(.unconfirmed) else { return nil }
        // A node that has lost its external store must not overtake the serials of the others with outdated records.
        guard registry.deadlines.maxAnswerSeconds == .max else { return nil }
        let awaitsSource = original.awaitsSource
        var changes = replica?.catchUp()
        if changes == nil {
            replica = nil
            let queue = ChangeQueue(limit: maxQueuedChanges, onChange: onChange)
            replica = ViewReplica(of: original, registry: registry, clock: clock, queue: queue)
            changes = replica?.catchUp()
        }
        guard let replica, var changes else { return nil }
        let view: DNSView = replica.view
        let served = view.base.zones
        let stubZones = Set((stubs?.zoneNames ?? []).filter { served.number(of: $0.wire, view.table) != nil })
        if maxRRsetSize != self.maxRRsetSize || stubZones != self.stubZones { changes.affectsEverything = true }
        (self.maxRRsetSize, self.stubZones) = (maxRRsetSize, stubZones)
        let source = RecordSource(
            view: view, stubs: stubs, deadlines: registry.deadlines, leases: replica.leases, maxRRsetSize: maxRRsetSize)
        apply(changes, source)
        return makeUpdate(source.resolver, awaitsSource: awaitsSource)
    }

    private mutating func apply(_ changes: ViewReplica.Changes, _ source: RecordSource) {
        let served = source.resolver.zones.zones.compactMap(\.self).filter { $0.isTransferable && $0.authority.isKnown }
        let replaced = served.filter { changes.affectsEverything || zones[$0.authority.apex]?.zone !== $0 }
        guard !replaced.isEmpty || !changes.tree.isEmpty || served.count != zones.count else { return }
        let apexes = Set(served.map(\.authority.apex))
        zones = zones.filter { apexes.contains($0.key) }
        var names = AffectedNames(resolver: source.resolver)
        if changes.affectsEverything { dependencies = NameDependencies() } else { names.add(changes.tree) }
        if replaced.isEmpty {
            let (changed, resolver) = (changes.tree.names, source.resolver)
            let affected = targetDependencies.removeAffected(by: changed, resolver)
            for name in dependencies.dependents(of: affected) { names.add(name) }
            for name in dependencies.dependentsOnEverything(after: changed, resolver) { names.add(name) }
        } else {
            targetDependencies = NameDependencies()
            for name in dependencies.all { names.add(name) }
        }
        for zone in replaced {
            let table = zones[zone.authority.apex]?.table ?? RecordTable()
            zones[zone.authority.apex] = ZoneState(zone: zone, nameServers: zone.delegatedNameServers, table: table)
            names.addAll(of: zone, previous: table)
        }
        if !replaced.isEmpty { names.addNamesOutsideSubtrees(of: replaced) }
        let delegations = source.delegations()
        for apex in apexes {
            let (old, new) = (zones[apex]?.delegations ?? [:], delegations[apex] ?? [:])
            for name in Set(old.keys).union(new.keys) where old[name] != new[name] { names.add(name, toZone: apex) }
            zones[apex]?.delegations = new
            recompute(names.takeKeys(ofZone: apex), inZone: apex, source)
        }
    }

    private mutating func recompute(_ keys: consuming SortedKeys, inZone apex: [UInt8], _ source: RecordSource) {
        var keys: SortedKeys = keys
        guard !keys.isEmpty, let state = zones[apex] else { return }
        var table = state.table
        let number = source.resolver.zone(of: apex)
        let aliases = AliasCache(
            maxSteps: AliasCache.maxSteps(nameCount: keys.count), maxRRsetSize: maxRRsetSize, ttl: source.ttl)
        var context = RecordSource.Context(
            zone: state.zone, nameServers: state.nameServers, aliases: aliases, delegations: state.delegations)
        func records(_ key: [UInt8]) -> PackedName? {
            let name = PackedName.name(ofKey: key[...])
            let found = source.records(at: name, in: context)
            // A delegation has the names of the inner zone, whose dependencies it must not replace.
            if found.dependencies != nil || !dependencies.isEmpty && source.resolver.zone(of: name) == number {
                dependencies.set(found.dependencies, of: name)
            }
            return PackedName(key: key, rrsets: found.rrsets)
        }
        // A very large set is represented by its first names in the table, so those are computed before it.
        let large = keys.take { source.hasTooManyMembers(PackedName.name(ofKey: $0[...])) }
        table.update(keys, records: records)
        context.table = table
        table.update(large, records: records)
        zones[apex]?.table = table
        for (target, inputs) in aliases.dependencies { targetDependencies.add(inputs, to: target) }
        skippedAliases += aliases.skippedCount
    }

    private mutating func makeUpdate(_ resolver: Resolver, awaitsSource: Bool) -> ZoneSnapshotter.Update {
        var update = ZoneSnapshotter.Update()
        for case let zone? in resolver.zones.zones where zone.isTransferable {
            let authority = zone.authority
            guard let apex = try? OwnerName(wire: authority.apex) else { continue }
            let isDefaultDomain = authority.isDomain && resolver.domains.owner(of: apex.wire) == Domains.defaultTenant
            let isLoading = awaitsSource && (isDefaultDomain || ReverseName.isReverse(apex.wire))
            guard !isLoading, let table = zones[apex.wire]?.table, let soa = authority.soa else {
                update.unavailable.insert(apex)
                continue
            }
            let snapshot = ZoneSnapshot(
                apex: apex, soa: soa, hasFile: authority.serial != nil, isPresigned: zone.isPresigned,
                table: table)
            update.zones[apex] = snapshot
            if previous[apex]?.hasSameContent(as: snapshot) != true { update.changed.insert(apex) }
        }
        previous = update.zones
        (update.skippedAliases, skippedAliases) = (skippedAliases, 0)
        return update
    }
}

extension ServedZone.Authority {
    fileprivate var soa: Zone.SOA? {
        guard let primary = try? DomainName(wire: mname), let mailbox = try? DomainName(wire: rname) else { return nil }
        let data = SOAData(
            primary: primary, mailbox: mailbox, serial: serial ?? 0, refresh: timers.0, retry: timers.1,
            expire: timers.2, minimum: timers.3)
        return Zone.SOA(data, ttl: ttl)
    }
}

extension ServedZone {
    /// The lowercased targets of all NS records, or none if the zone has no delegations.
    fileprivate var delegatedNameServers: Set<[UInt8]> {
        guard hasCuts else { return [] }
        var targets: Set<[UInt8]> = []
        names.forEach { node in
            guard let set = ZoneNode(zone: self, node: node)[.ns] else { return }
            for index in 0..<set.count { targets.insert(TreeName.folded(rdata(set, index))) }
        }
        return targets
    }
}
