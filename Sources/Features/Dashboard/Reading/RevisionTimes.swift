package import RegistryStore
import Synchronization

/// Records when revisions were reached, to the second.
///
/// This is the only source for the time of a lease expiry: all nodes must give an expiry the same version, so it
/// carries no timestamp.
package final class RevisionTimes: Sendable {
    /// The number of samples retained, at most one per second. Older revisions get the time of the oldest sample.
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

    /// Returns a revision's time in Unix milliseconds, or the current time if it is newer than the last sample.
    func time(of revision: Int64) -> Int64 {
        let known = seen.withLock { seen -> Int64? in
            var (low, high) = (0, seen.count)
            while low < high {
                let middle = (low + high) / 2
                if seen[middle].revision < revision { low = middle + 1 } else { high = middle }
            }
            return low < seen.count ? seen[low].time : nil
        }
        return known ?? clock.unixMilliseconds()
    }
}
