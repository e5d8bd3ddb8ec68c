import RegistryStore
import Synchronization

/// When the cluster last responded to this node.
///
/// Every response counts, because on a busy connection the poll may wait behind other calls for seconds.
final class ContactTime: Sendable {
    private let clock: RegistryClock
    /// In monotonic milliseconds, or nil before the first connection.
    private let last = Mutex<Int64?>(nil)
    /// The silence that counts as an outage. The follower then reconnects, which must not fail a call early.
    let limitMilliseconds: Int64

    init(callDeadline: Duration, clock: RegistryClock) {
        self.clock = clock
        limitMilliseconds = max(StoreOutage.minMilliseconds, callDeadline.components.seconds * 1_000 + 1_000)
    }

    var awayMilliseconds: Int64? { last.withLock { $0 }.map { clock.monotonicMilliseconds() - $0 } }

    /// Records a response, unless it follows an outage, which only `resume` ends.
    func noteResponse() {
        let now: Int64 = clock.monotonicMilliseconds()
        last.withLock { if let time = $0, now - time < limitMilliseconds { $0 = max(time, now) } }
    }

    func resume() { last.withLock { $0 = clock.monotonicMilliseconds() } }
}
