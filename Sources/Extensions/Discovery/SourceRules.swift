package import Basics
package import RegistryStore

/// Settings for following a discovery source (a *catalog*) and for the lifetime of its entries. Times are in
/// milliseconds.
package struct SourceRules: Sendable {
    /// The source's name, such as `files` or `docker`. It is stored in entries and shown to users.
    package var source: String
    /// This node's name in the cluster.
    package var node: String
    package var scope: SourceScope
    /// Whether other nodes may follow the same source and write to the same external store without coordination.
    package var sharesStore = false
    /// How long an entry outlives the last node that renews it. While such a node runs, the entry stays even if the
    /// source is unreachable.
    package var lease: Int64
    /// The interval between lease renewals: a third of the lease, so that two attempts may fail.
    package var renewal: Int64
    /// The interval between full listings, with 10% jitter.
    package var relist: Int64 = 600_000
    /// The interval between comparisons of the registry with the listing.
    package var check: Int64 = 10_000
    /// The server becomes ready without the first list once that list has made no progress for this long.
    package var startupStallTime: Int64 = 10_000
    /// A node that cannot reach the source for this long hands the writer role to a node that can.
    package var breakTime: Int64 = 5_000
    /// The delays between attempts to reconnect to the source.
    package var pauses = RetryBackoff(first: 250, longest: 30_000, resetThreshold: 60_000)
    /// The maximum number of registrations from one source. The excess, in object ID order, is skipped with a warning.
    package var maxItems = 100_000
    /// Given the listing, returns a predicate for the client registrations that the source replaces. They are deleted
    /// after the source's own are written. Nil replaces nothing.
    package var replaces: (@Sendable (_ listed: [SourceItem]) -> @Sendable (InstanceAttributes) -> Bool)?
    /// Whether the readings have a `SourceReading.idSuffix`, so that their IDs depend on the registry's content.
    package var hasIDSuffixes: Bool = false
    /// The delay before retrying a registration that the store rejected.
    package var rejectionRetryDelay: Int64 = 600_000
    /// The maximum number of changes per batch. External stores accept only small transactions.
    package var maxBatchSize = 32

    package init(source: String, node: String, scope: SourceScope = .node, lease: Int64) {
        self.source = source
        self.node = node
        self.scope = scope
        self.lease = lease
        renewal = lease / 3
    }

    /// The name that this node records in an entry to show that it sees the instance (see `SourceScope.witness`).
    var witness: String { scope.witness(node) }
}
