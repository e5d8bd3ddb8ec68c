import Basics
import RegistryStore

/// The leases that `LeaseLengthFetcher` reads again, by the time at which they are due.
struct LeaseRechecks {
    struct Recheck: HeapElement {
        let lease: LeaseID
        /// In monotonic milliseconds.
        let due: Int64
        /// Whether the mirror has been given a deadline that is about to pass.
        var isEnding: Bool = false

        func precedes(_ other: Recheck) -> Bool { due < other.due }
    }

    /// The count stays below twice the number of live leases plus this.
    static let slack: Int = 1_024

    private var heap = Heap<Recheck>()
    private var leases: Set<LeaseID> = []
    private var pruneCount: Int = slack

    var count: Int { heap.count }

    /// Adds a recheck unless the lease has one. Drops the leases that have ended whenever the count has doubled.
    mutating func add(_ recheck: Recheck, isLive: (LeaseID) -> Bool) {
        if leases.insert(recheck.lease).inserted { heap.update(recheck) }
        guard count >= pruneCount else { return }
        var live: [Recheck] = []
        while let next = take(dueAt: .max) { if isLive(next.lease) { live.append(next) } }
        pruneCount = 2 * live.count + Self.slack
        for recheck in live { add(recheck, isLive: isLive) }
    }

    mutating func take(dueAt now: Int64) -> Recheck? {
        guard let first = heap.first, first.due <= now else { return nil }
        heap.removeFirst()
        leases.remove(first.lease)
        return first
    }
}
