/// A point in time on both clocks. Leases use the monotonic clock, and versions use the wall clock.
package struct Moment: Hashable, Sendable {
    /// Milliseconds on the monotonic clock, from an arbitrary starting point.
    package var monotonic: Int64
    /// Milliseconds since 1970-01-01 UTC.
    package var unix: Int64
    /// Microseconds past `unix`, from 0 to 999. They order writes that different nodes accept in the same millisecond.
    package var microseconds: Int64

    package init(monotonic: Int64, unix: Int64, microseconds: Int64 = 0) {
        self.microseconds = microseconds
        self.monotonic = monotonic
        self.unix = unix
    }
}

/// The store's time source. Tests and the simulator pass a virtual clock.
package struct RegistryClock: Sendable {
    /// Returns the monotonic time in milliseconds.
    package let monotonicMilliseconds: @Sendable () -> Int64
    /// Milliseconds since 1970-01-01 UTC.
    package let unixMilliseconds: @Sendable () -> Int64
    /// The same clock in microseconds, if it has that resolution.
    var unixMicroseconds: (@Sendable () -> Int64)?

    package init(
        monotonicMilliseconds: @escaping @Sendable () -> Int64, unixMilliseconds: @escaping @Sendable () -> Int64
    ) {
        self.monotonicMilliseconds = monotonicMilliseconds
        self.unixMilliseconds = unixMilliseconds
    }

    /// The current time on both clocks.
    package var now: Moment {
        guard let time = unixMicroseconds?() else {
            return Moment(monotonic: monotonicMilliseconds(), unix: unixMilliseconds())
        }
        return Moment(monotonic: monotonicMilliseconds(), unix: time / 1000, microseconds: time % 1000)
    }
}
