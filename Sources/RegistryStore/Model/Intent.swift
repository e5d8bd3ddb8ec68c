/// The lease that a put requests.
package enum LeaseRequest: Hashable, Sendable {
    /// No lease: the entry remains until it is deleted.
    case permanent
    /// A single-entry lease. If the entry already has one, it is renewed with this duration.
    case own(milliseconds: Int64)
    /// A single-entry lease that does not count down (Amalgam8's OUT_OF_SERVICE).
    case suspended(milliseconds: Int64)
    /// A previously granted lease (etcd v3).
    case shared(LeaseID)
    /// The entry's current lease. A new key gets none.
    case keep

    /// Whether this requests a single-entry lease.
    var isSingleEntry: Bool {
        switch self {
        case .own, .suspended: true
        case .permanent, .shared, .keep: false
        }
    }
}

/// What a put writes.
package enum PutValue: Hashable, Sendable {
    /// Raw bytes from an etcd API, which the store interprets.
    case bytes([UInt8])
    /// A registration, whose `instance` must be set. It is encoded as JSON when read through an etcd API.
    case registration(Registration)
}

/// A condition on an intent. If it fails, the whole batch is rejected.
package enum Precondition: Hashable, Sendable {
    case exists
    case absent
    /// The entry's value equals these bytes.
    case value([UInt8])
    case modRevision(Int64)
}

/// One requested write. A batch of intents is applied atomically, in one revision.
package enum Intent: Sendable {
    /// Writes a key. With a nil value, the key must exist (or the put throws `notFound`) and retains its value.
    case put(
        namespace: Namespace, key: [UInt8], value: PutValue?, lease: LeaseRequest, preconditions: [Precondition] = [])
    /// Replaces an entry's value on regdns's own initiative, such as after a health check. It fails with
    /// `preconditionFailed` unless the entry still has `modRevision`.
    ///
    /// Unlike a put, it stores the health in the value as given, is accepted while the disk is full or the clock is
    /// wrong, ignores quotas, and loses to every later write or delete by a client, on any node. An amendment that
    /// changes nothing is not written. A value that an etcd client wrote cannot be amended to a registration.
    case amend(namespace: Namespace, key: [UInt8], value: PutValue, modRevision: Int64, lease: LeaseRequest = .keep)
    /// Removes an entry on regdns's own initiative, with the same precondition and precedence as `amend`. It is an
    /// expiry even for a permanent entry, so another node that owns a running lease of the entry overrides it.
    case expire(namespace: Namespace, key: [UInt8], modRevision: Int64)
    /// Renews the lease of one entry without publishing a change.
    case renew(namespace: Namespace, key: [UInt8])
    /// Counts as a write of the entry's current value, without a revision or a watch event. In a cluster the entry then
    /// beats earlier operations that are still on their way. Does nothing if the key is missing.
    case reassert(namespace: Namespace, key: [UInt8])
    /// Deletes a key. In a cluster, an unconditional delete leaves a tombstone even if the key is missing.
    case delete(namespace: Namespace, key: [UInt8], preconditions: [Precondition] = [])
    /// Deletes every key in `lower ..< upper`; a nil `upper` means no upper bound. In a cluster, `includesUnseen`
    /// extends the delete to earlier writes that have not arrived yet, which is right only if a client requested it.
    case deleteRange(namespace: Namespace, lower: [UInt8], upper: [UInt8]?, includesUnseen: Bool = true)
    /// Writes nothing, and rejects the batch with `preconditionFailed` unless the keys are still as they were read. It
    /// must come before the batch's writes to those keys. An external store checks it against its own data, so a batch
    /// of requirements alone confirms a read of the mirror.
    case require(ReadKeys)

    /// The intent's key, or the start of its range.
    package var target: EntryKey {
        switch self {
        case .put(let namespace, let key, _, _, _), .renew(let namespace, let key), .delete(let namespace, let key, _),
            .reassert(let namespace, let key), .amend(let namespace, let key, _, _, _),
            .expire(let namespace, let key, _), .deleteRange(let namespace, let key, _, _):
            EntryKey(namespace, key)
        case .require(let read): EntryKey(read.namespace, read.range.lower)
        }
    }

    var namespace: Namespace { target.namespace }

    /// Returns a client's write that fails unless the key still holds `entry`, or is still absent if that is nil.
    package static func put(
        _ value: PutValue, at key: [UInt8], in namespace: Namespace, lease: LeaseRequest, over entry: Entry?
    ) -> [Intent] {
        if let entry, entry.key != key {
            // The instance moves to another service. Redis has one key for both, and allows one condition.
            return [.delete(entry), .put(namespace: namespace, key: key, value: value, lease: lease)]
        }
        let condition: Precondition = entry.map { .modRevision($0.modRevision) } ?? .absent
        return [.put(namespace: namespace, key: key, value: value, lease: lease, preconditions: [condition])]
    }

    /// Returns an amendment that fails if the entry has changed.
    package static func amend(_ entry: Entry, to value: PutValue, lease: LeaseRequest = .keep) -> Intent {
        .amend(namespace: entry.namespace, key: entry.key, value: value, modRevision: entry.modRevision, lease: lease)
    }

    /// Returns an expiry that fails if the entry has changed.
    package static func expire(_ entry: Entry) -> Intent {
        .expire(namespace: entry.namespace, key: entry.key, modRevision: entry.modRevision)
    }

    /// Returns a delete that fails if the entry has changed.
    package static func delete(_ entry: Entry) -> Intent {
        .delete(namespace: entry.namespace, key: entry.key, preconditions: [.modRevision(entry.modRevision)])
    }
}

/// A range of keys as it was read. Every write to the range changes `count` or `modRevision`.
package struct ReadKeys: Hashable, Sendable {
    package let namespace: Namespace
    package let range: KeyRange
    package let count: Int
    /// The highest modification revision of the entries, or 0 if there are none.
    package let modRevision: Int64

    package init(namespace: Namespace, range: KeyRange, entries: [Entry]) {
        self.namespace = namespace
        self.range = range
        count = entries.count
        modRevision = entries.lazy.map(\.modRevision).max() ?? 0
    }

    /// - Parameter entry: Nil if the key does not exist.
    package init(namespace: Namespace, key: [UInt8], entry: Entry?) {
        self.init(namespace: namespace, range: KeyRange(key: key, end: []), entries: entry.map { [$0] } ?? [])
    }
}
