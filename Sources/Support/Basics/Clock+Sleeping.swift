extension Clock where Duration == Swift.Duration {
    /// Sleeps until `deadline`. Use it for a long timeout that is often cancelled.
    ///
    /// The runtime retains the timer of a cancelled sleep, about 700 bytes, until its deadline. This method sleeps in
    /// steps that double in length, so a cancelled timer remains no longer than the caller has already waited, or for
    /// half a second.
    ///
    /// - Throws: `CancellationError` if the task is cancelled.
    package func sleepInSteps(until deadline: Instant) async throws {
        let start = now
        var current = start
        repeat {
            let step = max(start.duration(to: current), .milliseconds(500))
            try await sleep(until: min(current.advanced(by: step), deadline), tolerance: nil)
            current = now
        } while current < deadline
    }

    /// Like `sleepInSteps(until:)`, for a duration from now.
    package func sleepInSteps(for duration: Duration) async throws {
        try await sleepInSteps(until: now.advanced(by: duration))
    }
}
