package import Basics
package import RegistryStore

/// How a source is followed, and how long what it brought lives without it. Times are milliseconds.
package struct CatalogRules: Sendable {
    /// `files`, `docker`: in the entries, and for people.
    package var source: String
    /// This node's name in the cluster.
    package var node: String
    package var scope: CatalogScope
    /// Whether other nodes may follow the same source and write to the same external store without coordination.
    package var sharesStore = false
    /// How long an entry stays when no node that sees it runs any more: nobody renews its lease then. As long as one
    /// runs, the entry stays also while the source itself is away.
    package var lease: Int64
    /// Between two renewals of what it brought: a third of the lease, so that two attempts may fail.
    package var renewal: Int64
    /// After so long all is listed anew, give or take a tenth.
    package var relist: Int64 = 600_000
    /// Between two looks whether the registry still has what it should.
    package var check: Int64 = 10_000
    /// The server becomes ready without the first list once that list has made no progress for this long.
    package var patience: Int64 = 10_000
    /// A node that lacks the source for so long leaves the writing to others that have it.
    package var breakTime: Int64 = 5_000
    package var pauses = RetryPauses(first: 250, longest: 30_000, goodUse: 60_000)
    /// Registrations of one source; what is more, in the order of the things' ids, is left out and told of.
    package var itemsMax = 100_000
    /// Picks, knowing what the source lists, which registrations of others it replaces: they are deleted when its own
    /// are there. Nil: none.
    package var replaces: (@Sendable (_ listed: [CatalogItem]) -> @Sendable (InstanceAttributes) -> Bool)?
    /// Things whose registration the store refused are tried again after so long.
    package var refusalTime: Int64 = 600_000
    /// Changes that are written at once: an external store takes few.
    package var groupMax = 32

    package init(source: String, node: String, scope: CatalogScope = .node, lease: Int64) {
        self.source = source
        self.node = node
        self.scope = scope
        self.lease = lease
        renewal = lease / 3
    }

    /// By whom the registry knows what this node brings.
    var witness: String { scope.witness(node) }
}
