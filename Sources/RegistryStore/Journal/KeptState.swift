/// A lease as it is kept over restarts. What is left of it is not kept: who comes back counts its whole length anew.
package struct KeptLease: Hashable, Sendable {
    package var id: LeaseID
    package var milliseconds: Int64
    /// Granted by itself, and may own many keys.
    package var isShared: Bool
    package var isSuspended: Bool
    /// The node that counts it; nil for the node that keeps it.
    package var home: String?
    /// Of a granted one: the tenant's registrations.
    package var namespace: Namespace

    package init(
        id: LeaseID, milliseconds: Int64, isShared: Bool, isSuspended: Bool, home: String?,
        namespace: Namespace = .default
    ) {
        self.id = id
        self.milliseconds = milliseconds
        self.isShared = isShared
        self.isSuspended = isSuspended
        self.home = home
        self.namespace = namespace
    }
}

/// Finds out what values mean, for many entries: a copy of it costs next to nothing.
package final class SharedReader: Sendable {
    let reader: ValueReader

    package init(_ reader: ValueReader) { self.reader = reader }
}

/// An entry as it is kept over restarts.
///
/// It is made by who reads it, on any thread, so that a store takes it over as it is unless something else is so here.
/// There may be millions, and each of their copies counts a reference: so few fields have one.
package struct KeptEntry: Hashable, Sendable {
    /// In the slot that a lease of its own had.
    private(set) var entry: Entry
    /// Of a lease of its own.
    private let leaseNumber: Int64
    private let leaseLength: Int64
    private var marks: Marks
    private let rare: Rare?

    private struct Marks: OptionSet {
        let rawValue: UInt8
        static let ownLease = Marks(rawValue: 1)
        static let suspended = Marks(rawValue: 2)
        /// Its revisions are known.
        static let numbered = Marks(rawValue: 4)
        /// It has been found out what its value means.
        static let read = Marks(rawValue: 8)
    }

    /// What few have.
    private final class Rare: Sendable {
        let leaseHome: String?
        let skipReason: String?

        init?(_ leaseHome: String?, _ skipReason: String?) {
            if leaseHome == nil, skipReason == nil { return nil }
            (self.leaseHome, self.skipReason) = (leaseHome, skipReason)
        }
    }

    /// - Parameters:
    ///   - reader: the store's that will have the entry; without it that looks at the value itself.
    ///   - previous: an entry that may have much in common with this one.
    package init(
        namespace: Namespace, key: [UInt8], value: PutValue, version: Version, registeredAt: Int64, lease: LeaseID?,
        ownLease: KeptLease?, revisions: EntryRevisions? = nil, reader: SharedReader? = nil,
        beside previous: KeptEntry? = nil
    ) {
        var draft: StoreCore.Draft
        switch value {
        case .bytes(let bytes):
            draft = reader?.reader.draft(bytes, key: key, in: namespace) ?? .init(content: .opaque, storedValue: bytes)
        case .registration(let registration): draft = .init(content: .service(registration), storedValue: nil)
        }
        draft.shareTexts(with: previous?.entry.instance)
        let space = previous.flatMap { $0.entry.namespace == namespace ? $0.entry.space : nil }
        let slot = ownLease.flatMap { LeaseTable.ownSlot(of: $0.id) }.map { UInt32($0) }
        let identity = reader?.reader.identity(of: draft.content, key: key, in: namespace)
        entry = Entry(
            in: space ?? EntrySpace(namespace), key: key, content: draft.content, storedValue: draft.storedValue,
            lease: lease, deadlineSlot: slot ?? LeaseDeadlines.none, version: version,
            createRevision: revisions?.created ?? 0, modRevision: revisions?.modified ?? 0,
            putCount: revisions?.puts ?? 0, registeredAt: registeredAt, derivedIdentity: identity)
        marks = Self.marks(of: ownLease)
        if revisions != nil { marks.insert(.numbered) }
        if reader != nil { marks.insert(.read) }
        (leaseNumber, leaseLength) = (ownLease?.id.rawValue ?? 0, ownLease?.milliseconds ?? 0)
        rare = Rare(ownLease?.home, draft.skipReason)
    }

    /// One that differs from the one before it in key, numbers, id and address alone; nil for all others.
    ///
    /// - Parameters:
    ///   - value: a reader at the registration, in the form of rows, with which its bytes end.
    ///   - revisions: which are known.
    package init?(
        like previous: KeptEntry, key: [UInt8], value: ByteReader, version: Version, registeredAt: Int64,
        lease: LeaseID?, ownLease: KeptLease?, revisions: EntryRevisions
    ) {
        var value = value
        guard previous.isRead, previous.entry.hasTwins,
            let twin = try? value.twin(of: previous.entry.common, as: .row)
        else { return nil }
        let slot = ownLease.flatMap { LeaseTable.ownSlot(of: $0.id) }.map { UInt32($0) }
        entry = Entry(
            like: previous.entry, key: key, id: twin.id, address: twin.address, lease: lease,
            deadlineSlot: slot ?? LeaseDeadlines.none, version: version, revisions, registeredAt: registeredAt)
        marks = Self.marks(of: ownLease).union([.numbered, .read])
        (leaseNumber, leaseLength) = (ownLease?.id.rawValue ?? 0, ownLease?.milliseconds ?? 0)
        rare = Rare(ownLease?.home, nil)
    }

    package init(_ entry: Entry, ownLease: KeptLease?) {
        self.entry = entry
        marks = Self.marks(of: ownLease).union(.numbered)
        (leaseNumber, leaseLength) = (ownLease?.id.rawValue ?? 0, ownLease?.milliseconds ?? 0)
        rare = Rare(ownLease?.home, nil)
    }

    private static func marks(of lease: KeptLease?) -> Marks {
        guard let lease else { return [] }
        return lease.isSuspended ? [.ownLease, .suspended] : .ownLease
    }

    func read(by reader: SharedReader) -> KeptEntry {
        KeptEntry(
            namespace: namespace, key: key, value: value, version: version, registeredAt: registeredAt, lease: lease,
            ownLease: ownLease, revisions: revisions, reader: reader)
    }

    package var namespace: Namespace { entry.namespace }
    package var key: [UInt8] { entry.key }
    package var value: PutValue { entry.putValue }
    package var version: Version { entry.version }
    /// Unix milliseconds of the registration.
    package var registeredAt: Int64 { entry.registeredAt }
    package var lease: LeaseID? { entry.lease }
    package var instance: InstanceAttributes? { entry.instance }
    var isRead: Bool { marks.contains(.read) }
    /// Why its value, where it lies, is no service.
    var skipReason: String? { rare?.skipReason }

    /// The lease when it is of this entry alone; a granted one is kept by itself.
    package var ownLease: KeptLease? {
        ownLeaseID.map {
            KeptLease(
                id: $0, milliseconds: leaseLength, isShared: false, isSuspended: marks.contains(.suspended),
                home: rare?.leaseHome)
        }
    }

    var ownLeaseID: LeaseID? { marks.contains(.ownLease) ? LeaseID(leaseNumber) : nil }

    /// Whether its revisions are known.
    package var isNumbered: Bool { marks.contains(.numbered) }

    /// Nil when they are not known any more: the entry comes back as one that is put at the start.
    package var revisions: EntryRevisions? {
        get { isNumbered ? EntryRevisions(entry) : nil }
        set {
            if newValue == nil { marks.remove(.numbered) } else { marks.insert(.numbered) }
            if let newValue { entry = entry.moved(to: entry.deadlineSlot, version: entry.version, newValue) }
        }
    }

    /// Whether it is of the same namespace.
    func isBeside(_ other: KeptEntry) -> Bool { entry.space === other.entry.space || namespace == other.namespace }

    package func precedes(_ other: KeptEntry) -> Bool {
        keptPlace(namespace, key, precedes: other.namespace, other.key)
    }

    package static func == (a: KeptEntry, b: KeptEntry) -> Bool {
        a.key == b.key && a.namespace == b.namespace && a.value == b.value && a.version == b.version
            && a.registeredAt == b.registeredAt && a.lease == b.lease && a.ownLease == b.ownLease
            && a.revisions == b.revisions
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(key) }
}

