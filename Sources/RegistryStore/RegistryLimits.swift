/// The limits of a store.
///
/// A write that would exceed one fails with `RegistryError.limitExceeded`, whose `limit` is the name given here. Limits
/// on history evict the oldest items instead.
package struct RegistryLimits: Sendable {
    /// `entries`: the number of keys across all namespaces.
    package var maxEntries = 4_194_304
    /// `memory_bytes`: sum of the entries' estimated sizes.
    package var maxMemoryBytes = 1 << 30
    /// `memory_limit`: the store's part of the process's memory limit, or nil if there is no such limit.
    package var ceilings: MemoryCeilings?
    /// What the APIs of this node declare about their entries.
    package var apis: [APIProfile] = []
    /// The estimated size of the entries that an empty store buffers from a sync session before it loads them.
    package var bulkLoadBytes = 256 << 20
    /// The estimated size of the replaced and deleted entries that the journal may retain, or nil for no limit.
    package var journalBytes: Int?
    /// `key_bytes`: length of one key.
    package var maxKeyBytes = 512
    /// `value_bytes`: the size of a raw value. The default of 1.5 MiB matches etcd's request limit.
    package var maxValueBytes = 1_572_864
    /// `registration_bytes`: the total size of the strings in a registration from an HTTP API or a source.
    /// Check definitions count, but check results and the drain do not.
    package var maxRegistrationBytes = 65_536
    /// `health_bytes`: how far check results and the drain may take a registration beyond `maxRegistrationBytes`.
    package var maxHealthBytes = 131_072
    /// `tags`: the number of tags of one registration. An etcd value with more is treated as a plain SkyDNS value.
    /// Each tag counts `tagOverheadBytes` toward `maxRegistrationBytes`, so no more than this can fit.
    package var maxTags = 4_096
    /// What a tag adds to the size of a registration, besides its text.
    package static let tagOverheadBytes = 16
    /// `namespace_bytes`: the length of `Namespace.text`, which is the tenant name plus up to two bytes.
    package var maxNamespaceBytes = 1024
    /// `leases`: the number of live leases. Each leased registration uses one. At most 2^24.
    package var maxLeases = 4_194_304
    /// `lease_milliseconds`: the longest lease duration. The default is etcd's 9,000,000,000 s.
    package var maxLeaseMilliseconds: Int64 = 9_000_000_000_000
    /// `intents`: the number of intents in one batch.
    package var maxIntentsPerBatch = 100_000
    /// `transaction_steps`: the number of steps and conditions in one transaction, including nested ones.
    package var maxStepsPerTransaction = 5_000
    /// `transaction_writes`: the number of write steps in one transaction. A range delete counts as one.
    package var maxWritesPerTransaction = 1_024
    /// `transaction_reads`: the number of entries that one transaction's conditions and ranges read, counting repeats.
    package var maxReadsPerTransaction = 1_000_000
    /// `namespace_capacity`: the most instances, plain keys, service definitions and dynamic records of one tenant,
    /// each counted separately; -1 for no limit. Existing entries can always be overwritten.
    package var namespaceCapacity = -1
    /// Whether requests can act for more than one tenant. Each tenant is then limited to a share of the node-wide
    /// limits: `namespace_memory_bytes`, `namespace_entries`, `namespace_leases`, and every `TenantShare`.
    package var hasTenants = false
    /// The number of changes retained for resuming watches. The oldest are evicted first.
    package var feedEvents = 65_536
    /// The memory limit of the change feed. The oldest changes are evicted first.
    package var feedBytes = 64 << 20
    /// How long the tombstone of a leased entry is retained.
    package var tombstoneMilliseconds: Int64 = 24 * 3_600_000
    /// How long the tombstone of a permanent entry is retained.
    package var permanentTombstoneMilliseconds: Int64 = 30 * 24 * 3_600_000
    /// The memory limit for tombstones. The oldest are evicted first.
    package var tombstoneBytes = 64 << 20
    /// The number of tombstones per namespace for deletes of keys that the node did not have. The oldest are evicted
    /// first.
    package var unseenTombstonesPerNamespace = 10_000
    /// The number of tombstones per namespace for range deletes (`DeleteSelector`). The oldest are evicted first.
    package var rangeTombstonesPerNamespace = 256
    /// A same-value put of a leased entry counts as periodic if it follows the previous one within this time.
    package var repeatedWriteMilliseconds: Int64 = 600_000
    /// `waiters`: tasks that wait for a change.
    package var maxWaiters = 65_536
    /// The number of skipped values retained for the admin API, per tenant and (below) in total. Further ones are only
    /// counted.
    package var maxSkippedValuesPerTenant = 1000
    package var maxSkippedValues = 10_000
    /// The most leases that one call of `expireDue` expires. The next call continues with the rest.
    package var expiriesPerCall = 2000
    /// The number of items, such as tombstones or compacted changes, that cleanup work processes per lock hold.
    package var stepsPerHold = 256
    /// The number of remote operations in a batch from which new entries are inserted in bulk.
    package var minBulkInsertCount = 32
    /// The maximum length of a lease owner's node name.
    package var maxNodeNameBytes = 255
    /// The maximum number of origins in the causal context.
    package var maxOrigins = 4096
    /// Remote operations may fill the store to this multiple of `maxEntries` and `maxMemoryBytes`, because writes that
    /// different nodes accepted concurrently must all fit.
    private static let remoteFactor = 2
    /// The maximum number of gaps per origin in the causal context.
    package var maxGapsPerOrigin = 1024

    package init() {}

    /// The entry count at which remote writes of new keys are rejected.
    package var remoteEntries: Int { Self.clampedProduct(maxEntries, Self.remoteFactor) }
    /// The estimated entry memory, in bytes, beyond which remote writes that would increase it are rejected.
    package var remoteMemoryBytes: Int { Self.clampedProduct(maxMemoryBytes, Self.remoteFactor) }

    private static func clampedProduct(_ a: Int, _ b: Int) -> Int {
        let product = a.multipliedReportingOverflow(by: b)
        return product.overflow ? .max : product.partialValue
    }
}
