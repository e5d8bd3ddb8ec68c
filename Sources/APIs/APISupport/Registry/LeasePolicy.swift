import Synchronization

/// The default lease and the lease limits for HTTP registrations: `--lease-default`, `--lease-min` and `--lease-max`.
package final class LeasePolicy: Sendable {
    /// Lease lengths, in milliseconds.
    package struct Bounds: Hashable, Sendable {
        /// The default lease. It is not clamped to `shortest` and `longest`.
        package var usual: Int64
        package var shortest: Int64
        package var longest: Int64

        package init(usual: Int64, shortest: Int64, longest: Int64) {
            self.usual = usual
            self.shortest = shortest
            self.longest = longest
        }
    }

    private let bounds: Mutex<Bounds>

    package init(_ bounds: Bounds) { self.bounds = Mutex(bounds) }

    package convenience init(
        defaultMilliseconds: Int64 = 30_000, minMilliseconds: Int64 = 10_000, maxMilliseconds: Int64 = 600_000
    ) {
        self.init(Bounds(usual: defaultMilliseconds, shortest: minMilliseconds, longest: maxMilliseconds))
    }

    /// Changes the limits for future registrations. Running leases keep their length.
    package func use(_ bounds: Bounds) { self.bounds.withLock { $0 = bounds } }

    /// Returns the lease to grant for a requested length. 0 selects the default, which is not clamped, as in Amalgam8.
    package func milliseconds(requestedSeconds seconds: UInt32) -> Int64 {
        let bounds = bounds.withLock { $0 }
        if seconds == 0 { return bounds.usual }
        return max(bounds.shortest, min(Int64(seconds) * 1000, bounds.longest))
    }

    /// Converts a lease to whole seconds for responses. Never returns 0, which would mean no lease.
    package static func shownSeconds(_ milliseconds: Int64) -> Int64 { max(1, milliseconds / 1000) }
}
