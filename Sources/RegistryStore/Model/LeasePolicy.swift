import Basics
import Synchronization

/// The default lease and the lease limits for HTTP registrations: `--lease-default`, `--lease-min` and `--lease-max`.
package final class LeasePolicy: Sendable {
    /// Lease lengths, in milliseconds.
    package struct Bounds: Hashable, Sendable {
        /// The default lease. It is not clamped to `minMilliseconds` and `maxMilliseconds`.
        package var defaultMilliseconds: Int64
        package var minMilliseconds: Int64
        package var maxMilliseconds: Int64

        package init(defaultMilliseconds: Int64, minMilliseconds: Int64, maxMilliseconds: Int64) {
            self.defaultMilliseconds = defaultMilliseconds
            self.minMilliseconds = minMilliseconds
            self.maxMilliseconds = maxMilliseconds
        }
    }

    private let bounds: Mutex<Bounds>

    package init(_ bounds: Bounds) { self.bounds = Mutex(bounds) }

    package convenience init(
        defaultMilliseconds: Int64 = 30_000, minMilliseconds: Int64 = 10_000, maxMilliseconds: Int64 = 600_000
    ) {
        self.init(
            Bounds(
                defaultMilliseconds: defaultMilliseconds, minMilliseconds: minMilliseconds,
                maxMilliseconds: maxMilliseconds))
    }

    /// Changes the limits for future registrations. Running leases keep their length.
    package func use(_ bounds: Bounds) { self.bounds.withLock { $0 = bounds } }

    /// Returns the lease to grant for a requested length. 0 selects the default, which is not clamped, as in Amalgam8.
    ///
    /// - Parameter checks: Reports renew the lease, so the default and the maximum cover two of the longest TTL check.
    package func milliseconds(requestedSeconds seconds: UInt32, checks: [HealthCheck] = []) -> Int64 {
        let bounds = bounds.withLock { $0 }
        let longest: Int64 = checks.lazy.filter { !$0.isActive }.map(\.ttl.wholeMilliseconds).max() ?? 0
        let twoReports: Int64 = (2 * longest + 999) / 1000 * 1000
        if seconds == 0 { return max(bounds.defaultMilliseconds, twoReports) }
        return max(bounds.minMilliseconds, min(Int64(seconds) * 1000, max(bounds.maxMilliseconds, twoReports)))
    }

    /// Converts a lease to whole seconds for responses. Never returns 0, which would mean no lease.
    package static func displaySeconds(_ milliseconds: Int64) -> Int64 { max(1, milliseconds / 1000) }
}
