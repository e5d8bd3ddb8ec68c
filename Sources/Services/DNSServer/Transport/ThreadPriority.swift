import CDatagram

/// Raises a DNS thread's scheduling priority while its CPU usage is moderate.
///
/// At normal priority, a thread that wakes soon after running often waits for the current thread to finish: 2 ms for a
/// write of a hundred registrations. A raised priority avoids that. To keep a query flood from starving writes and
/// heartbeats, the thread drops to normal priority at 75% CPU usage, and reconsiders after ten times the measuring
/// interval.
struct ThreadPriority {
    /// The measuring intervals in milliseconds, at raised and at normal priority.
    private static let (short, long): (Int64, Int64) = (50, 500)

    private(set) var isRaised = false
    /// False once the kernel has refused a priority change. No further change is attempted.
    private var isPossible = true
    /// The last measurement: the time in milliseconds and the thread's CPU time in nanoseconds.
    private var last: (now: Int64, ran: Int64)?

    /// Reevaluates the priority. Call this for each batch, with the time in monotonic milliseconds.
    mutating func adjust(now: Int64) {
        let interval = isRaised ? Self.short : Self.long
        if !isPossible || last.map({ now &- $0.now < interval }) ?? false { return }
        guard let wanted = evaluate(now: now, ran: cdatagram_thread_time()), wanted != isRaised else { return }
        isPossible = cdatagram_set_high_priority(wanted ? 1 : 0) == 0
        if isPossible { isRaised = wanted }
    }

    /// Returns whether CPU usage since the last call was below 75%, or nil on the first call.
    ///
    /// - Parameter ran: The thread's total CPU time in nanoseconds.
    mutating func evaluate(now: Int64, ran: Int64) -> Bool? {
        defer { last = (now, ran) }
        return last.map { last in (ran &- last.ran) &* 4 < (now &- last.now) &* 3_000_000 }
    }
}
