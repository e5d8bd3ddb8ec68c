import RegistryStore

/// The details of a v2 write that `EventHistory` needs, because etcd's events name the operation and the store's
/// changes do not.
///
/// The store calls its observers within the writer's call, so a task-local value reaches the history with exactly the
/// batch it belongs to. For a write to an external cluster, the context is registered with the history first.
/// Batches without a context are writes through other APIs.
struct V2WriteContext: Sendable {
    var action: KeyspaceEvent.Action
    /// The key or directory being written.
    var key: [UInt8]
    /// Whether this is a TTL refresh, which consumes an index but does not notify watches.
    var isRefresh = false
    /// The entry at `key` when the write was planned. `previous` is its node at that time.
    var existing: Entry?
    var previous: KeyspaceNode?
    /// The `createdIndex` that the operation preserves.
    var preservedCreatedIndex: Int64?
    /// The TTL that the write sets, in seconds.
    var seconds: Int64?
    /// For a directory operation, the resulting directory without its new indices.
    var directory: KeyspaceNode?
    /// The subtree that is removed with the directory.
    var treeNode: DirectoryTreeNode?

    @TaskLocal static var current: V2WriteContext?
}
