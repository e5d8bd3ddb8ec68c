/// A lease ID, as in etcd v3. Never 0.
package struct LeaseID: Hashable, Comparable, Sendable {
    package let rawValue: Int64
    package init(_ rawValue: Int64) { self.rawValue = rawValue }
    package static func < (a: LeaseID, b: LeaseID) -> Bool { a.rawValue < b.rawValue }
}

/// A snapshot of a lease's state.
package struct LeaseInfo: Sendable {
    package let id: LeaseID
    /// The granted duration, in milliseconds.
    package let lengthMilliseconds: Int64
    /// The remaining time in milliseconds, or nil while the lease is suspended.
    package let remainingMilliseconds: Int64?
    /// The time of the last renewal or of the grant, in Unix milliseconds.
    package let renewedAt: Int64
    /// The name of the node that owns the lease. Empty if an external store manages it.
    package let ownerNode: String
    package let isSuspended: Bool
    /// A namespace of the tenant that the lease belongs to.
    package let namespace: Namespace

    package init(
        id: LeaseID, lengthMilliseconds: Int64, remainingMilliseconds: Int64?, renewedAt: Int64, ownerNode: String,
        isSuspended: Bool, namespace: Namespace = .default
    ) {
        self.id = id
        self.lengthMilliseconds = lengthMilliseconds
        self.remainingMilliseconds = remainingMilliseconds
        self.renewedAt = renewedAt
        self.ownerNode = ownerNode
        self.isSuspended = isSuspended
        self.namespace = namespace
    }
}

/// A granted lease of a tenant other than the default one.
final class TenantLease: Sendable {
    let id: LeaseID
    /// The tenant's registrations namespace.
    let namespace: Namespace

    init(id: LeaseID, namespace: Namespace) {
        self.id = id
        self.namespace = namespace
    }
}

/// Orders tenant leases by ID.
enum TenantLeaseOrder: TreeOrder {
    static func sortBytes(of element: TenantLease) -> SortBytes { SortBytes(probe(element.id)) }

    /// Returns the ID as a big-endian search key.
    static func probe(_ id: LeaseID) -> [UInt8] {
        let number = UInt64(bitPattern: id.rawValue)
        return stride(from: 56, through: 0, by: -8).map { UInt8(truncatingIfNeeded: number >> UInt64($0)) }
    }
}
