/// What the value of an entry means.
package enum Content: Hashable, Sendable {
    /// A service the DNS answers and the HTTP dialects show.
    case service(Registration)
    /// Bytes that are no service; served by the etcd doors only.
    case opaque
}

/// A namespace as its entries have it: one reference in place of a text.
final class EntrySpace: Sendable {
    let namespace: Namespace
    init(_ namespace: Namespace) { self.namespace = namespace }
}

/// One key of the store with its current value; immutable, replaced as a whole by every change but a renewal.
///
/// There may be millions: a registration with an IPv4 address and a port is this one object of 136 octets and its key.
// SAFETY: `@unchecked Sendable`, since Swift does not check classes with a superclass: all is constant and Sendable.
package final class Entry: InstanceRecord, @unchecked Sendable {
    let space: EntrySpace
    /// The exact key bytes: identity. Never folded, never decoded for comparison.
    package let key: [UInt8]
    /// 0 for none.
    private let leaseNumber: Int64
    /// Where the lease's deadline is read without a lock; `LeaseDeadlines.none` when there is no lease.
    package let deadlineSlot: UInt32
    /// What it is, and above that the upper bits of `putCount`.
    private let marks: UInt32
    private let hlc: UInt64
    private let origin: UInt64
    private let sequence: UInt64
    /// Node-local revision of the first put since the key was last absent (etcd's create_revision).
    package let createRevision: Int64
    /// Node-local revision of the last put (etcd's mod_revision).
    package let modRevision: Int64
    /// `registeredAt`, and below that the lower bits of `putCount`.
    private let time: Int64

    private enum Mark {
        static let answered: UInt32 = 1
        static let fromCatalog: UInt32 = 2
        static let service: UInt32 = 4
        static let instance: UInt32 = 8
        static let bits: UInt32 = 4
    }
    private static let lowerBits: Int64 = 16
    private static let putsMax = (Int64(1) << (lowerBits + 32 - Int64(Mark.bits))) - 1
    private static let timeMax = Int64.max >> lowerBits

    /// - Parameters:
    ///   - storedValue: the bytes as an etcd door put them; nil for registrations of the dialects, whose value is
    ///     rendered when read.
    ///   - derivedIdentity: how the HTTP dialects show an entry that does not say it by itself: a plain SkyDNS value,
    ///     or an instance whose id belongs to another key.
    init(
        in space: EntrySpace, key: [UInt8], content: Content, storedValue: [UInt8]?, lease: LeaseID?,
        deadlineSlot: UInt32, version: Version, createRevision: Int64, modRevision: Int64, putCount: Int64,
        registeredAt: Int64, derivedIdentity: InstanceIdentity? = nil
    ) {
        self.space = space
        self.key = key
        leaseNumber = lease?.rawValue ?? 0
        self.deadlineSlot = deadlineSlot
        hlc = version.hlc
        origin = version.origin
        sequence = version.sequence
        self.createRevision = createRevision
        self.modRevision = modRevision
        var marks: UInt32
        (time, marks) = Self.pack(registeredAt, putCount)
        var instance: InstanceRecord?
        var address = PackedAddress.absent
        var further: PlainRegistration?
        if case .service(let registration) = content {
            instance = registration.instance?.record
            marks |= instance == nil ? Mark.service : Mark.service | Mark.instance
            if registration.isAnswered { marks |= Mark.answered }
            if storedValue == nil, registration.instance?.isFromCatalog == true { marks |= Mark.fromCatalog }
            let plain = registration.isPlain ? PackedAddress(registration.host, port: registration.port) : nil
            // That of the endpoint, unless its text is there.
            if let instance, instance.rare?.endpoint == nil {
                address = instance.address
            } else {
                address = plain ?? .absent
            }
            if plain != address { further = PlainRegistration(registration) }
        }
        self.marks = marks
        super.init(
            common: instance?.common ?? .empty, id: instance?.instanceID ?? "", address: address,
            rare: .of(
                instance?.rare, storedValue: storedValue, derivedIdentity: derivedIdentity, registration: further))
    }

    /// `time`, and of `marks` the upper bits.
    private static func pack(_ registeredAt: Int64, _ putCount: Int64) -> (time: Int64, marks: UInt32) {
        let puts = min(max(putCount, 0), putsMax)
        return (
            min(max(registeredAt, -timeMax), timeMax) << lowerBits | puts & ~(~0 << lowerBits),
            UInt32(truncatingIfNeeded: puts >> lowerBits) << Mark.bits
        )
    }

    /// A registration of the dialects that differs from another one in id and address alone.
    ///
    /// - Parameter neighbour: one for which `hasTwins`.
    init(
        like neighbour: Entry, key: [UInt8], id: String, address: PackedAddress, lease: LeaseID?, deadlineSlot: UInt32,
        version: Version, _ revisions: EntryRevisions, registeredAt: Int64
    ) {
        space = neighbour.space
        self.key = key
        leaseNumber = lease?.rawValue ?? 0
        self.deadlineSlot = deadlineSlot
        (hlc, origin, sequence) = (version.hlc, version.origin, version.sequence)
        (createRevision, modRevision) = (revisions.created, revisions.modified)
        let (time, marks) = Self.pack(registeredAt, revisions.puts)
        (self.time, self.marks) = (time, marks | neighbour.marks & ~(~0 << Mark.bits))
        super.init(common: neighbour.common, id: id, address: address, rare: nil)
    }

    /// Whether others can be made `like` it: it is an instance with an address and nothing that few have.
    var hasTwins: Bool { marks & Mark.instance != 0 && rare == nil && address != .absent }

    /// The same entry under another identity; nil: the one that its value names.
    func shown(as identity: InstanceIdentity?) -> Entry {
        Entry(
            in: space, key: key, content: content, storedValue: storedValue, lease: lease, deadlineSlot: deadlineSlot,
            version: version, createRevision: createRevision, modRevision: modRevision, putCount: putCount,
            registeredAt: registeredAt, derivedIdentity: identity)
    }

    /// The same entry as it is in this process.
    func moved(to slot: UInt32, version: Version, _ revisions: EntryRevisions) -> Entry {
        Entry(
            in: space, key: key, content: content, storedValue: storedValue, lease: lease, deadlineSlot: slot,
            version: version, createRevision: revisions.created, modRevision: revisions.modified,
            putCount: revisions.puts, registeredAt: registeredAt, derivedIdentity: derivedIdentity)
    }

    package var namespace: Namespace { space.namespace }

    /// Whether the DNS answers anything with it.
    package var isAnswered: Bool { marks & Mark.answered != 0 }

    /// Whether a catalog brought it, and no etcd door has written it since.
    package var isFromCatalog: Bool { marks & Mark.fromCatalog != 0 }

    /// Puts since creation, from 1 (etcd's version).
    package var putCount: Int64 {
        Int64(marks >> Mark.bits) << Self.lowerBits | time & ~(~0 << Self.lowerBits)
    }

    /// Unix milliseconds of the registration (last put that was not a renewal).
    package var registeredAt: Int64 { time >> Self.lowerBits }

    /// The lease that ends this entry, nil for entries that stay.
    package var lease: LeaseID? { leaseNumber == 0 ? nil : LeaseID(leaseNumber) }

    /// Replicated version. Its kind is always a write.
    package var version: Version { Version(hlc: hlc, kind: .write, origin: origin, sequence: sequence) }

    /// The bytes as an etcd door put them; nil for registrations of the dialects.
    package var storedValue: [UInt8]? { rare?.storedValue }

    /// Set where the value does not say how the HTTP dialects show the entry; derived from the key.
    package var derivedIdentity: InstanceIdentity? { rare?.derivedIdentity }

    package var content: Content { registration.map { .service($0) } ?? .opaque }

    /// Whether it is a service.
    var isService: Bool { marks & Mark.service != 0 }

    /// The registration when this entry is a service.
    package var registration: Registration? {
        guard marks & Mark.service != 0 else { return nil }
        var registration = rare?.registration?.registration ?? Registration(host: address.host, port: address.port)
        registration.instance = instance
        return registration
    }

    /// The registration's host, without the rest.
    package var host: ServiceHost? {
        marks & Mark.service != 0 ? rare?.registration?.registration.host ?? address.host : nil
    }

    /// The registration's attributes when it has any.
    package var instance: InstanceAttributes? { marks & Mark.instance != 0 ? InstanceAttributes(self) : nil }

    /// Service, id and tags as the HTTP dialects show them; nil when they do not show this entry.
    package var identity: InstanceIdentity? {
        if let derivedIdentity { return derivedIdentity }
        return instance.map { InstanceIdentity(service: $0.service, id: $0.id, tags: $0.tags) }
    }

    /// Whether the HTTP dialects show this entry.
    package var isVisibleInstance: Bool { marks & Mark.instance != 0 || derivedIdentity != nil }

    /// Under which id the HTTP dialects find this entry.
    var indexedID: String? { derivedIdentity?.id ?? instance?.id }

    /// Under which service the HTTP dialects list this entry.
    package var indexedService: String? { derivedIdentity?.service ?? instance?.service }
}

extension Registration {
    /// Whether it says nothing but host, port and instance.
    fileprivate var isPlain: Bool {
        priority == 0 && weight == 0 && ttl == 0 && targetStrip == 0 && !mail && text.isEmpty && group.isEmpty
    }
}

/// How the HTTP dialects name an entry. Immutable.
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
