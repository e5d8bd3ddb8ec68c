package import RegistryStore

/// The TTL of a registration's records. Queries, zone transfers and the wait after a drain all derive theirs from it.
///
/// A registration has its own TTL, or else the length of a lease that its client renews, or else the server's default.
/// A source's lease only cleans up after a node that is gone, so it selects no TTL. Every lease also limits the TTL: by
/// its remaining time in a response, and by its length everywhere else.
package struct InstanceTTL: Hashable, Sendable {
    /// The TTL of a record that only its lease limits. It is the largest valid TTL (RFC 2181 section 8).
    package static let unlimited: UInt32 = UInt32(Int32.max)

    /// In seconds, or 0 for the default, which can change while the server runs.
    private let chosen: UInt32

    /// - Parameter own: The TTL in the entry's registration, or 0 if it has none.
    package init(own: UInt32, of entry: Entry) {
        let followsLease: Bool = own == 0 && entry.deadlineSlot != LeaseDeadlines.none && !entry.isFromSource
        chosen = followsLease ? Self.unlimited : min(own, Self.unlimited)
    }

    package init(_ entry: Entry) { self.init(own: entry.registration?.ttl ?? 0, of: entry) }

    /// Whether the server's `--ttl` applies.
    package var isDefault: Bool { chosen == 0 }

    /// Returns the TTL in seconds, before the lease limits it.
    package func seconds(default defaultSeconds: UInt32) -> UInt32 { isDefault ? defaultSeconds : chosen }

    /// Returns the longest TTL that a response can have, in seconds.
    ///
    /// - Parameters:
    ///   - seconds: A result of `seconds(default:)`.
    ///   - leaseMilliseconds: The length of the lease. If it is nil, the default replaces an unlimited TTL.
    package static func longest(_ seconds: UInt32, leaseMilliseconds: Int64?, default defaultSeconds: UInt32) -> UInt32
    {
        guard let leaseMilliseconds else { return seconds == unlimited ? defaultSeconds : seconds }
        // A response rounds the remaining time up.
        return min(seconds, UInt32(clamping: leaseMilliseconds / 1000 + (leaseMilliseconds % 1000).signum()))
    }
}
