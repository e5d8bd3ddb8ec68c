import Synchronization

/// A memory budget that many connections or requests share.
package final class MemoryBudget: Sendable {
    /// Memory that is returned to its budget when the last reference goes away.
    package final class Reservation: Sendable {
        fileprivate let budget: MemoryBudget
        fileprivate let bytes: Int

        fileprivate init(_ bytes: Int, of budget: MemoryBudget) { (self.budget, self.bytes) = (budget, bytes) }

        deinit { budget.release(bytes) }
    }

    private let reserved = Atomic<Int>(0)
    private let ownBytes: Int
    private let lentBytes = Atomic<Int>(0)

    package init(limit: Int) { ownBytes = limit }

    /// The most bytes that can be reserved, including those on loan.
    package var limit: Int { ownBytes + lentBytes.load(ordering: .relaxed) }

    /// The number of bytes currently reserved.
    package var count: Int { reserved.load(ordering: .relaxed) }

    /// The reserved bytes that come from the loan, and that the lender therefore cannot use.
    package var borrowed: Int { max(0, count - ownBytes) }

    /// Sets the size of the loan, by which the limit is raised. Lowering it does not affect existing reservations.
    package func lend(_ bytes: Int) { lentBytes.store(max(0, bytes), ordering: .relaxed) }

    /// Reserves `bytes`. Returns false and reserves nothing if fewer than `spare` bytes would remain.
    package func reserve(_ bytes: Int, leaving spare: Int = 0) -> Bool {
        if reserved.add(bytes, ordering: .relaxed).newValue <= limit - spare { return true }
        release(bytes)
        return false
    }

    /// Like `reserve`, but the result releases the bytes.
    package func reservation(of bytes: Int, leaving spare: Int = 0) -> Reservation? {
        reserve(bytes, leaving: spare) ? Reservation(bytes, of: self) : nil
    }

    package func release(_ bytes: Int) { reserved.subtract(bytes, ordering: .relaxed) }
}
