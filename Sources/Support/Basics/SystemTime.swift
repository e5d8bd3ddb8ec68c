import Glibc

/// The system's clocks.
package enum SystemTime {
    /// Reads `CLOCK_BOOTTIME`. Unlike `CLOCK_MONOTONIC` it advances while the machine is suspended, so
    /// `PauseMonitor` detects a suspend like any other pause.
    package static func monotonicMilliseconds() -> Int64 { milliseconds(CLOCK_BOOTTIME) }

    /// `CLOCK_REALTIME`, milliseconds since 1970-01-01 UTC.
    package static func unixMilliseconds() -> Int64 { milliseconds(CLOCK_REALTIME) }

    /// Reads `CLOCK_REALTIME` in nanoseconds since 1970, for timestamps that are also used to measure durations.
    package static func unixNanoseconds() -> Int64 {
        let time = time(CLOCK_REALTIME)
        return Int64(time.tv_sec) &* 1_000_000_000 &+ Int64(time.tv_nsec)
    }

    private static func milliseconds(_ clock: clockid_t) -> Int64 {
        let time = time(clock)
        return Int64(time.tv_sec) &* 1000 &+ Int64(time.tv_nsec) / 1_000_000
    }

    private static func time(_ clock: clockid_t) -> timespec {
        var time = timespec()
        // SAFETY: `time` is a live local that the call fills; it fails only for clocks that do not exist.
        unsafe clock_gettime(clock, &time)
        return time
    }
}
