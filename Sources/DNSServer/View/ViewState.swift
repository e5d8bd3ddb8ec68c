import Basics
import DNSWire
import RegistryStore

/// Everything the view's lock protects: the tree of registrations, the zones, the reverse index.
struct ViewState {
    var tree: ViewTree
    /// Made beside the one before it, and swapped.
    var zones: ZoneTable
    let names: EntryNames
    /// Registrations of the dialects by their address, those of all tenants.
    var reverse = AddressIndex()
    /// Counts changes the DNS can see; answers that depend on several names carry it.
    var changes: UInt64 = 0
    /// The most names that a reader has looked at under one hold of the lock.
    var greatestLook = 0
    /// False while the registry waits for its first content.
    var hasContent = true
    private var asked = AskedNames.Use()
    /// Removals that are done in parts; each belongs to a writer that waits for them.
    private var postponed: [ArraySlice<Change>] = []
    private let clock: RegistryClock

    init(names: EntryNames, zones: ZoneTable, tree: ViewTree, clock: RegistryClock) {
        self.clock = clock
        self.names = names
        self.zones = zones
        self.tree = tree
    }

    // MARK: changes of the registry

    /// Leaves removals to `removeSome`. They stay right whatever comes in between, since they name the entries that go:
    /// a key may have a new one by then.
    mutating func postpone(_ removals: [Change]) { postponed.append(removals[...]) }

    /// Does a part of what is postponed, so that others get the lock in between.
    ///
    /// - Returns: whether the DNS sees a difference; nil when nothing was left.
    mutating func removeSome() -> Bool? {
        guard let last = postponed.popLast() else { return nil }
        let part = last.prefix(Self.removalsAtOnce)
        if part.count < last.count { postponed.append(last[part.endIndex...]) }
        return apply(part)
    }

    private static let removalsAtOnce = 100

    /// Applies changes in their order. Whether the DNS sees a difference.
    mutating func apply(_ changes: ArraySlice<Change>) -> Bool {
        tree.upcomingChange = self.changes &+ 1
        if changes.count >= Self.longCount, reverse.isEmpty, changes.allSatisfy({ $0.previous == nil }) {
            return add(changes)
        }
        var isVisible = false
        for change in changes { isVisible = apply(NamedChange(change, names)) || isVisible }
        tree.removeEmptied()
        return isVisible
    }

    /// The same of those whose names are worked out.
    mutating func apply(_ changes: ArraySlice<NamedChange>) -> Bool {
        tree.upcomingChange = self.changes &+ 1
        var isVisible = false
        for change in changes { isVisible = apply(change) || isVisible }
        tree.removeEmptied()
        return isVisible
    }

    /// Registrations from which on it pays to use more than one thread.
    static let longCount = 10_000
    private static let namesAtOnce = 4_096

    /// Fills the view when there is nothing yet. Names are made on other threads, and so is the index of addresses.
    private mutating func add(_ changes: ArraySlice<Change>) -> Bool {
        let (names, made) = (names, tree.names)
        let byAddress = Ahead {
            var reverse = AddressIndex(capacity: changes.count)
            // Looked at where they lie: copies would touch every entry.
            let changes = changes.span
            for index in changes.indices {
                guard let entry = changes[index].current, let address = names.reverseAddress(of: entry) else {
                    continue
                }
                reverse.change(address) { $0.insert(entry) }
            }
            return reverse
        }
        let partCount = (changes.count + Self.namesAtOnce - 1) / Self.namesAtOnce
        let parts = AheadParts(count: partCount) { number in
            var part: [(entry: Entry, name: NewName)] = []
            var reservations: [Reservation: UInt32] = [:]
            let changes = changes.span
            let start = number * Self.namesAtOnce
            let end = Swift.min(start + Self.namesAtOnce, changes.count)
            part.reserveCapacity(end - start)
            for index in start..<end {
                guard let entry = changes[index].current else { continue }
                for name in names.names(of: entry) { part.append((entry, made.make(name))) }
                for reservation in names.reservations(of: entry) { reservations[reservation, default: 0] += 1 }
            }
            return (part, reservations)
        }
        var hasRoom = false
        for (part, reservations) in parts {
            for (reservation, count) in reservations {
                let changed = tree.reserved.hold(reservation, count: count)
                _ = tree.reservationsDidChange(changed)
            }
            if !hasRoom { tree.reserve(part.count * partCount) }
            hasRoom = true
            let names = part.span
            for index in names.indices { tree.insert(names[index].entry, at: names[index].name) }
            Ahead.free(part)
        }
        reverse = byAddress.take()
        return true
    }

