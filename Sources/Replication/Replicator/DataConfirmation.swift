/// Who has vouched for a node's data since the node started. Losing peers later does not change it.
package enum DataConfirmation: Hashable, Sendable {
    /// The node expects no peers, and has met none that has the cluster's data.
    case presumed
    /// The node expects peers, and has synced with none. It denies nothing.
    case awaited
    /// The node has given up waiting for its peers, and serves the data of its last run as the sole survivor.
    case overdue
    /// The operator has declared the data complete. That outlasts restarts, until the node syncs with a peer.
    case declared
    case synced

    /// How long a node with data from an earlier run waits for a peer, in milliseconds.
    package static let timeout: Int64 = 300_000
    /// The longest TTL while a confirmation is awaited, in seconds.
    static let maxTTL: UInt32 = 30
}
