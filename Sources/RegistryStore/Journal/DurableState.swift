/// A persisted lease. The remaining time is not stored: after a restart the lease gets its full duration.
package struct DurableLease: Hashable, Sendable {
    package var id: LeaseID
    package var milliseconds: Int64
    /// Whether it is a granted (etcd v3) lease, which may have many keys.
    package var isShared: Bool
    package var isSuspended: Bool
    /// The name of the owner node, or nil if the persisting node owns it.
    package var ownerNode: String?
    /// For a granted lease, its tenant's registrations namespace.
    package var namespace: Namespace

    package init(
        id: LeaseID, milliseconds: Int64, isShared: Bool, isSuspended: Bool, ownerNode: String?,
        namespace: Namespace = .default
    ) {
        self.id = id
        self.milliseconds = milliseconds
        self.isShared = isShared
        self.isSuspended = isSuspended
        self.ownerNode = ownerNode
        self.namespace = namespace
    }
}

/// A boxed `ValueReader`, which is cheap to pass along for each of many entries.
package final class SharedReader: Sendable {
    let reader: ValueReader

    package init(_ reader: ValueReader) { self.reader = reader }
}

/// A persisted entry.
///
/// The thread that reads it from disk builds the `Entry`, so the store can usually adopt it unchanged. There may be
/// millions and every copy retains each reference, so the struct has few reference fields.
package struct DurableEntry: Hashable, Sendable {
    /// The entry. If it has a single-entry lease, its slot is the one that the lease had before the restart.
    private(set) var entry: Entry
    /// The ID and duration of the single-entry lease, if any.
    private let leaseNumber: Int64
    private let leaseLength: Int64
    private var flags: Flags
    private let rare: Rare?

    private struct Flags: OptionSet {
        let rawValue: UInt8
        static let ownLease = Flags(rawValue: 1)
        static let suspended = Flags(rawValue: 2)
        /// The entry's revisions are known.
        static let numbered = Flags(rawValue: 4)
        /// The value has been interpreted by a `ValueReader`.
        static let read = Flags(rawValue: 8)
    }

    /// Rarely used fields, boxed to keep the struct small.
    private final class Rare: Sendable {
        let leaseOwnerNode: String?
        let skipReason: String?

        init?(_ leaseOwnerNode: String?, _ skipReason: String?) {
            if leaseOwnerNode == nil, skipReason == nil { return nil }
            (self.leaseOwnerNode, self.skipReason) = (leaseOwnerNode, skipReason)
        }
    }

    /// - Parameters:
    ///   - reader: The reader of the store that will hold the entry. If nil, the store interprets the value itself.
    ///   - previous: An entry whose common attributes are shared if they are equal.
    package init(
        namespace: Namespace, key: [UInt8], value: PutValue, version: Version, registeredAt: Int64, lease: LeaseID?,
        ownLease: DurableLease?, revisions: EntryRevisions? = nil, reader: SharedReader? = nil,
        beside previous: DurableEntry? = nil
    ) {
        var draft: StoreCore.Draft
        switch value {
        case .bytes(let bytes):
            draft = reader?.reader.draft(bytes, key: key, in: namespace) ?? .init(content: .opaque, storedValue: bytes)
        case .registration(let registration): draft = .init(content: .service(registration), storedValue: nil)
        }
        draft.shareStrings(with: previous?.entry.instance)
        let namespaceBox = previous.flatMap { $0.entry.namespace == namespace ? $0.entry.namespaceBox : nil }
        let slot = ownLease.flatMap { LeaseTable.encodedSlot(of: $0.id) }.map { UInt32($0) }
        let identity = reader?.reader.identity(of: draft.content, key: key, in: namespace)
        entry = Entry(
            in: namespaceBox ?? NamespaceBox(namespace), key: key, content: draft.content,
            storedValue: draft.storedValue,
            lease: lease, deadlineSlot: slot ?? LeaseDeadlines.none, version: version,
            createRevision: revisions?.created ?? 0, modRevision: revisions?.modified ?? 0,
            putCount: revisions?.puts ?? 0, registeredAt: registeredAt, derivedIdentity: identity)
        flags = Self.flags(of: ownLease)
        if revisions != nil { flags.insert(.numbered) }
        if reader != nil { flags.insert(.read) }
        (leaseNumber, leaseLength) = (ownLease?.id.rawValue ?? 0, ownLease?.milliseconds ?? 0)
        rare = Rare(ownLease?.ownerNode, draft.skipReason)
    }

    /// A fast path for an entry that differs from `previous` only in key, version, revisions, lease, ID and address.
    /// Fails for any other entry.
    ///
    /// - Parameters:
    ///   - value: A reader positioned at a registration in row format, which must be the last thing in its input.
    ///   - revisions: The entry's revisions.
    package init?(
        like previous: DurableEntry, key: [UInt8], value: ByteReader, version: Version, registeredAt: Int64,
        lease: LeaseID?, ownLease: DurableLease?, revisions: EntryRevisions
    ) {
        var value = value
        guard previous.isRead, previous.entry.canBeTemplate,
            let parsed = try? value.idAndAddress(matching: previous.entry.common, as: .row)
        else { return nil }
        let slot = ownLease.flatMap { LeaseTable.encodedSlot(of: $0.id) }.map { UInt32($0) }
        entry = Entry(
            like: previous.entry, key: key, id: parsed.id, address: parsed.address, lease: lease,
            deadlineSlot: slot ?? LeaseDeadlines.none, version: version, revisions, registeredAt: registeredAt)
        flags = Self.flags(of: ownLease).union([.numbered, .read])
        (leaseNumber, leaseLength) = (ownLease?.id.rawValue ?? 0, ownLease?.milliseconds ?? 0)
        rare = Rare(ownLease?.ownerNode, nil)
    }

    package init(_ entry: Entry, ownLease: DurableLease?) {
        self.entry = entry
        flags = Self.flags(of: ownLease).union(.numbered)
        (leaseNumber, leaseLength) = (ownLease?.id.rawValue ?? 0, ownLease?.milliseconds ?? 0)
        rare = Rare(ownLease?.ownerNode, nil)
    }

    private static func flags(of lease: DurableLease?) -> Flags {
        guard let lease else { return [] }
        return lease.isSuspended ? [.ownLease, .suspended] : .ownLease
    }

    /// Returns a copy whose value has been interpreted by `reader`.
    func read(by reader: SharedReader) -> DurableEntry {
        DurableEntry(
            namespace: namespace, key: key, value: value, version: version, registeredAt: registeredAt, lease: lease,
            ownLease: ownLease, revisions: revisions, reader: reader)
    }

    package var namespace: Namespace { entry.namespace }
    package var key: [UInt8] { entry.key }
    package var value: PutValue { entry.putValue }
    package var version: Version { entry.version }
    /// The registration time, in Unix milliseconds.
    package var registeredAt: Int64 { entry.registeredAt }
    package var lease: LeaseID? { entry.lease }
    package var instance: InstanceAttributes? { entry.instance }
    var isRead: Bool { flags.contains(.read) }
    /// Why the value is not a usable service, although its key is a service key.
    var skipReason: String? { rare?.skipReason }

    /// The entry's single-entry lease, if any. Granted leases are persisted separately.
    package var ownLease: DurableLease? {
        ownLeaseID.map {
            DurableLease(
                id: $0, milliseconds: leaseLength, isShared: false, isSuspended: flags.contains(.suspended),
                ownerNode: rare?.leaseOwnerNode)
        }
    }

    var ownLeaseID: LeaseID? { flags.contains(.ownLease) ? LeaseID(leaseNumber) : nil }

    /// Whether its revisions are known.
    package var isNumbered: Bool { flags.contains(.numbered) }

    /// The entry's revisions. If nil, they are unknown and the entry is restored as if it were created at startup.
    package var revisions: EntryRevisions? {
        get { isNumbered ? EntryRevisions(entry) : nil }
        set {
            if newValue == nil { flags.remove(.numbered) } else { flags.insert(.numbered) }
            if let newValue { entry = entry.moved(to: entry.deadlineSlot, version: entry.version, newValue) }
        }
    }

    /// Returns whether both entries are in the same namespace.
    func hasSameNamespace(_ other: DurableEntry) -> Bool {
        entry.namespaceBox === other.entry.namespaceBox || namespace == other.namespace
    }

    package func precedes(_ other: DurableEntry) -> Bool {
        isOrderedBefore(namespace, key, precedes: other.namespace, other.key)
    }

    package static func == (a: DurableEntry, b: DurableEntry) -> Bool {
        a.key == b.key && a.namespace == b.namespace && a.value == b.value && a.version == b.version
            && a.registeredAt == b.registeredAt && a.lease == b.lease && a.ownLease == b.ownLease
            && a.revisions == b.revisions
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(key) }
}

