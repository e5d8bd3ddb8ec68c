import RegistryStore

/// A registry change with its affected names and addresses precomputed. That takes longer than updating the tree and
/// needs no lock.
struct NamedChange {
    let change: Change
    /// The names of the previous and of the current entry.
    let before, after: [[UInt8]]
    let addressBefore, addressAfter: ServiceHost?
    /// Whether the previous and the current entry resolve.
    let wasServed, isServed: Bool
    /// Whether cached responses at the entry's names stay valid, unless its lease has changed. They depend on its
    /// `InstanceCondition` too.
    let hasSameRecords: Bool
    /// See `Change.affectsPolicies`.
    let affectsPolicies: Bool
    /// Set if the entry is a dynamic record. Such an entry has no names in the tree.
    let dynamic: DynamicChange?
    /// The names that the previous and the current entry reserve; both are empty if they are known to be equal.
    let released, reserved: [Reservation]

    /// Assumes that the entry's service is not failing open, which is known only under the lock.
    init(_ change: Change, _ names: EntryNames) {
        self.init(
            change, names, wasServed: change.previous?.isAnswered ?? false,
            isServed: change.current?.isAnswered ?? false)
    }

    init(_ change: Change, _ names: EntryNames, wasServed: Bool, isServed: Bool) {
        self.change = change
        self.wasServed = wasServed
        self.isServed = isServed
        affectsPolicies = change.affectsPolicies
        dynamic = change.isDynamic ? DynamicChange(change, names.domains) : nil
        let staysInCondition: Bool = !isServed || change.previous?.condition == change.current?.condition
        hasSameRecords = wasServed == isServed && staysInCondition && change.hasSameRecordData
        let isSameKey = change.previous.map(Self.isPlainKey) == true && change.current.map(Self.isPlainKey) == true
        if hasSameRecords || isSameKey {
            (released, reserved) = ([], [])
        } else {
            released = change.previous.map(names.reservations) ?? []
            reserved = change.current.map(names.reservations) ?? []
        }
        let served = isServed ? change.current : nil
        after = served.map { names.possibleNames(of: $0) } ?? []
        addressAfter = served.flatMap { names.possibleAddress(of: $0) }
        guard wasServed, let previous = change.previous else {
            (before, addressBefore) = ([], nil)
            return
        }
        if hasSameRecords {
            (before, addressBefore) = (after, addressAfter)
        } else {
            before = served.map { names.areSame(previous, $0) } ?? false ? after : names.possibleNames(of: previous)
            addressBefore = names.possibleAddress(of: previous)
        }
    }

    /// Whether the entry has a host but no instance data, so that its reservations depend only on its key.
    private static func isPlainKey(_ entry: Entry) -> Bool { entry.instance == nil && entry.host != nil }

    /// Whether the change is an update that leaves a registration's names and address the same.
    var isInPlace: Bool {
        change.previous != nil && change.current != nil && before == after && addressBefore == addressAfter
            && dynamic == nil
    }
}

extension ArraySlice<Change> {
    /// Returns the offsets that divide the changes into parts of about `limit` names. An instance has one for each tag.
    func cuts(names limit: Int) -> [Int] {
        var (cuts, names): ([Int], Int) = ([], 0)
        let changes: Span<Change> = span
        for index in changes.indices {
            if names >= limit {
                cuts.append(index)
                names = 0
            }
            names += 1 + ((changes[index].current ?? changes[index].previous)?.instance?.tags.count ?? 0)
        }
        return cuts
    }
}
