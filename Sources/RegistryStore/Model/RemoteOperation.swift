/// A replicated operation: the latest write or removal of one key that some node knows.
package struct RemoteOperation: Sendable {
    package var namespace: Namespace
    package var key: [UInt8]
    package var version: Version
    /// Nil for an expiry or a delete.
    package var value: PutValue?
    package var lease: RemoteLease?
    /// For a removal, whether the entry had a lease, which shortens the tombstone's retention.
    package var wasLeased: Bool
    /// For an amendment, the write that it derives from. Releases up to 0.3.0 neither send nor relay it.
    package var base: Dot?

    /// The lease of a replicated write, including its owner node.
    package struct RemoteLease: Hashable, Sendable {
        package var id: LeaseID
        package var milliseconds: Int64
        /// Whether the lease was granted separately and can hold many keys (etcd v3), instead of belonging to one
        /// entry.
        package var isShared: Bool
        package var isSuspended: Bool
        package var ownerNode: String

        package init(id: LeaseID, milliseconds: Int64, isShared: Bool, isSuspended: Bool, ownerNode: String) {
            self.id = id
            self.milliseconds = milliseconds
            self.isShared = isShared
            self.isSuspended = isSuspended
            self.ownerNode = ownerNode
        }
    }

    package init(
        namespace: Namespace, key: [UInt8], version: Version, value: PutValue?, lease: RemoteLease? = nil,
        wasLeased: Bool = false, base: Dot? = nil
    ) {
        self.namespace = namespace
        self.key = key
        self.version = version
        self.value = value
        self.lease = lease
        self.wasLeased = wasLeased
        self.base = base
    }
}

extension RemoteOperation {
    /// The approximate encoded size, in bytes.
    package var estimatedBytes: Int {
        var count = 64 + key.count
        switch value {
        case .bytes(let bytes): count += bytes.count
        case .registration(let registration): count += registration.textBytes
        case nil: break
        }
        if let lease { count += 24 + lease.ownerNode.utf8.count }
        if base != nil { count += 16 }
        return count
    }
}

/// The result of merging remote operations.
package struct MergeReceipt: Sendable {
    package internal(set) var receipt: Receipt
    /// The operations that won their keys and should be gossiped further.
    package let fresh: [RemoteOperation]
    /// The number of operations that were malformed or exceeded a limit. They are not added to the causal context, so
    /// peers will send them again.
    package let refused: Int
    /// The entries whose newer version did not fit.
    var outdated: [Dot] = []

    /// Changes in the order of the operations.
    package var changes: [Change] { receipt.changes }
    package var revision: Int64 { receipt.revision }
}
