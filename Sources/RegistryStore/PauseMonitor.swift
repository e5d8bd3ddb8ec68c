/// Detects that the process was paused or the machine was suspended, during which no client could renew a lease.
package struct PauseMonitor: Sendable {
    private let minPause: Int64
    private var last: Int64?

    /// - Parameter minPause: The time between two checks, in milliseconds, above which the gap counts as a pause.
    package init(minPause: Int64 = 1_000) { self.minPause = minPause }

    /// Returns the milliseconds since the previous call if they amount to a pause, and otherwise nil.
    ///
    /// Call this several times a second with the registry's monotonic time, before expiring leases at that same time.
    package mutating func check(now: Int64) -> Int64? {
        defer { last = now }
        guard let last, now &- last > minPause else { return nil }
        return now &- last
    }
}