    /// Applies one change. Whether the DNS sees a difference.
    private mutating func apply(_ named: NamedChange) -> Bool {
        let change = named.change
        guard !named.keepsRecords else { return replaceEqual(named) }
        if let previous = change.previous {
            for name in named.before where !named.after.contains(name) { tree.remove(previous, at: name) }
            if let address = named.addressBefore { reverse.change(address) { _ = $0.remove(previous) } }
        }
        if let current = change.current {
            for name in named.after {
                if let previous = change.previous, named.before.contains(name) {
                    tree.replace(previous, by: current, at: name, keepsAnswers: false)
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
    mutating func updateReservations(holding held: [Reservation], releasing released: [Reservation]) -> Bool {
        let now = clock.monotonicMilliseconds
        var changed: [[UInt8]] = []
        for reservation in held { changed += tree.reserved.hold(reservation) }
        for reservation in released { changed += tree.reserved.release(reservation, now: now) }
        return tree.reservationsDidChange(changed)
    }

    /// Releases some of the names whose retention has expired.
    ///
    /// - Returns: whether any response changes; nil if nothing was due.
    mutating func expireSomeReservations(now: Int64) -> Bool? {
        guard let names = tree.reserved.expire(now: now, count: Self.removalsAtOnce) else { return nil }
        tree.upcomingChange = changes &+ 1
        return tree.reservationsDidChange(names)
    }

    /// The entry object is another one, what the DNS says at its names is the same unless the lease is. Answers that
    /// are made when asked, such as those for Consul's names, may say more of it.
    private mutating func replaceEqual(_ named: NamedChange) -> Bool {
        guard let previous = named.change.previous, let current = named.change.current else { return false }
        let sameLease = previous.deadlineSlot == current.deadlineSlot
        for name in named.after { tree.replace(previous, by: current, at: name, keepsAnswers: sameLease) }
        if let address = named.addressAfter {
            reverse.change(address) { if $0.remove(previous) { $0.insert(current) } }
        }
        return current.isAnswered && (!sameLease || named.change.contentChanged)
    }

    // MARK: readers

    /// Publishes an answer at the name that was asked for: at its node in the tree, or else at that in its zone's file;
    /// that to a wildcard at the node above it, and one that nothing has at its place in `others`. False when something
    /// that it rests on has changed since `base`; then the answer is not published.
    mutating func publish(
        _ answer: AnswerBlock, _ lookup: Lookup, at place: Resolver.Place, _ base: DNSView.Base, _ others: AskedNames
    ) -> Bool {
        guard zones === base.zones, tree.table.find(lookup.question) == lookup.node else { return false }
        if lookup.dependsOnOthers || place.isAsked, changes != base.changes { return false }
        if place.isAsked {
            return lookup.node == nil && tree.makeRoom(for: answer, zones)
                && others.publish(answer, at: lookup.question, &asked, changes, &tree.retired, tree.epochs)
        }
        let node = place.isWildcard ? place.node : lookup.node
        guard let name = node ?? place.file?.node else { return false }
        // This also says that the node is in the tree.
        if let node, !tree.isUnchanged(node, since: base.changes) { return false }
        guard tree.makeRoom(for: answer, zones) else { return false }
        name.publish(answer, &tree.retired, tree.epochs)
        return true
    }

    /// Registrations of the dialects with an address, at most as many as a sample has: of more another part each time.
    func entries(at address: ServiceHost) -> (entries: [Entry], isWhole: Bool) {
        let entries = reverse[address].entries
        guard entries.count > ViewTree.sampleMembers else { return (entries, true) }
        let start = Int.random(in: 0...(entries.count - ViewTree.sampleMembers))
        return (Array(entries[start..<(start + ViewTree.sampleMembers)]), false)
    }
}
