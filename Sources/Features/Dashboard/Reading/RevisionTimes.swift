package import RegistryStore
import Synchronization

/// Records when revisions were reached, to the second.
///
/// This is the only source for the time of an expiry and of most amends, whose versions do not come from the clock.
package final class RevisionTimes: Sendable {
    /// A time in Unix milliseconds.
    enum Time: Equatable, Sendable {
        case at(Int64)
        /// The revision is older than all samples, for example because it was restored from the data directory.
        case before(Int64)
    }

    /// How much later than a change its sample usually is, at most.
    static let maxDelayMilliseconds: Int64 = 2_000

    /// The number of samples retained, at most one per second.
    private static let maxSamples = 3_600

    /// Increasing revisions, each with the Unix milliseconds at which it was first seen.
    private let seen = Mutex<[(revision: Int64, time: Int64)]>([])
    private let clock: RegistryClock

    package init(clock: RegistryClock = .system) { self.clock = clock }

    /// Records the current revision. Call this once a second.
    package func note(_ revision: Int64) {
        let now = clock.unixMilliseconds()
        seen.withLock { seen in
            // The revision sequence may have restarted at a lower number.
            if let last = seen.last, revision < last.revision { seen.removeAll() }
            if seen.last?.revision != revision { seen.append((revision, now)) }
            if seen.count > Self.maxSamples { seen.removeFirst() }
        }
    }

    /// Returns a revision's time, or the current time if it is newer than the last sample.
    func time(of revision: Int64) -> Time {
        let known = seen.withLock { seen -> Time? in
            var (low, high) = (0, seen.count)
            while low < high {
                let middle = (low + high) / 2
                if seen[middle].revision < revision { low = middle + 1 } else { high = middle }
            }
            guard low < seen.count else { return nil }
            return low == 0 ? .before(seen[low].time) : .at(seen[low].time)
        }
        return known ?? .at(clock.unixMilliseconds())
    }
}