/// A removal as it is kept over restarts.
package struct KeptTombstone: Hashable, Sendable {
    package var namespace: Namespace
    package var key: [UInt8]
    package var version: Version
    /// Unix milliseconds when the removal was applied here.
    package var removedAt: Int64
    package var wasLeased: Bool

    package init(namespace: Namespace, key: [UInt8], version: Version, removedAt: Int64, wasLeased: Bool) {
        self.namespace = namespace
        self.key = key
        self.version = version
        self.removedAt = removedAt
        self.wasLeased = wasLeased
    }

    package func precedes(_ other: KeptTombstone) -> Bool {
        keptPlace(namespace, key, precedes: other.namespace, other.key)
    }
}

/// The order of what is kept: by the octets of namespace and key.
private func keptPlace(
    _ namespace: Namespace, _ key: [UInt8], precedes otherNamespace: Namespace, _ otherKey: [UInt8]
) -> Bool {
    let order = ByteOrder.compare(namespace.text, otherNamespace.text)
    return order == 0 ? ByteOrder.compare(key, otherKey) < 0 : order < 0
}

/// What a process has made and taken over of operations, at one moment.
package struct KeptClock: Hashable, Sendable {
    /// The greatest hybrid time given or taken over.
    package var hlc: UInt64
    /// The process, and how many operations it has made.
    package var origin: UInt64
    package var sequence: UInt64
    /// Unix milliseconds when the node last had all that some peer had; nil before it did.
    package var syncedAt: Int64?

    package init(hlc: UInt64, origin: UInt64, sequence: UInt64, syncedAt: Int64? = nil) {
        self.syncedAt = syncedAt
        self.hlc = hlc
        self.origin = origin
        self.sequence = sequence
    }
}

