/// The timing metadata of a key, which `dnssec-keygen` and `dnssec-settime` write. Times are in seconds since 1970.
struct KeyTiming: Hashable, Sendable {
    /// The raw values are the field names in the private key file.
    enum Event: String, CaseIterable {
        case created = "Created"
        case publish = "Publish"
        case activate = "Activate"
        case revoke = "Revoke"
        case inactive = "Inactive"
        case delete = "Delete"
        case syncPublish = "SyncPublish"
        case syncDelete = "SyncDelete"
    }

    var times: [Event: Int64] = [:]

    /// Whether the key is in the DNSKEY RRset. Activation implies publication.
    func isPublished(at now: Int64) -> Bool {
        (isUnscheduled || hasPassed(.publish, now) || hasPassed(.activate, now)) && !hasPassed(.delete, now)
    }

    /// Whether a published key is scheduled to sign.
    func isActive(at now: Int64) -> Bool { (isUnscheduled || hasPassed(.activate, now)) && !hasPassed(.inactive, now) }

    func isRevoked(at now: Int64) -> Bool { hasPassed(.revoke, now) }

    /// Whether the parent zone should have a DS record for a published key. Without SyncPublish, that is the case while
    /// the key signs.
    func requestsDS(at now: Int64, isSigning: Bool) -> Bool {
        (times[.syncPublish].map { $0 <= now } ?? isSigning) && !hasPassed(.syncDelete, now)
    }

    /// Keys from other tools have no metadata and are in use from the start. A key with only a creation time
    /// (`dnssec-keygen -G`) is not.
    private var isUnscheduled: Bool { times[.created] == nil && times[.publish] == nil && times[.activate] == nil }

    private func hasPassed(_ event: Event, _ now: Int64) -> Bool { times[event].map { $0 <= now } ?? false }
}
