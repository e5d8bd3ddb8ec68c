/// Compact storage for an instance's attributes.
///
/// Attributes common to a service are shared between instances, an IPv4 endpoint is packed into eight bytes, and rarely
/// used fields are boxed. `Entry` is a subclass, so that a registration is a single object.
// SAFETY: `@unchecked Sendable` because Swift checks only final classes. All properties are constant and Sendable, here
// and in `Entry`, the only subclass.
package class InstanceRecord: @unchecked Sendable {
    final let common: CommonAttributes
    final let instanceID: String
    final let address: PackedAddress
    final let rare: RareFields?

    init(common: CommonAttributes, id: String, address: PackedAddress, rare: RareFields?) {
        self.common = common
        instanceID = id
        self.address = address
        self.rare = rare
    }
}

/// The attributes that the instances of a service usually share.
final class CommonAttributes: Sendable {
    let service: String
    let tags: [String]
    let status: String
    let endpointType: String
    let origin: String
    /// Whether the status is `UP` or empty.
    let isAnswering: Bool
    /// The total size of all its strings, in bytes.
    let textBytes: Int

    /// The placeholder for entries that are not instances.
    static let empty = CommonAttributes(service: "", tags: [], status: "", endpointType: "", origin: "")

    init(service: String, tags: [String], status: String, endpointType: String, origin: String) {
        self.service = service
        self.tags = tags
        self.status = status
        self.endpointType = endpointType
        self.origin = origin
        isAnswering = Self.isUp(status)
        textBytes =
            service.utf8.count + status.utf8.count + endpointType.utf8.count + origin.utf8.count
            + tags.reduce(0) { $0 + $1.utf8.count + RegistryLimits.tagOverheadBytes }
    }

    /// Returns whether a status lets an instance resolve: it is `UP` in any case, or empty.
    static func isUp(_ status: String) -> Bool { status.isEmpty || status == "UP" || status.lowercased() == "up" }

    /// Returns `other` if it is equal. Otherwise returns these attributes, sharing the storage of `other`'s service
    /// name and tags where they match and are heap-allocated.
    func sharing(with other: CommonAttributes) -> CommonAttributes {
        if hasSameBytes(as: other) { return other }
        // Swift stores strings of up to 15 bytes inline, so sharing those saves nothing.
        let isLong = service.utf8.count > 15 || !tags.isEmpty
        let (sharesService, sharesTags) = (ByteOrder.same(service, other.service), tags.hasSameBytes(as: other.tags))
        guard isLong, sharesService || sharesTags else { return self }
        return CommonAttributes(
            service: sharesService ? other.service : service, tags: sharesTags ? other.tags : tags, status: status,
            endpointType: endpointType, origin: origin)
    }

    func hasSameBytes(as other: CommonAttributes) -> Bool {
        self === other || matches(other.service, other.tags, other.status, other.endpointType, other.origin)
    }

    /// Compares byte by byte. `String`'s `==` would treat canonically equivalent Unicode as equal.
    func matches(
        _ service: String, _ tags: [String], _ status: String, _ endpointType: String, _ origin: String
    ) -> Bool {
        ByteOrder.same(self.service, service) && self.tags.hasSameBytes(as: tags)
            && ByteOrder.same(self.status, status) && ByteOrder.same(self.endpointType, endpointType)
            && ByteOrder.same(self.origin, origin)
    }
}

/// The fields that few instances and entries have.
final class RareFields: Sendable {
    /// The endpoint text, or nil if the record's packed address represents it.
    let endpoint: String?
    let metadata: [UInt8]?
    let extra: [UInt8]?
    let health: StoredHealth?
    // The remaining fields belong to the entry, not to the instance.
    let storedValue: [UInt8]?
    let derivedIdentity: InstanceIdentity?
    /// The registration, or nil if the record's packed address represents it fully.
    let registration: PlainRegistration?

    init(
        endpoint: String? = nil, metadata: [UInt8]? = nil, extra: [UInt8]? = nil, health: StoredHealth? = nil,
        storedValue: [UInt8]? = nil, derivedIdentity: InstanceIdentity? = nil, registration: PlainRegistration? = nil
    ) {
        self.endpoint = endpoint
        self.metadata = metadata?.compacted
        self.extra = extra?.compacted
        self.health = health
        self.storedValue = storedValue
        self.derivedIdentity = derivedIdentity
        self.registration = registration
    }

    /// Combines an instance's rare fields with an entry's. Returns nil if there are none.
    static func of(
        _ instance: RareFields?, storedValue: [UInt8]?, derivedIdentity: InstanceIdentity?,
        registration: PlainRegistration?
    ) -> RareFields? {
        let isPlain = storedValue == nil && derivedIdentity == nil && registration == nil
        // The instance's box may hold another entry's fields. Reuse it only if it does not.
        if isPlain, instance.map({ !$0.hasEntryFields }) ?? true { return instance }
        if isPlain, instance?.hasInstanceFields != true { return nil }
        return RareFields(
            endpoint: instance?.endpoint, metadata: instance?.metadata, extra: instance?.extra,
            health: instance?.health,
            storedValue: storedValue, derivedIdentity: derivedIdentity, registration: registration)
    }

    var hasInstanceFields: Bool { endpoint != nil || metadata != nil || extra != nil || health != nil }

    private var hasEntryFields: Bool { storedValue != nil || derivedIdentity != nil || registration != nil }

    /// The size of the instance's strings, in bytes.
    var textBytes: Int {
        (endpoint?.utf8.count ?? 0) + (metadata?.count ?? 0) + ((health?.document ?? extra)?.count ?? 0)
    }
}

extension [UInt8] {
    /// The bytes without the spare capacity that appending leaves. Up to 24 bytes come from the allocator's rounding.
    var compacted: [UInt8] { capacity - count > 24 ? map { $0 } : self }
}

/// A boxed registration without its instance attributes, for one that has more than an IPv4 address and a port.
final class PlainRegistration: Sendable {
    let registration: Registration

    init(_ registration: Registration) {
        var registration = registration
        registration.instance = nil
        self.registration = registration
    }
}