/// Which operations of an origin have been taken over.
package struct KeptOrigin: Hashable, Sendable {
    package var head: UInt64
    package var gaps: [ClosedRange<UInt64>]
    /// The greatest removal that is not remembered any more; 0 for none.
    package var floor: UInt64

    package init(head: UInt64, gaps: [ClosedRange<UInt64>], floor: UInt64) {
        self.head = head
        self.gaps = gaps
        self.floor = floor
    }
}

/// Everything of a store that survives a restart.
package struct KeptContent: Hashable, Sendable {
    package var entries: [KeptEntry] = []
    package var tombstones: [KeptTombstone] = []
    /// Granted leases.
    package var leases: [KeptLease] = []
    /// The hybrid time of the latest equal write of periodically rewritten entries.
    package var repeatedWrites: [EntryKey: UInt64] = [:]
    /// By origin.
    package var origins: [UInt64: KeptOrigin] = [:]
    /// Nil when nothing has been kept yet.
    package var clock: KeptClock?

    package init() {}

    /// Whether there are entries whose revisions are not known.
    package var hasUnnumbered: Bool {
        let entries = entries.span
        return entries.indices.contains { !entries[$0].isNumbered }
    }
}

/// What happened to an entry.
package enum EntryNote: Sendable {
    /// It is there, with the lease that it has for itself.
    case put(Entry, ownLease: KeptLease?)
    /// It is not there any more. A removal that leaves a tombstone is told by that as well.
    case gone(Entry)

    package var entry: Entry {
        switch self {
        case .put(let entry, _), .gone(let entry): entry
        }
    }
}

/// What has changed in a store since the group before: to be kept as a whole or not at all.
package struct KeptGroup: Sendable {
    /// The group holds all there is: what else is kept is to go.
    package var isWhole = false
    /// In the order of the writes: the last one of a key counts.
    package var notes: [EntryNote] = []
    /// Those of one key are newer than what they removed.
    package var tombstones: [Tombstone] = []
    /// Tombstones that are not remembered any more.
    package var forgotten: [Tombstone] = []
    package var leases: [KeptLease] = []
    package var endedLeases: [LeaseID] = []
    /// Changes to `KeptContent.repeatedWrites`, with 0 for removed keys.
    package var repeatedWrites: [EntryKey: UInt64] = [:]
    /// As they are after all of this.
    package var context: CausalContext
    package var floors: [UInt64: UInt64]
    package var clock: KeptClock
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
