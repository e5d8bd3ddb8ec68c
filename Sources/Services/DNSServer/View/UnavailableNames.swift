import DNSWire
import RegistryStore
import Synchronization

/// The names that would return an instance if it were not failing or drained, or if a service's last instance had not
/// just been removed. Negative responses for them get a short TTL, so that resolvers notice a recovery quickly. Readers
/// use the table lock-free.
package final class UnavailableNames: Sendable {
    /// The longest TTL of a negative response for such a name, in seconds.
    package static let maxNegativeTTL: UInt32 = 5

    /// The hashes that the names have in the view's table, in their queryable forms. A collision only shortens a TTL.
    /// The nodes are in the tree's pages.
    let table: NameTable
    private let used: Atomic<Bool> = Atomic(false)

    /// - Parameter seed: The seed of the view's table.
    init(seed: UInt64, answers: AnswerMemory) { table = NameTable(seed: seed, answers: answers) }

    /// Whether the table has ever had a name.
    @inline(__always)
    var isUsed: Bool { used.load(ordering: .acquiring) }

    /// The numbers of unavailable instances at and below one name, by the records that they would have.
    struct Counts: Sendable {
        private var all: Int32 = 0
        private var ipv4: Int32 = 0
        private var ipv6: Int32 = 0
        /// Those with a TXT or MX record, or with a host name, which is an alias for any type.
        private var other: Int32 = 0
        /// How many of `all` have been removed.
        fileprivate var departed: Int32 = 0

        init() {}

        fileprivate init(of registration: Registration) {
            all = 1
            switch registration.host {
            case .ipv4: ipv4 = 1
            case .ipv6: ipv6 = 1
            case .name: (ipv4, ipv6, other) = (1, 1, 1)
            case .none: break
            }
            if registration.mail || !registration.text.isEmpty { other = 1 }
        }

        /// Whether any of the instances is still registered.
        var hasRegistered: Bool { all > departed }

        /// Whether an unavailable instance may have records of a type.
        func has(_ type: RRType) -> Bool {
            switch type {
            case .a: ipv4 > 0
            case .aaaa: ipv6 > 0
            case .srv, .ptr, .any: all > 0
            default: other > 0
            }
        }

        /// Adds `counts` times `sign`, and returns whether that changes the result of `has` for some type.
        fileprivate mutating func add(_ counts: Counts, sign: Int32) -> Bool {
            let before: (Bool, Bool, Bool, Bool) = (all > 0, ipv4 > 0, ipv6 > 0, other > 0)
            all += sign * counts.all
            ipv4 += sign * counts.ipv4
            ipv6 += sign * counts.ipv6
            other += sign * counts.other
            departed += sign * counts.departed
            return before != (all > 0, ipv4 > 0, ipv6 > 0, other > 0)
        }
    }

    /// The writer's side, protected by the view's lock.
    struct Index {
        private let names: UnavailableNames
        /// By the number of the name's node.
        private var counts: [Counts] = []
        private var freeNumbers: [UInt32] = []
        /// The view's change count after the last change that affected a negative TTL.
        private(set) var lastChange: UInt64 = 0
        private(set) var departed: DepartedServices

        /// - Parameter departedNames: The limit on each tenant's names of removed instances.
        init(_ names: UnavailableNames, departedNames: Int) {
            self.names = names
            departed = DepartedServices(limit: departedNames)
        }

        subscript(name: [UInt8]) -> Counts? {
            names.table.find(hash: names.table.hash(name)).map { counts[Int($0.number)] }
        }

        /// Applies a change of the registry, and returns whether it affects a negative TTL.
        ///
        /// Readers don't take the lock, so call this after the entry has been inserted into the tree and before its old
        /// names are pruned. A name is then always in at least one of the two tables.
        mutating func apply(
            _ named: NamedChange, _ tree: inout ViewTree, _ zones: ZoneTable, now: () -> Int64
        ) -> Bool {
            let previous: Entry? = named.change.previous.flatMap { $0.isUnavailable ? $0 : nil }
            let current: Entry? = named.change.current.flatMap { $0.isUnavailable ? $0 : nil }
            guard previous == nil || current == nil || !named.hasSameRecords else { return false }
            var changed: [[UInt8]] = []
            // Add first, so that the names which both entries have stay in the table.
            if let removed = named.change.previous, Self.removesLastInstance(named, tree) {
                changed += depart(removed, &tree, now: now())
            }
            if let current { changed += count(current, sign: 1, &tree) }
            if let previous { changed += count(previous, sign: -1, &tree) }
            return dropResponses(at: changed, &tree, zones)
        }

        /// Stops counting up to `count` removed instances. Returns whether that affects a negative TTL, or nil if none
        /// was due.
        mutating func expire(now: Int64, count: Int, _ tree: inout ViewTree, _ zones: ZoneTable) -> Bool? {
            let expired: [DepartedServices.Departure] = departed.expire(now: now, count: count)
            guard !expired.isEmpty else { return nil }
            let changed: [[UInt8]] = expired.flatMap { self.count($0.counts, at: $0.names, sign: -1, &tree) }
            return dropResponses(at: changed, &tree, zones)
        }

        /// A key that is nested too deeply to reserve a service's name counts as an instance of the name above it.
        private static func removesLastInstance(_ named: NamedChange, _ tree: borrowing ViewTree) -> Bool {
            guard named.released.isEmpty else { return named.released.contains { !tree.reserved.isHeld($0) } }
            guard named.change.current == nil, let parent = named.before.first.flatMap(TreeName.parent) else {
                return false
            }
            return tree.names.node(of: parent).map { tree.memberCount(of: $0) } ?? 0 == 0
        }

        /// Counts a service's last instance after its removal, and returns the names whose negative TTLs may have
        /// changed.
        private mutating func depart(_ entry: Entry, _ tree: inout ViewTree, now: Int64) -> [[UInt8]] {
            let (entryNames, derivedNames) = (tree.entryNames, tree.derivedNames)
            guard let registration: Registration = entry.registration,
                let tenant: Int = entryNames.domains.number(of: entry.namespace)
            else { return [] }
            let added = departed.add(of: tenant, now: now) {
                var own: Counts = Counts(of: registration)
                own.departed = 1
                return .init(names: Array(Self.queryNames(of: entry, entryNames, derivedNames)), counts: own, time: now)
            }
            guard let (new, evicted) = added else { return [] }
            return count(new.counts, at: new.names, sign: 1, &tree)
                + evicted.flatMap { count($0.counts, at: $0.names, sign: -1, &tree) }
        }

        private mutating func dropResponses(at changed: [[UInt8]], _ tree: inout ViewTree, _ zones: ZoneTable) -> Bool {
            for name in changed {
                tree.invalidate(name: name)
                let zone: ServedZone? = zones.zone(containing: name, tree.table)
                zone?.find(name, tree.table)?.node.dropAnswers(&tree.retired, tree.epochs)
            }
            guard !changed.isEmpty else { return false }
            lastChange = tree.upcomingChange
            return true
        }

        /// Counts an entry at each of its names, and returns those whose negative TTLs may have changed.
        private mutating func count(_ entry: Entry, sign: Int32, _ tree: inout ViewTree) -> [[UInt8]] {
            guard let registration: Registration = entry.registration else { return [] }
            let names: Set<[UInt8]> = Self.queryNames(of: entry, tree.entryNames, tree.derivedNames)
            return count(Counts(of: registration), at: names, sign: sign, &tree)
        }

        private mutating func count(
            _ own: Counts, at queryNames: some Sequence<[UInt8]>, sign: Int32, _ tree: inout ViewTree
        ) -> [[UInt8]] {
            var changed: [[UInt8]] = []
            for name in queryNames {
                let hash: UInt64 = names.table.hash(name)
                let node: NameNode = names.table.find(hash: hash) ?? insert(hash, &tree)
                if counts[Int(node.number)].add(own, sign: sign) { changed.append(name) }
                guard !counts[Int(node.number)].has(.any) else { continue }
                counts[Int(node.number)] = Counts()
                freeNumbers.append(node.number)
                names.table.remove(node)
                NameFamily(node).retire(&tree.retired, tree.epochs)
            }
            // Release the capacity that a large outage needed.
            if freeNumbers.count == counts.count { (counts, freeNumbers) = ([], []) }
            return changed
        }

        private mutating func insert(_ hash: UInt64, _ tree: inout ViewTree) -> NameNode {
            names.used.store(true, ordering: .releasing)
            let number: UInt32 = freeNumbers.popLast() ?? UInt32(counts.count)
            if number == counts.count { counts.append(Counts()) }
            let nameless = NameFamily.Member(name: NewName([], hash: hash, kind: .other))
            let node: NameNode = NameFamily.make([nameless], number: number, tree.retired.pages)
            names.table.insert(node, node.hash, &tree.retired, tree.epochs)
            return node
        }

        /// Returns an entry's names, their ancestors up to the domain, and the names derived from both.
        static func queryNames(of entry: Entry, _ names: EntryNames, _ derived: DerivedNames) -> Set<[UInt8]> {
            var found: Set<[UInt8]> = []
            for own in names.possibleNames(of: entry) {
                var next: [UInt8]? = own
                while let name: [UInt8] = next {
                    next = names.domains.isDomain(name) ? nil : TreeName.parent(of: name)
                    guard derived.kind(of: name) != .host else {
                        found.insert(name)
                        continue
                    }
                    if derived.isQueryable(name) { found.insert(name) }
                    found.formUnion(derived.claimed(by: name).map(\.name))
                    if let fallback: [UInt8] = derived.fallbackName(name) { found.insert(fallback) }
                }
            }
            return found
        }
    }
}

extension Entry {
    /// Whether the entry does not resolve and is critical, waiting for its first successful check, or drained.
    var isUnavailable: Bool { !isAnswered && health?.state.isHealthy == false }
}
