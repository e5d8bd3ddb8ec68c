/// The lengths of all leases at one moment, by slot. It shares its storage with the store until a lease starts, ends or
/// gets another length, so it is cheap to create, retain and compare.
package struct LeaseLengths: Sendable {
    package static let empty: LeaseLengths = LeaseLengths(ids: Column(), lengths: Column())

    let ids: Column<Int64>
    let lengths: Column<Int64>

    /// Returns the length of the lease in a slot, or nil if there is none or a mirror has not read its length yet.
    package func milliseconds(slot: UInt32) -> Int64? {
        guard Int(slot) < lengths.count, lengths[Int(slot)] >= 0 else { return nil }
        return lengths[Int(slot)]
    }

    /// Returns the leases that `earlier` has with another length. Their entries need not have changed.
    package func resized(since earlier: LeaseLengths) -> [LeaseID] {
        lengths.indices(differingFrom: earlier.lengths).filter { ids[$0] != 0 && ids[$0] == earlier.ids[$0] }
            .map { LeaseID(ids[$0]) }
    }
}

extension Registry {
    /// Returns the lengths of the leases, and the result of `read` at the same point between two writes.
    ///
    /// - Parameter read: Runs under the store's lock, like an observer.
    package func leaseLengths<Value: Sendable>(with read: () -> Value) -> (lengths: LeaseLengths, value: Value) {
        locked { ($0.core.leases.allLengths, read()) }
    }
}
