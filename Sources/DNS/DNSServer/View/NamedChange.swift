import RegistryStore

/// A registry change with its affected names and addresses precomputed. That takes longer than updating the tree and
/// needs no lock.
struct NamedChange {
    let change: Change
    /// The names of the previous and of the current entry.
    let before, after: [[UInt8]]
    let addressBefore, addressAfter: ServiceHost?
    let hasSameRecords: Bool
    /// The names that the previous and the current entry reserve; both are empty if they are known to be equal.
    let released, reserved: [Reservation]

    init(_ change: Change, _ names: EntryNames) {
        self.change = change
        hasSameRecords = change.hasSameRecords
        let isSameKey = change.previous.map(Self.isPlainKey) == true && change.current.map(Self.isPlainKey) == true
        if hasSameRecords || isSameKey {
            (released, reserved) = ([], [])
        } else {
            released = change.previous.map(names.reservations) ?? []
            reserved = change.current.map(names.reservations) ?? []
        }
        after = change.current.map { names.names(of: $0) } ?? []
        addressAfter = change.current.flatMap { names.reverseAddress(of: $0) }
        guard let previous = change.previous else {
            (before, addressBefore) = ([], nil)
            return
        }
        if hasSameRecords {
            (before, addressBefore) = (after, addressAfter)
        } else {
            before = change.current.map { names.areSame(previous, $0) } ?? false ? after : names.names(of: previous)
            addressBefore = names.reverseAddress(of: previous)
        }
    }

    /// Whether the entry has a host but no instance data, so that its reservations depend only on its key.
    private static func isPlainKey(_ entry: Entry) -> Bool { entry.instance == nil && entry.host != nil }

    /// Whether the change is an update that leaves the entry's names and address the same.
    var isInPlace: Bool {
        change.previous != nil && change.current != nil && before == after && addressBefore == addressAfter
    }
}
