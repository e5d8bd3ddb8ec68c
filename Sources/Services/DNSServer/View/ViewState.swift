import Basics
import DNSWire
import RegistryStore

/// Everything the view's lock protects: the tree of registrations, the zones, the reverse index.
package struct ViewState {
    package var tree: ViewTree
    /// The current zone table, which is replaced as a whole.
    var zones: ZoneTable
    let names: EntryNames
    /// The instances of all tenants by address.
    var reverse = AddressIndex()
    /// The number of changes visible in the DNS. Responses with `Dependencies` are stamped with it.
    var changes: UInt64 = 0
    /// The largest number of names visited by one tree read.
    var maxReadSteps = 0
    /// Whether the registry has been loaded.
    var hasContent = true
    var failing = FailingInstances()
    /// The instances of each service that resolve although their lease has expired. There are no zeros.
    var preservedCounts: [ServiceKey: Int] = [:]
    var absent: AbsentInstances
    /// That of the configuration that the current zones were built with.
    var localities: LocalityMap
    let sites: PeerSites?
    private(set) var updateSerials = UpdateSerials()
    /// Nil in a replica, which sends no negative responses.
    private(set) var unavailable: UnavailableNames.Index?
    /// The services whose fail-open threshold must be evaluated at the end of the current batch.
    var unsettled: Set<ServiceKey> = []
    var synthesizedUse = SynthesizedNames.Usage()
    /// See `NameScheme.readsHealth`.
    private let readsHealth: Bool
    /// Large batches of removals that are applied in parts. Each belongs to a writer that is waiting for it.
    private var postponed: [ArraySlice<Change>] = []
    private let clock: RegistryClock

    init(
        names: EntryNames, zones: ZoneTable, tree: ViewTree, unavailable: UnavailableNames.Index?,
        absent: AbsentInstances, localities: LocalityMap, sites: PeerSites?, readsHealth: Bool, clock: RegistryClock
    ) {
        self.readsHealth = readsHealth
        self.sites = sites
        self.absent = absent
        self.localities = localities
        self.unavailable = unavailable
        self.clock = clock
        self.names = names
        self.zones = zones
        self.tree = tree
    }

    // MARK: Registry changes

    /// Queues removals for `removeSome`. They refer to specific entries, so they stay correct if a key is written again
    /// meanwhile.
    mutating func postpone(_ removals: [Change]) { postponed.append(removals[...]) }

    /// Applies one part of the queued removals, so that the lock can be released between parts.
    ///
    /// - Returns: Whether the change is visible in the DNS, or nil if nothing was left.
    mutating func removeSome() -> Bool? {
        guard let last = postponed.popLast() else { return nil }
        let part = last.prefix(Self.removalsPerLock)
        if part.count < last.count { postponed.append(last[part.endIndex...]) }
        return apply(part)
    }

    static let removalsPerLock = 100

    /// Applies changes in order and returns whether they are visible in the DNS.
    mutating func apply(_ changes: ArraySlice<Change>) -> Bool {
        tree.upcomingChange = self.changes &+ 1
        if changes.count >= Self.longCount, reverse.isEmpty, changes.allSatisfy({ $0.previous == nil }) {
            return add(changes)
        }
        var isVisible = false
        for change in changes { isVisible = apply(NamedChange(change, names)) || isVisible }
        return finishBatch() || isVisible
    }

    /// Applies changes whose names are precomputed, and returns whether they are visible in the DNS.
    mutating func apply(_ changes: ArraySlice<NamedChange>) -> Bool {
        tree.upcomingChange = self.changes &+ 1
        var isVisible = false
        for change in changes { isVisible = apply(change) || isVisible }
        return finishBatch() || isVisible
    }

    /// Does the work that is needed once per batch, and returns whether it is visible in the DNS.
    private mutating func finishBatch() -> Bool {
        let crossesThreshold = settleFailOpen()
        let changesPolicy = tree.invalidateChangedPolicies()
        tree.removeEmptied()
        tree.removeEmptiedDynamicNames()
        return crossesThreshold || changesPolicy
    }

    /// The batch size from which using several threads pays off.
    static let longCount = 10_000
    private static let namesPerPart = 8_192

    /// Bulk-loads an empty view. The names and the address index are computed on other threads.
    private mutating func add(_ changes: ArraySlice<Change>) -> Bool {
        let (names, registeredNames) = (names, tree.names)
        let byAddress = BackgroundResult {
            var reverse = AddressIndex(capacity: changes.count)
            // Use a span, because copying would retain every entry.
            let changes = changes.span
            for index in changes.indices {
                guard let entry = changes[index].current, entry.isAnswered,
                    let address = names.possibleAddress(of: entry)
                else { continue }
                reverse.change(address) { $0.insert(entry) }
            }
            return reverse
        }
        let bounds: [Int] = [0] + changes.cuts(names: Self.namesPerPart) + [changes.count]
        let partCount: Int = bounds.count - 1
        let parts = PrefetchingSequence(count: partCount) { number in
            var part: [(entry: Entry, name: NewName)] = []
            var reservations: [Reservation: UInt32] = [:]
            var indexed: [Change] = []
            let changes = changes.span
            let (start, end): (Int, Int) = (bounds[number], bounds[number + 1])
            part.reserveCapacity(end - start)
            for index in start..<end {
                guard let entry = changes[index].current else { continue }
                if !entry.isAnswered, changes[index].isIndexedByKey || entry.isUnavailable || entry.isUnresolvedInstance
                {
                    indexed.append(changes[index])
                    continue
                }
                for name in names.names(of: entry) { part.append((entry, registeredNames.make(name))) }
                for reservation in names.reservations(of: entry) { reservations[reservation, default: 0] += 1 }
            }
            return (part, reservations, indexed)
        }
        var hasRoom = false
        var indexed: [Change] = []
        for (part, reservations, more) in parts {
            indexed += more
            for (reservation, count) in reservations {
                let changed = tree.reserved.hold(reservation, count: count)
                _ = tree.reservationsDidChange(changed)
            }
            if !hasRoom { tree.reserve(part.count * partCount) }
            hasRoom = true
            let names = part.span
            for index in names.indices { tree.insert(names[index].entry, at: names[index].name) }
            BackgroundResult.free(part)
        }
        reverse = byAddress.take()
        for change in indexed { _ = apply(NamedChange(change, names)) }
        if !failing.isEmpty { unsettled.formUnion(tree.policies.keys) }
        _ = finishBatch()
        return true
    }

    /// Applies one change and returns whether it is visible in the DNS.
    private mutating func apply(_ named: NamedChange) -> Bool {
        if let dynamic = named.dynamic { return apply(dynamic) }
        if named.change.isConfinement { return tree.applyConfinement(named.change) }
        let isVisible = named.affectsPolicies ? applyPolicyChange(named) : applyRecords(named)
        noteForFailOpen(named.change)
        let now = clock.monotonicMilliseconds
        let changesZones: Bool = updateAbsentInstances(named, now: now)
        if unavailable == nil { tree.countUnavailableNames(after: named.change) }
        return unavailable?.apply(named, &tree, zones, now: now) == true || isVisible || changesZones
    }

    private mutating func apply(_ change: DynamicChange) -> Bool {
        guard tree.apply(change) else { return false }
        if let name = (change.current ?? change.previous)?.owner.wire,
            let zone = zones.zone(containing: name, tree.table)
        {
            updateSerials.noteChange(inZone: zone.authority.apex, unixSeconds: clock.unixMilliseconds() / 1000)
        }
        return true
    }

    /// Updates the tree, the reverse index and the reservations, and returns whether that is visible in the DNS.
    mutating func applyRecords(_ named: NamedChange) -> Bool {
        let change = named.change
        guard !named.hasSameRecords else { return replaceEqual(named) }
        let hasMany = min(named.before.count, named.after.count) > EntryNames.maxSearchedNames
        let retained: Set<[UInt8]>? = hasMany ? Set(named.before).intersection(named.after) : nil
        if let previous = change.previous {
            for name in named.before where !(retained?.contains(name) ?? named.after.contains(name)) {
                tree.remove(previous, at: name)
            }
            if let address = named.addressBefore { reverse.change(address) { _ = $0.remove(previous) } }
        }
        if let current = change.current {
            for name in named.after {
                if let previous = change.previous, retained?.contains(name) ?? named.before.contains(name) {
                    tree.replace(previous, by: current, at: name, retainsResponses: false)
                } else {
                    tree.insert(current, at: tree.names.make(name))
                }
            }
            if let address = named.addressAfter { reverse.change(address) { $0.insert(current) } }
        }
        return updateReservations(named) || !named.before.isEmpty || !named.after.isEmpty
            || named.addressBefore != nil || named.addressAfter != nil
    }

    /// Returns whether any response changes.
    private mutating func updateReservations(_ named: NamedChange) -> Bool {
        named.reserved != named.released && updateReservations(holding: named.reserved, releasing: named.released)
    }

    /// Adds and removes one holder for each reservation. Returns whether any response changes.
    mutating func updateReservations(
        holding acquired: [Reservation], releasing released: [Reservation], retains: Bool = true
    ) -> Bool {
        let now = clock.monotonicMilliseconds
        var changed: [[UInt8]] = []
        for reservation in acquired { changed += tree.reserved.hold(reservation) }
        for reservation in released { changed += tree.reserved.release(reservation, retains: retains, now: now) }
        return tree.reservationsDidChange(changed)
    }

    /// Releases some of the names whose retention has expired.
    ///
    /// - Returns: whether any response changes; nil if nothing was due.
    mutating func expireSomeReservations(now: Int64) -> Bool? {
        tree.upcomingChange = changes &+ 1
        if let isVisible = unavailable?.expire(now: now, count: Self.removalsPerLock, &tree, zones) { return isVisible }
        if let isVisible = forgetSomeExpiries(now: now) { return isVisible }
        return tree.reserved.expire(now: now, count: Self.removalsPerLock).map { tree.reservationsDidChange($0) }
    }

    /// Replaces an entry whose records are unchanged. Its cached responses survive unless the lease changed.
    /// Synthesized responses, such as Consul's, may depend on other fields, and are invalidated unless only a state of
    /// health has changed that none of them reads.
    private mutating func replaceEqual(_ named: NamedChange) -> Bool {
        guard let previous = named.change.previous, let current = named.change.current else { return false }
        let sameLease = previous.deadlineSlot == current.deadlineSlot
        for name in named.after { tree.replace(previous, by: current, at: name, retainsResponses: sameLease) }
        if let address = named.addressAfter {
            reverse.change(address) { if $0.remove(previous) { $0.insert(current) } }
        }
        guard named.isServed, sameLease else { return named.isServed }
        guard named.change.contentChanged, readsHealth || !named.change.changesOnlyHealth else { return false }
        for name in named.after { tree.invalidateDependents(of: name) }
        return true
    }

    // MARK: Reading

    /// Caches a response, or returns false if its inputs have changed since `base` or there is no room.
    ///
    /// It is stored at the query name's tree node or placeholder, or else its zone file node. That of a wildcard or a
    /// `ZoneName` is stored at the base node, and a synthesized one in `synthesizedNames`.
    mutating func publish(
        _ answer: AnswerBlock, _ lookup: Lookup, at location: NameLocation, _ base: DNSView.Base,
        _ synthesizedNames: SynthesizedNames
    ) -> Bool {
        guard zones === base.zones, tree.table.find(lookup.queryName) == lookup.node else { return false }
        let response: AnswerBlock = LocalAnswer(answer)?.response ?? answer
        guard response.isCurrent(changes: changes, tree.scopeChanges, now: .min) else { return false }
        if lookup.readsUnavailableNames, unavailable?.lastChange ?? 0 > base.changes { return false }
        if let kind = location.synthesized {
            return lookup.node == nil && synthesizedNames.publish(answer, at: lookup.queryName, of: kind, &self)
        }
        let node = location.isWildcard || location.namedZone != nil ? location.node : lookup.node
        guard let name = node ?? location.file?.node else { return false }
        // This also checks that the node is still in the tree.
        if let node, !node.isPlaceholder, !tree.isUnchanged(node, since: base.changes) { return false }
        if tree.mayHaveChangedRecords(at: lookup.queryName, read: location.dynamic, since: base.changes) {
            return false
        }
        guard tree.makeRoom(for: answer, zones) else { return false }
        name.publish(answer, &tree.retired, tree.epochs)
        return true
    }

    /// Returns the instances with an address, or a random sample if there are too many.
    func entries(at address: ServiceHost) -> (entries: [Entry], isWhole: Bool) {
        let entries = reverse[address].entries
        guard entries.count > ViewTree.sampleMembers else { return (entries, true) }
        // A replica must give the same records on every node.
        let start = tree.changeLog == nil ? Int.random(in: 0...(entries.count - ViewTree.sampleMembers)) : 0
        return (Array(entries[start..<(start + ViewTree.sampleMembers)]), false)
    }
}
