/// A consistent snapshot of the store's sizes and counters, for metrics and the status endpoint.
package struct RegistryCounts: Hashable, Sendable {
    package var revision: Int64 = 0
    /// The greatest revision that can no longer be resumed from.
    package var compactedRevision: Int64 = 0
    /// The number of tenants that have any entries.
    package var namespaces = 0
    package var entries = 0
    /// The number of entries that the HTTP APIs list as instances.
    package var instances = 0
    /// Distinct service names, per namespace.
    package var services = 0
    /// Estimated bytes of the entries.
    package var entryBytes = 0
    /// The estimate that `MemoryCeilings` limit: `entryBytes` plus services, granted leases, tags and checks.
    package var usedBytes = 0
    package var leases = 0
    package var tombstones = 0
    package var tombstoneBytes = 0
    /// Tombstones that count towards the per-namespace limits on deletes of unseen keys and of ranges.
    package var unseenTombstones = 0
    /// Entries whose latest equal write is recorded locally instead of in a new version.
    package var repeatedWrites = 0
    /// The number of changes in the change feed, the history from which watches resume.
    package var feedEvents = 0
    package var feedBytes = 0
    package var waiters = 0
    package var observers = 0
    /// The number of current values that cannot be decoded as services.
    package var skippedValues = 0
    /// The number of origins in the causal context. `gaps` is their total number of gaps.
    package var origins = 0
    package var gaps = 0
    // Counters since startup:
    package var skippedValuesTotal = 0
    package var puts = 0
    package var deletes = 0
    package var renewals = 0
    package var expirations = 0
    package var refusals = 0
    /// Remote operations that were rejected as malformed or over a limit.
    package var remoteRefused = 0
    /// Writes from peers or an external store that exceeded the entry, memory or lease limit.
    package var remoteBeyondLimit = 0
    /// Tombstones evicted early because of the memory limit.
    package var tombstonesEvicted = 0
    /// Tombstones evicted because of the per-namespace limits on deletes of unseen keys and of ranges.
    package var unseenTombstonesEvicted = 0
    /// Changes dropped from the change feed.
    package var feedEventsDropped = 0
    /// The work done per hold of the store's lock.
    package var lockSteps = LockSteps()

    package init() {}
}
