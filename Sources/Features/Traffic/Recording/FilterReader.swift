import DNSServer

/// Moves the counts of one thread's `LookupFilter` into the tables.
struct FilterReader: Sendable {
    /// The state of a slot up to which its lookups have been added, and the rows that they count for.
    private typealias Slot = (counter: LookupFilter.Counter, account: TrafficTables.Account)

    /// The memory for each slot of the filter.
    static let slotBytes: Int = MemoryLayout<Slot?>.stride + MemoryLayout<Int32>.stride

    let filter: LookupFilter
    /// Empty until the thread has answered a query.
    private var slots: [Slot?] = []
    /// The slots that have ever been taken, so that a node with little traffic reads few counters.
    private var used: [Int32] = []

    init(_ filter: LookupFilter) { self.filter = filter }

    /// Adds the lookups that have taken over a slot.
    mutating func takeReports(into tables: inout TrafficTables, classifier: @autoclosure () -> NameClassifier) {
        filter.takeReports { report, name in
            if slots.isEmpty { slots = Array(repeating: nil, count: filter.slotCount) }
            let (slot, time): (Int, Int64) = (Int(report.slot), report.counter.time)
            if report.replaced.isUnused { used.append(report.slot) }
            advance(slot, to: report.replaced, &tables)
            let meaning: NameMeaning = classifier().meaning(of: name, outcome: report.outcome) {
                tables.callers.services.rows[$0.hash] != nil
            }
            let account: TrafficTables.Account? = tables.open(
                name, meaning, client: report.client, isResolver: report.isFromResolver, at: time)
            if let account { tables.add(Int(report.weight), to: account, at: time, isSample: report.weight > 1) }
            slots[slot] = account.map { (report.counter, $0) }
        }
    }

    /// Adds the repeated lookups.
    mutating func takeCounts(into tables: inout TrafficTables) {
        for slot in used { advance(Int(slot), to: filter.counter(at: Int(slot)), &tables) }
    }

    private mutating func advance(_ slot: Int, to counter: LookupFilter.Counter, _ tables: inout TrafficTables) {
        guard let (known, account) = slots[slot], let lookups = counter.lookups(since: known), lookups > 0 else {
            return
        }
        tables.add(lookups, to: account, at: counter.time)
        slots[slot] = (counter, account)
    }
}