/// A persisted tombstone.
///
/// It takes the form that it will have in the store. Restoring replaces one at a time, so each reuses the memory of its
/// persisted form, and a restart needs no more than the running server did.
package struct DurableTombstone: Hashable, Sendable {
    /// Its `removedAt` is not used.
    private let tombstone: Tombstone
    /// When this node applied the removal, in Unix milliseconds.
    package var removedAt: Int64

    /// - Parameter previous: The tombstone of an adjacent key.
    package init(
        namespace: Namespace, key: [UInt8], version: Version, removedAt: Int64, wasLeased: Bool,
        beside previous: DurableTombstone? = nil
    ) {
        let removal = Tombstone.Removal(version: version, removedAt: 0, wasLeased: wasLeased)
        tombstone = .make(namespace, key, removal, beside: previous?.tombstone)
        self.removedAt = removedAt
    }

    package init(_ tombstone: Tombstone, now: Moment) {
        self.tombstone = tombstone
        removedAt = now.unix &- max(0, now.monotonic &- tombstone.removedAt)
    }

    package var namespace: Namespace { tombstone.namespace }
    package var key: [UInt8] { tombstone.key }
    package var version: Version { tombstone.version }
    package var wasLeased: Bool { tombstone.wasLeased }

    package static func == (a: DurableTombstone, b: DurableTombstone) -> Bool {
        a.key == b.key && a.namespace == b.namespace && a.version == b.version && a.removedAt == b.removedAt
            && a.wasLeased == b.wasLeased
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(key) }

    package func precedes(_ other: DurableTombstone) -> Bool {
        isOrderedBefore(namespace, key, precedes: other.namespace, other.key)
    }
}

