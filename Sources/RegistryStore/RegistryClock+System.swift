import Glibc

extension RegistryClock {
    /// The clocks of the operating system. The monotonic one is the one `SystemTime.monotonicMilliseconds` reads, so
    /// that readers of `LeaseDeadlines` compare like with like.
    package static let system: RegistryClock = {
        var clock = RegistryClock(
            monotonicMilliseconds: { SystemTime.monotonicMilliseconds() },
            unixMilliseconds: { SystemTime.unixMilliseconds() })
        clock.unixMicroseconds = { SystemTime.unixNanoseconds() / 1000 }
        return clock
    }()
}

/// The system's clocks.
package enum SystemTime {
    /// `CLOCK_BOOTTIME`: it never goes back, and unlike `CLOCK_MONOTONIC` it goes on while the machine is suspended, so
    /// that this is a standstill like any other (`StandstillWatch`).
    package static func monotonicMilliseconds() -> Int64 { milliseconds(CLOCK_BOOTTIME) }

    /// `CLOCK_REALTIME`, milliseconds since 1970-01-01 UTC.
    package static func unixMilliseconds() -> Int64 { milliseconds(CLOCK_REALTIME) }

    /// The same in nanoseconds, for what is measured as well as told.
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
