import Metrics

/// A consistent snapshot of the store's sizes and counters, for metrics and the status endpoint.
package struct RegistryCounts: Hashable, Sendable, MetricSet {
    package static let metricPrefix: String = "regdns_registry_"

    package var revision: Int64 = 0
    /// The greatest revision that can no longer be resumed from.
    package var compactedRevision: Int64 = 0
    @Metric(.gauge("namespaces", "Namespaces that contain instances or keys.")) package var namespaces = 0
    @Metric(.gauge("entries", "Instances and keys across all APIs and namespaces.")) package var entries = 0
    /// The number of entries that the HTTP APIs list as instances.
    @Metric(.gauge("instances", "Registered instances, in any status.")) package var instances = 0
    @Metric(.gauge("services", "Services with at least one instance, summed over namespaces.")) package var services = 0
    @Metric(.gauge("entry_bytes", "Estimated memory used by instances and keys, in bytes.")) package var entryBytes = 0
    /// The estimate that `MemoryCeilings` limit: `entryBytes` plus services, granted leases, tags and checks.
    package var usedBytes = 0
    @Metric(.gauge("leases", "Active leases.")) package var leases = 0
    @Metric(.gauge("tombstones", "Tombstones: records of deleted keys that stop other nodes from restoring them."))
    package var tombstones = 0
    @Metric(.gauge("tombstone_bytes", "Estimated memory used by tombstones, in bytes.")) package var tombstoneBytes = 0
    @Metric(.gauge("unseen_tombstones", "Tombstones for deleted ranges and for deleted keys that this node never had."))
    package var unseenTombstones = 0
    @Metric(
        .gauge("repeated_writes", "Entries whose periodic re-registrations are recorded locally instead of gossiped."))
    package var repeatedWrites = 0
    @Metric(.gauge("feed_events", "Events in the change history, from which watches can resume."))
    package var feedEvents = 0
    @Metric(.gauge("feed_bytes", "Estimated memory used by the change history, in bytes.")) package var feedBytes = 0
    @Metric(.gauge("waiters", "Watches and blocking queries that are waiting for a change.")) package var waiters = 0
    package var observers = 0
    @Metric(
        .gauge("skipped_values", "Stored values that are not valid service records; GET /api/v1/skipped lists them."))
    package var skippedValues = 0
    /// The number of origins in the causal context. `gaps` is their total number of gaps.
    package var origins = 0
    package var gaps = 0
    // Counters since startup:
    @Metric(.counter("skipped_values", "Writes of values that are not valid service records."))
    package var skippedValuesTotal = 0
    @Metric(.counter("puts", "Instances and keys written through any API.")) package var puts = 0
    @Metric(.counter("deletes", "Instances and keys deleted by clients.")) package var deletes = 0
    @Metric(.counter("renewals", "Lease renewals (heartbeats).")) package var renewals = 0
    @Metric(
        .counter(
            "expirations",
            "Instances and keys removed because their lease expired, including stored results of dynamic updates."))
    package var expirations = 0
    @Metric(.counter("refusals", "Rejected registry writes.")) package var refusals = 0
    /// Remote operations that were rejected as malformed or over a limit.
    package var remoteRefused = 0
    /// Writes from peers or an external store that exceeded the entry, memory or lease limit.
    package var remoteBeyondLimit = 0
    @Metric(.counter("tombstones_evicted", "Tombstones dropped early because of the memory limit."))
    package var tombstonesEvicted = 0
    @Metric(
        .counter(
            "unseen_tombstones_evicted",
            "Range and unseen-key tombstones dropped early because of the per-namespace limit."))
    package var unseenTombstonesEvicted = 0
    @Metric(.counter("feed_events_dropped", "Events dropped from the change history to make room for newer ones."))
    package var feedEventsDropped = 0
    /// The work done per hold of the store's lock.
    package var lockSteps = LockSteps()

    package init() {}
}
