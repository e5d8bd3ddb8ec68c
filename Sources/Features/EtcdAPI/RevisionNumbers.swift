import RegistryStore

/// Determines where a node's revisions start. v2 indices and v3 revisions are the store's revisions, unchanged.
///
/// The store decides how revisions advance and from which ones a client may resume (`Registry.beginRevisions`). A
/// persisted registry continues from its last revision, in which case only `tag` matters.
package struct RevisionNumbers: Sendable, Hashable {
    /// The tag that identifies this node in its revisions and lease IDs, or 0 for a single node.
    package let tag: UInt8
    /// When this process started, or nil if the revisions come from an etcd cluster.
    private let startUnixMilliseconds: Int64?

    package init(startUnixMilliseconds: Int64) { self.init(tag: 0, startUnixMilliseconds: startUnixMilliseconds) }

    private init(tag: UInt8, startUnixMilliseconds: Int64?) {
        self.tag = tag
        self.startUnixMilliseconds = startUnixMilliseconds
    }

    /// Returns a copy with the tag of a node in a gossip cluster.
    package func tagged(_ tag: UInt8) -> RevisionNumbers {
        RevisionNumbers(tag: tag, startUnixMilliseconds: startUnixMilliseconds)
    }

    /// The numbering of a registry that mirrors an etcd cluster and uses the cluster's revisions unchanged.
    package static let clusters = RevisionNumbers(tag: 0, startUnixMilliseconds: nil)

    func begin(in registry: Registry) {
        if let startUnixMilliseconds { registry.beginRevisions(at: startUnixMilliseconds, marker: tag) }
    }
}
