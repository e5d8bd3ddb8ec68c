import Basics
import RegistryStore

/// One row of the `entries` table: an entry or a tombstone.
struct Row: Hashable, Sendable {
    /// The bits of `flags`.
    enum Flag {
        /// The value is an encoded registration rather than raw bytes from an etcd API.
        static let registration: Int64 = 1
        /// The lease belongs to this entry alone, and `length` is its duration.
        static let ownLease: Int64 = 2
        static let suspended: Int64 = 4
        /// In a tombstone: the deleted entry had a lease.
        static let wasLeased: Int64 = 8
    }

    var namespace: String
    var key: [UInt8]
    /// The raw value of the `OperationKind`.
    var kind: Int64
    var flags: Int64 = 0
    /// Nil in a tombstone.
    var value: [UInt8]?
    /// The hybrid timestamp. With `kind`, `origin` and `sequence`, it forms the row's `Version`.
    var hlc: UInt64
    var origin: UInt64
    var sequence: UInt64
    /// The time of registration or removal, in Unix milliseconds.
    var time: Int64
    /// The lease ID, or 0 if there is no lease.
    var lease: Int64 = 0
    /// The duration of the entry's own lease, in milliseconds.
    var length: Int64 = 0
    /// The node that owns the entry's own lease, or nil for this node.
    var ownerNode: String?
    /// Nil in tombstones and in rows written in format 1.
    var revisions: EntryRevisions?

    init(
        namespace: String, key: [UInt8], kind: Int64, flags: Int64, value: [UInt8]?, hlc: UInt64, origin: UInt64,
        sequence: UInt64, time: Int64, lease: Int64, length: Int64, ownerNode: String?, revisions: EntryRevisions?
    ) {
        self.namespace = namespace
        self.key = key
        self.kind = kind
        self.flags = flags
        self.value = value
        self.hlc = hlc
        self.origin = origin
        self.sequence = sequence
        self.time = time
        self.lease = lease
        self.length = length
        self.ownerNode = ownerNode
        self.revisions = revisions
    }

    init(_ entry: DurableEntry) {
        namespace = entry.namespace.text
        key = entry.key
        kind = Int64(OperationKind.write.rawValue)
        switch entry.value {
        case .bytes(let bytes): value = bytes
        case .registration(let registration):
            value = RegistrationBytes.encode(registration)
            flags |= Flag.registration
        }
        (hlc, origin, sequence) = (entry.version.hlc, entry.version.origin, entry.version.sequence)
        time = entry.registeredAt
        lease = entry.lease?.rawValue ?? 0
        revisions = entry.revisions
        guard let ownLease = entry.ownLease else { return }
        flags |= Flag.ownLease | (ownLease.isSuspended ? Flag.suspended : 0)
        length = ownLease.milliseconds
        ownerNode = ownLease.ownerNode
    }

    init(_ tombstone: DurableTombstone) {
        namespace = tombstone.namespace.text
        key = tombstone.key
        kind = Int64(tombstone.version.kind.rawValue)
        flags = tombstone.wasLeased ? Flag.wasLeased : 0
        let version = tombstone.version
        (hlc, origin, sequence) = (version.hlc, version.origin, version.sequence)
        time = tombstone.removedAt
    }

    /// A decoded row.
    enum Decoded: Hashable, Sendable {
        case entry(DurableEntry)
        case tombstone(DurableTombstone)
    }

    /// Decodes the row, or returns nil if it is invalid.
    ///
    /// `reader` is the value reader of the registry that will load the entry. `previous` is the entry decoded from the
    /// preceding row, whose attributes are reused where they are equal, and `removed` is the preceding tombstone.
    func decode(for reader: SharedReader?, beside previous: DurableEntry?, or removed: DurableTombstone? = nil)
        -> Decoded?
    {
        guard let kind = UInt8(exactly: kind).flatMap({ OperationKind(rawValue: $0) }), !key.isEmpty else { return nil }
        let version = Version(hlc: hlc, kind: kind, origin: origin, sequence: sequence)
        guard kind == .write else {
            return .tombstone(
                DurableTombstone(
                    namespace: Namespace(text: namespace), key: key, version: version, removedAt: time,
                    wasLeased: has(Flag.wasLeased), beside: removed))
        }
        guard let value, length >= 0 else { return nil }
        let id = lease == 0 ? nil : LeaseID(lease)
        let ownLease = (has(Flag.ownLease) ? id : nil).map {
            DurableLease(
                id: $0, milliseconds: length, isShared: false, isSuspended: has(Flag.suspended), ownerNode: ownerNode)
        }
        let entryNamespace = Namespace(text: namespace)
        // Fast path: most registrations are nearly identical to the previous row's.
        if reader != nil, has(Flag.registration), let previous, previous.namespace == entryNamespace, let revisions,
            let bytes = RegistrationBytes.reader(of: value),
            let entry = DurableEntry(
                like: previous, key: key, value: bytes, version: version, registeredAt: time, lease: id,
                ownLease: ownLease,
                revisions: revisions)
        {
            return .entry(entry)
        }
        guard let decodedValue = decodeValue(value, beside: previous) else { return nil }
        return .entry(
            DurableEntry(
                namespace: entryNamespace, key: key, value: decodedValue, version: version, registeredAt: time,
                lease: id, ownLease: ownLease,
                revisions: revisions, reader: reader, beside: previous))
    }

    private func decodeValue(_ value: [UInt8], beside previous: DurableEntry?) -> PutValue? {
        guard has(Flag.registration) else { return .bytes(value) }
        return RegistrationBytes.decode(value, beside: previous?.instance).map { .registration($0) }
    }

    private func has(_ flag: Int64) -> Bool { flags & flag != 0 }

    /// A checksum of all fields, which detects corruption on disk.
    var checksum: Int64 {
        var sum = Checksum()
        sum.add(namespace)
        sum.add(key)
        sum.add(kind)
        sum.add(flags)
        sum.add(Int64(bitPattern: hlc))
        sum.add(Int64(bitPattern: origin))
        sum.add(Int64(bitPattern: sequence))
        sum.add(time)
        sum.add(lease)
        sum.add(length)
        sum.add(value)
        sum.add(ownerNode)
        if let revisions {
            sum.add(revisions.created)
            sum.add(revisions.modified)
            sum.add(revisions.puts)
        }
        return sum.value
    }
}

/// An FNV-1a hash over a sequence of length-prefixed fields.
struct Checksum {
    private var hash = FNV1a()

    var value: Int64 { Int64(bitPattern: hash.value) }

    mutating func add(_ number: Int64) { hash.add(number: UInt64(bitPattern: number)) }

    mutating func add(_ bytes: [UInt8]?) {
        add(Int64(bytes?.count ?? -1))
        hash.add(bytes ?? [])
    }

    mutating func add(_ text: String?) {
        add(Int64(text?.utf8.count ?? -1))
        hash.add((text ?? "").utf8)
    }
}
