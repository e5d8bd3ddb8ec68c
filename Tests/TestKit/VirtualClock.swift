package import RegistryStore
import Synchronization

/// A clock that advances only when a test moves it.
package final class VirtualClock: Sendable {
    private let milliseconds = Atomic<Int64>(1_000_000)
    /// Wall clock minus monotonic clock.
    private let offset = Atomic<Int64>(1_700_000_000_000)

    package init() {}

    /// Milliseconds on the monotonic clock.
    package var now: Int64 { milliseconds.load(ordering: .relaxed) }

    /// Advances both the monotonic clock and the wall clock.
    package func advance(milliseconds count: Int64) { milliseconds.add(count, ordering: .relaxed) }

    /// Steps the wall clock, as an operator or NTP would, without affecting the monotonic clock.
    package func shiftWallClock(milliseconds count: Int64) { offset.add(count, ordering: .relaxed) }

    /// This clock as a `RegistryClock`.
    package var registryClock: RegistryClock {
        RegistryClock(
            monotonicMilliseconds: { self.now },
            unixMilliseconds: { self.now &+ self.offset.load(ordering: .relaxed) })
    }
}
