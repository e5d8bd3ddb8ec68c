/// A copy of one lease's state, used to roll back a failed batch.
struct LeaseRecord {
    /// The lease's index in `LeaseTable`.
    let slot: UInt32
    /// The lease's duration in milliseconds.
    let length: Int64
    let renewedAt: Int64
    let deadline: Int64
    let ownerNode: UInt16
    let isSuspended: Bool
    let ownerVersion: Version?
}
