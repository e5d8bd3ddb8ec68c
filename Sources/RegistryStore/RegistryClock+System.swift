import Basics

extension RegistryClock {
    /// The operating system's clocks. The monotonic clock is `SystemTime.monotonicMilliseconds`, which readers of
    /// `LeaseDeadlines` use as well.
    package static let system: RegistryClock = {
        var clock = RegistryClock(
            monotonicMilliseconds: { SystemTime.monotonicMilliseconds() },
            unixMilliseconds: { SystemTime.unixMilliseconds() })
        clock.unixMicroseconds = { SystemTime.unixNanoseconds() / 1000 }
        return clock
    }()
}