/// The sort order of persisted records: bytewise by namespace, then by key.
private func isOrderedBefore(
    _ namespace: Namespace, _ key: [UInt8], precedes otherNamespace: Namespace, _ otherKey: [UInt8]
) -> Bool {
    let order = ByteOrder.compare(namespace.text, otherNamespace.text)
    return order == 0 ? ByteOrder.compare(key, otherKey) < 0 : order < 0
}

/// The persisted state of a process's hybrid clock.
package struct DurableClock: Hashable, Sendable {
    /// The highest hybrid timestamp issued or observed.
    package var hlc: UInt64
    /// The process's origin ID. `sequence` is the number of operations that it has made.
    package var origin: UInt64
    package var sequence: UInt64
    /// When the node was last in sync with a peer, in Unix milliseconds, or nil if it never was.
    package var syncedAt: Int64?

    package init(hlc: UInt64, origin: UInt64, sequence: UInt64, syncedAt: Int64? = nil) {
        self.syncedAt = syncedAt
        self.hlc = hlc
        self.origin = origin
        self.sequence = sequence
    }
}

/// The persisted causal context of one origin.
package struct DurableOrigin: Hashable, Sendable {
    package var head: UInt64
    package var gaps: [ClosedRange<UInt64>]
    /// The highest sequence number of a removal whose tombstone was discarded, or 0.
    package var floor: UInt64

    package init(head: UInt64, gaps: [ClosedRange<UInt64>], floor: UInt64) {
        self.head = head
        self.gaps = gaps
        self.floor = floor
    }
}

/// All store state that survives a restart.
package struct DurableContent: Hashable, Sendable {
    package var entries: [DurableEntry] = []
    package var tombstones: [DurableTombstone] = []
    /// Granted leases.
    package var leases: [DurableLease] = []
    /// The hybrid time of the latest same-value put of periodically rewritten entries.
    package var repeatedWrites: [EntryKey: UInt64] = [:]
    /// The write that each amendment derives from, by the dot of the amendment.
    package var bases: [Dot: Dot] = [:]
    /// The causal context, keyed by origin.
    package var origins: [UInt64: DurableOrigin] = [:]
    /// Nil if nothing has been persisted yet.
    package var clock: DurableClock?

    package init() {}

    /// Whether there are entries whose revisions are not known.
    package var hasUnnumbered: Bool {
        let entries = entries.span
        return entries.indices.contains { !entries[$0].isNumbered }
    }
}

/// A journal record of a change to an entry.
package enum JournalRecord: Sendable {
    /// The entry was written. Includes its single-entry lease, if any.
    case put(Entry, ownLease: DurableLease?)
    /// The entry was removed. If the removal left a tombstone, that is recorded separately.
    case removed(Entry)

    package var entry: Entry {
        switch self {
        case .put(let entry, _), .removed(let entry): entry
        }
    }
}

/// The changes to a store since the persister last collected them. One group commit writes them atomically.
package struct CommitGroup: Sendable {
    /// Whether the group is a full snapshot that replaces everything persisted so far.
    package var isFullSnapshot = false
    /// The entry changes in write order. The last one for a key wins.
    package var notes: [JournalRecord] = []
    /// New tombstones. Each is newer than the entry that it removed.
    package var tombstones: [Tombstone] = []
    /// Tombstones that were discarded.
    package var forgotten: [Tombstone] = []
    package var leases: [DurableLease] = []
    package var endedLeases: [LeaseID] = []
    /// Changes to `DurableContent.repeatedWrites`, with 0 for removed keys.
    package var repeatedWrites: [EntryKey: UInt64] = [:]
    /// Changes to `DurableContent.bases`, with nil for removed ones. Each accompanies one of `notes`.
    package var bases: [Dot: Dot?] = [:]
    /// The causal context, floors, clock and revision as of the end of the group.
    package var context: CausalContext
    package var floors: [UInt64: UInt64]
    package var clock: DurableClock
    package var revision: Int64
    package var now: Moment
    /// The journal's position when the group was taken.
    package var position = 0

    package var changeCount: Int {
        notes.count + tombstones.count + forgotten.count + leases.count + endedLeases.count + repeatedWrites.count
    }
}

extension Entry {
    /// The value as it was put.
    package var putValue: PutValue {
        if let storedValue { return .bytes(storedValue) }
        return registration.map { .registration($0) } ?? .bytes([])
    }
}
