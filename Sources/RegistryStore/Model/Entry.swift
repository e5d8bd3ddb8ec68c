/// The interpretation of an entry's value.
package enum Content: Hashable, Sendable {
    /// A service, which the DNS server resolves and the HTTP APIs list.
    case service(Registration)
    /// Bytes that are not a service. Only the etcd APIs serve them.
    case opaque
}

/// A boxed namespace, so that each entry holds one reference instead of a string.
final class NamespaceBox: Sendable {
    fileprivate static let detached = NamespaceBox(.default)

    let namespace: Namespace
    init(_ namespace: Namespace) { self.namespace = namespace }
}

/// One key of the store with its current value. Entries are immutable: every change except a lease renewal replaces the
/// entry.
///
/// There may be millions, so a registration with an IPv4 address and a port takes only this 136-byte object and its
/// key.
// SAFETY: `@unchecked Sendable` because Swift does not check classes with a superclass. All properties are constant and
// Sendable.
package final class Entry: InstanceRecord, @unchecked Sendable {
    let namespaceBox: NamespaceBox
    /// The exact key bytes, which identify the entry. They are compared without case folding or decoding.
    package let key: [UInt8]
    /// The raw lease ID, or 0 if there is no lease.
    private let leaseNumber: Int64
    /// The slot from which the lease's deadline can be read without a lock, or `LeaseDeadlines.none` if there is no
    /// lease.
    package let deadlineSlot: UInt32
    /// The `Flag` values in the low bits, and the upper bits of `putCount` above them.
    private let flags: UInt32
    /// The fields of `version`, stored without its kind to save space.
    private let hlc: UInt64
    private let origin: UInt64
    private let sequence: UInt64
    /// Node-local revision of the first put since the key was last absent (etcd's create_revision).
    package let createRevision: Int64
    /// Node-local revision of the last put (etcd's mod_revision).
    package let modRevision: Int64
    /// `registeredAt` in the high bits, and the lower bits of `putCount` below it.
    private let time: Int64

    /// The bits of `flags`.
    private enum Flag {
        static let answered: UInt32 = 1
        static let fromCatalog: UInt32 = 2
        static let service: UInt32 = 4
        static let instance: UInt32 = 8
        /// The weight is 1, which is Consul's default, and needs no `PlainRegistration`.
        static let unitWeight: UInt32 = 16
        static let preserved: UInt32 = 32
        /// The number of bits that the flags occupy.
        static let bits: UInt32 = 6
    }
    /// The number of bits of `putCount` that are stored in `time`.
    private static let lowerBits: Int64 = 16
    private static let maxPuts = (Int64(1) << (lowerBits + 32 - Int64(Flag.bits))) - 1
    private static let maxTime = Int64.max >> lowerBits

    /// - Parameters:
    ///   - storedValue: The bytes written through an etcd API. Nil for other registrations, whose value is encoded on
    ///     read.
    ///   - derivedIdentity: The identity for an entry that cannot use one from its value: a plain SkyDNS value, or an
    ///     instance whose ID is held by another key.
    init(
        in namespaceBox: NamespaceBox, key: [UInt8], content: Content, storedValue: [UInt8]?, lease: LeaseID?,
        deadlineSlot: UInt32, version: Version, createRevision: Int64, modRevision: Int64, putCount: Int64,
        registeredAt: Int64, derivedIdentity: InstanceIdentity? = nil, isPreserved: Bool = false
    ) {
        self.namespaceBox = namespaceBox
        self.key = key
        leaseNumber = lease?.rawValue ?? 0
        self.deadlineSlot = deadlineSlot
        hlc = version.hlc
        origin = version.origin
        sequence = version.sequence
        self.createRevision = createRevision
        self.modRevision = modRevision
        var flags: UInt32
        (time, flags) = Self.pack(registeredAt, putCount)
        if isPreserved { flags |= Flag.preserved }
        var instance: InstanceRecord?
        var address = PackedAddress.absent
        var overflow: PlainRegistration?
        if case .service(let registration) = content {
            instance = registration.instance?.record
            flags |= instance == nil ? Flag.service : Flag.service | Flag.instance
            if registration.isAnswered { flags |= Flag.answered }
            if storedValue == nil, registration.instance?.isFromSource == true { flags |= Flag.fromCatalog }
            // An entry without rare fields can be a template, and must not pass its weight on.
            let hasUnitWeight: Bool = registration.weight == 1 && instance?.rare?.extra != nil
            if hasUnitWeight { flags |= Flag.unitWeight }
            let isPlain: Bool = registration.isPlain && (registration.weight == 0 || hasUnitWeight)
            let plain = isPlain ? PackedAddress(registration.host, port: registration.port) : nil
            // Store the endpoint's address if it is packed, and otherwise the registration's.
            if let instance, instance.rare?.endpoint == nil {
                address = instance.address
            } else {
                address = plain ?? .absent
            }
            if plain != address { overflow = PlainRegistration(registration) }
        }
        self.flags = flags
        super.init(
            common: instance?.common ?? .empty, id: instance?.instanceID ?? "", address: address,
            rare: .of(
                instance?.rare, storedValue: storedValue, derivedIdentity: derivedIdentity, registration: overflow))
    }

    /// Creates an entry that belongs to no store, for an instance of another site.
    package convenience init(detached registration: Registration, value: [UInt8]?, created: Int64, modified: Int64) {
        self.init(
            in: .detached, key: [], content: .service(registration), storedValue: value, lease: nil,
            deadlineSlot: LeaseDeadlines.none, version: Version(hlc: 0, kind: .write, origin: 0, sequence: 0),
            createRevision: created, modRevision: modified, putCount: 1, registeredAt: 0)
    }

    package var isDetached: Bool { namespaceBox === NamespaceBox.detached }

    /// Packs the registration time and put count into `time` and the upper bits of `flags`.
    private static func pack(_ registeredAt: Int64, _ putCount: Int64) -> (time: Int64, flags: UInt32) {
        let puts = min(max(putCount, 0), maxPuts)
        return (
            min(max(registeredAt, -maxTime), maxTime) << lowerBits | puts & ~(~0 << lowerBits),
            UInt32(truncatingIfNeeded: puts >> lowerBits) << Flag.bits
        )
    }

    /// Creates a registration that differs from `neighbor` only in ID and address, and shares its other attributes.
    ///
    /// - Parameter neighbor: An entry for which `canBeTemplate` is true.
    init(
        like neighbor: Entry, key: [UInt8], id: String, address: PackedAddress, lease: LeaseID?, deadlineSlot: UInt32,
        version: Version, _ revisions: EntryRevisions, registeredAt: Int64
    ) {
        namespaceBox = neighbor.namespaceBox
        self.key = key
        leaseNumber = lease?.rawValue ?? 0
        self.deadlineSlot = deadlineSlot
        (hlc, origin, sequence) = (version.hlc, version.origin, version.sequence)
        (createRevision, modRevision) = (revisions.created, revisions.modified)
        let (time, flags) = Self.pack(registeredAt, revisions.puts)
        (self.time, self.flags) = (time, flags | neighbor.flags & ~(~0 << Flag.bits))
        super.init(common: neighbor.common, id: id, address: address, rare: nil)
    }

    /// Whether the entry can be a template for `init(like:)`: it is an instance with a packed address and no rare
    /// fields.
    var canBeTemplate: Bool { flags & Flag.instance != 0 && rare == nil && address != .absent }

    /// Returns a copy with a different derived identity. Nil means the identity in its value.
    func withDerivedIdentity(_ identity: InstanceIdentity?) -> Entry {
        Entry(
            in: namespaceBox, key: key, content: content, storedValue: storedValue, lease: lease,
            deadlineSlot: deadlineSlot,
            version: version, createRevision: createRevision, modRevision: modRevision, putCount: putCount,
            registeredAt: registeredAt, derivedIdentity: identity)
    }

    /// Returns a copy with a different lease slot, version and revisions.
    func moved(to slot: UInt32, version: Version, _ revisions: EntryRevisions) -> Entry {
        Entry(
            in: namespaceBox, key: key, content: content, storedValue: storedValue, lease: lease, deadlineSlot: slot,
            version: version, createRevision: revisions.created, modRevision: revisions.modified,
            putCount: revisions.puts, registeredAt: registeredAt, derivedIdentity: derivedIdentity)
    }

    /// Returns a copy for which `isPreserved` is true. It must not be stored.
    package func preserved() -> Entry {
        Entry(
            in: namespaceBox, key: key, content: content, storedValue: storedValue, lease: lease,
            deadlineSlot: deadlineSlot, version: version, createRevision: createRevision, modRevision: modRevision,
            putCount: putCount, registeredAt: registeredAt, derivedIdentity: derivedIdentity, isPreserved: true)
    }

    /// Whether the entry's lease has expired but is preserved. The store's own entries never show that; see
    /// `RegistryObserver.registryDidMark`.
    package var isPreserved: Bool { flags & Flag.preserved != 0 }

    package var namespace: Namespace { namespaceBox.namespace }

    /// Whether the entry produces any DNS records.
    package var isAnswered: Bool { flags & Flag.answered != 0 }

    /// Whether the entry came from a discovery source and has not been overwritten through an etcd API.
    package var isFromSource: Bool { flags & Flag.fromCatalog != 0 }

    /// The number of puts since the key was created, starting at 1 (etcd's version).
    package var putCount: Int64 {
        Int64(flags >> Flag.bits) << Self.lowerBits | time & ~(~0 << Self.lowerBits)
    }

    /// The time of the last put that was not a renewal, in Unix milliseconds.
    package var registeredAt: Int64 { time >> Self.lowerBits }

    /// The entry's lease, or nil if the entry is permanent.
    package var lease: LeaseID? { leaseNumber == 0 ? nil : LeaseID(leaseNumber) }

    /// The replicated version. Its kind is always `.write`.
    package var version: Version { Version(hlc: hlc, kind: .write, origin: origin, sequence: sequence) }

    /// The bytes written through an etcd API, or nil for registrations from other APIs.
    package var storedValue: [UInt8]? { rare?.storedValue }

    /// The identity derived from the key. Set if the value has no ID, or if another entry holds that ID.
    package var derivedIdentity: InstanceIdentity? { rare?.derivedIdentity }

    package var content: Content { registration.map { .service($0) } ?? .opaque }

    var isService: Bool { flags & Flag.service != 0 }

    /// The registration, or nil if the entry is not a service.
    package var registration: Registration? {
        guard flags & Flag.service != 0 else { return nil }
        var registration = rare?.registration?.registration ?? Registration(host: address.host, port: address.port)
        if flags & Flag.unitWeight != 0 { registration.weight = 1 }
        registration.instance = instance
        return registration
    }

    /// The registration's host. Cheaper than building the whole `registration`.
    package var host: ServiceHost? {
        flags & Flag.service != 0 ? rare?.registration?.registration.host ?? address.host : nil
    }

    /// The registration's instance attributes, if it has any.
    package var instance: InstanceAttributes? { flags & Flag.instance != 0 ? InstanceAttributes(self) : nil }

    /// The service, ID and tags that the HTTP APIs report, or nil if they do not list this entry.
    package var identity: InstanceIdentity? {
        if let derivedIdentity { return derivedIdentity }
        return instance.map { InstanceIdentity(service: $0.service, id: $0.id, tags: $0.tags) }
    }

    /// Whether the HTTP APIs list this entry as an instance.
    package var isVisibleInstance: Bool { flags & Flag.instance != 0 || derivedIdentity != nil }

    /// The instance ID under which the entry is indexed.
    package var indexedID: String? { derivedIdentity?.id ?? instance?.id }

    /// The service under which the entry is indexed.
    package var indexedService: String? { derivedIdentity?.service ?? instance?.service }
}

extension Registration {
    /// Whether every field except host, port, weight and instance has its default value.
    fileprivate var isPlain: Bool {
        priority == 0 && ttl == 0 && targetStrip == 0 && !mail && text.isEmpty && group.isEmpty
            && overlay == nil
    }
}

/// The service, ID and tags under which the HTTP APIs list an entry. Immutable.
package final class InstanceIdentity: Hashable, Sendable {
    package let service: String
    package let id: String
    package let tags: [String]

    package init(service: String, id: String, tags: [String]) {
        self.service = service
        self.id = id
        self.tags = tags
    }

    package static func == (a: InstanceIdentity, b: InstanceIdentity) -> Bool {
        a === b || (a.service == b.service && a.id == b.id && a.tags == b.tags)
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(service)
        hasher.combine(id)
    }
}
