/// A copy of one lease's state, used to roll back a failed batch.
struct LeaseRecord {
    let slot: UInt32
    let length: Int64
    let renewedAt: Int64
    let deadline: Int64
    let ownerNode: UInt16
    let isSuspended: Bool
    let ownerVersion: Version?
}
