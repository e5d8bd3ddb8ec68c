/// The configuration of the v3 services.
package struct EtcdV3Configuration: Sendable {
    /// Whether this node gossips, even if it has no peers yet. If so, locks and elections are rejected, because a node
    /// that joins later could grant the same lock again.
    package var isGossipEnabled = false
    /// Whether a cluster node accepts every transaction compare and evaluates it against its own state
    /// (`--etcd-compare local`). Otherwise it rejects those that clients could use as a lock.
    package var comparesLocally = false
    /// The minimum lease TTL in seconds. Shorter TTLs are raised to it. The default is etcd's: 1.5 election timeouts.
    package var minLeaseSeconds: Int64 = 2
    /// The maximum number of watches across all streams. Further watches get a `canceled` response.
    package var maxWatchers = 131_072
    /// The maximum number of watches per stream. Further watches get a `canceled` response.
    package var maxWatchersPerStream = 16_384
    /// The maximum number of responses queued on a stream whose client is not reading. Exceeding it ends the stream
    /// with `RESOURCE_EXHAUSTED`.
    package var maxUnreadResponses = 4096
    /// The idle time after which a watch with `progress_notify` is sent the current revision.
    package var progressInterval: Duration = .seconds(600)

    package init() {}
}
