import RegistryStore

/// A change of the registry with the names and addresses that it concerns. To work these out takes longer than the
/// change of the tree, and needs no lock.
struct NamedChange {
    let change: Change
    /// Those of the entry that was there, and of the one that is there now.
    let before, after: [[UInt8]]
    let addressBefore, addressAfter: ServiceHost?
    let keepsRecords: Bool
    /// The names that the previous and the current entry reserve; both are empty if they are known to be equal.
    let released, reserved: [Reservation]

    init(_ change: Change, _ names: EntryNames) {
        self.change = change
        keepsRecords = change.keepsRecords
        let isSameKey = change.previous.map(Self.isPlainKey) == true && change.current.map(Self.isPlainKey) == true
        if keepsRecords || isSameKey {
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
        if keepsRecords {
            (before, addressBefore) = (after, addressAfter)
        } else {
            before = change.current.map { names.areSame(previous, $0) } ?? false ? after : names.names(of: previous)
            addressBefore = names.reverseAddress(of: previous)
        }
    }

    private static func isPlainKey(_ entry: Entry) -> Bool { entry.instance == nil && entry.host != nil }

    /// Whether the same names and the same address lead to it before and after.
    var isInPlace: Bool {
        change.previous != nil && change.current != nil && before == after && addressBefore == addressAfter
    }
}
