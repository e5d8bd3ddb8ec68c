/// An error from the store. Each API maps it to its own error format in one place.
package enum RegistryError: Error, Hashable, Sendable {
    /// The key, instance ID or lease does not exist. A heartbeat response must make clear to the client that the
    /// instance is gone.
    case notFound(key: [UInt8])
    case unknownLease(LeaseID)
    case leaseExists(LeaseID)
    /// A precondition failed. `index` is the intent's position in the batch.
    case preconditionFailed(index: Int, precondition: Precondition, current: Entry?)
    /// A limit would be exceeded. Carries the limit's name, the offending value and the maximum.
    case limitExceeded(limit: String, value: Int, bound: Int)
    /// A field is invalid. Carries the field's name, its value (truncated) and what was expected.
    case invalid(field: String, value: String, expected: String)
    /// The requested revision has been compacted. Carries the oldest available revision.
    case compacted(oldest: Int64)
    case futureRevision(current: Int64)
    /// The store cannot be written now, or an external store did not confirm the write in time. Carries a suggested
    /// retry delay.
    case unavailable(reason: String, retryAfterSeconds: Int)
    /// The caller's token does not allow the operation. The reason names the missing right.
    case denied(reason: String)

    /// A write has conflicted with others too often.
    package static let contended: RegistryError = .unavailable(
        reason: "concurrent writes keep changing the entry", retryAfterSeconds: 1)

    package static func == (a: RegistryError, b: RegistryError) -> Bool {
        String(describing: a) == String(describing: b)
    }
    package func hash(into hasher: inout Hasher) { hasher.combine(String(describing: self)) }
}
