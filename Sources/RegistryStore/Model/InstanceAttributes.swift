/// The attributes of an instance beyond its DNS record data. Immutable, and the size of one reference.
package struct InstanceAttributes: Hashable, Sendable {
    let record: InstanceRecord

    init(_ record: InstanceRecord) { self.record = record }

    /// - Parameter neighbor: An instance whose common attributes are shared if they are equal, as they usually are
    ///   within a service.
    package init(
        service: String, id: String, tags: [String] = [], status: String = "UP", endpointType: String, endpoint: String,
        metadata: [UInt8]? = nil, extra: [UInt8]? = nil, origin: String = "amalgam8",
        beside neighbor: InstanceAttributes? = nil
    ) {
        self.init(
            service: service, id: id, tags: tags, status: status, endpointType: endpointType, endpoint: endpoint,
            metadata: metadata, extra: extra, health: nil, origin: origin, beside: neighbor)
    }

    /// Decodes an instance from storage or from another node. Unlike `extra`, `storedExtra` may include health.
    package init(
        service: String, id: String, tags: [String], status: String, endpointType: String, endpoint: String,
        metadata: [UInt8]?, storedExtra: [UInt8]?, origin: String, beside neighbor: InstanceAttributes? = nil
    ) {
        let parts = storedExtra.flatMap { StoredHealth.split($0, status: status) }
        self.init(
            service: service, id: id, tags: tags, status: status, endpointType: endpointType, endpoint: endpoint,
            metadata: metadata, extra: parts == nil ? storedExtra : parts?.extra, health: parts?.health, origin: origin,
            beside: neighbor)
    }

    private init(
        service: String, id: String, tags: [String], status: String, endpointType: String, endpoint: String,
        metadata: [UInt8]?, extra: [UInt8]?, health: StoredHealth?, origin: String, beside neighbor: InstanceAttributes?
    ) {
        let common =
            (neighbor?.record.common).flatMap { $0.matches(service, tags, status, endpointType, origin) ? $0 : nil }
            ?? CommonAttributes(
                service: service, tags: tags, status: status, endpointType: endpointType, origin: origin)
        let address = PackedAddress(endpoint)
        let hasTexts = address == nil || metadata != nil || extra != nil || health != nil
        record = InstanceRecord(
            common: common, id: id, address: address ?? .absent,
            rare: hasTexts
                ? RareFields(
                    endpoint: address == nil ? endpoint : nil, metadata: metadata, extra: extra, health: health)
                : nil)
    }

    /// Returns a copy with other health, and with the status that results from it and the owner's status.
    package func withHealth(_ health: InstanceHealth?) -> InstanceAttributes {
        let stored = health.flatMap { $0.isEmpty ? nil : StoredHealth($0, ownerStatus: ownerStatus, extra: extra) }
        if stored == nil, record.rare?.health == nil { return self }
        return InstanceAttributes(
            service: service, id: id, tags: tags,
            status: stored?.value.effectiveStatus(ownerStatus: ownerStatus) ?? ownerStatus, endpointType: endpointType,
            endpoint: endpoint, metadata: metadata, extra: extra, health: stored, origin: origin, beside: self)
    }

    /// Returns a copy with the non-nil arguments replaced, and with the same health.
    ///
    /// - Parameters:
    ///   - status: The owner's status.
    ///   - extra: A whole document, such as that of a backup. Set `apiFields` or a property to change a part of it.
    package func replacing(
        id: String? = nil, status: String? = nil, tags: [String]? = nil, endpoint: String? = nil,
        metadata: [UInt8]? = nil, extra: [UInt8]?? = nil, origin: String? = nil
    ) -> InstanceAttributes {
        InstanceAttributes(
            service: service, id: id ?? self.id, tags: tags ?? self.tags, status: status ?? ownerStatus,
            endpointType: endpointType, endpoint: endpoint ?? self.endpoint, metadata: metadata ?? self.metadata,
            extra: extra ?? self.extra, origin: origin ?? self.origin, beside: self
        ).withHealth(health)
    }

    /// The service name as registered, before conversion to a DNS label.
    package var service: String { record.common.service }
    /// The instance ID, which is unique within a namespace.
    package var id: String { record.instanceID }
    package var tags: [String] { record.common.tags }
    /// The status that the APIs show: the owner's, unless the instance is critical or drained. May be empty if the API
    /// that wrote it allows that.
    package var status: String { record.common.status }
    /// The status that the instance's owner set.
    package var ownerStatus: String { record.rare?.health?.ownerStatus ?? status }
    /// The checks, their results and the drain. Nil if there are none.
    package var health: InstanceHealth? { record.rare?.health?.value }
    /// Whether `health` is set. Cheaper than reading it.
    var hasHealth: Bool { record.rare?.health != nil }
    /// The endpoint type: `tcp`, `udp`, `http`, `https`, `user`, or a source-specific value.
    package var endpointType: String { record.common.endpointType }
    /// The endpoint exactly as registered. Amalgam8 treats it as an opaque string.
    package var endpoint: String { record.rare?.endpoint ?? record.address.text }
    /// The metadata as compact JSON, or nil if none was given. An explicit `null` is preserved.
    package var metadata: [UInt8]? { record.rare?.metadata }
    /// `apiFields` and the properties that are stored beside them, as a compact JSON object.
    package var extra: [UInt8]? { record.rare?.extra }
    /// `extra` as it is stored and replicated, including health.
    package var storedExtra: [UInt8]? { record.rare?.health?.document ?? extra }
    /// The API or source that wrote the instance, such as `amalgam8`, `eureka`, `consul` or `docker`.
    package var origin: String { record.common.origin }

    var isConsulService: Bool { origin == "consul" }

    /// Whether the status lets the instance resolve: it is `UP` in any case, or empty.
    package var isAnswering: Bool { record.common.isAnswering }

    /// The total size of all its strings, in bytes.
    var textBytes: Int {
        record.common.textBytes + record.instanceID.utf8.count + (record.rare?.textBytes ?? 0)
            + (record.rare?.endpoint == nil ? record.address.textBytes : 0)
    }

    /// Returns a copy that shares storage for the attributes it has in common with `other`, or nil if that saves
    /// nothing.
    func sharing(with other: InstanceAttributes) -> InstanceAttributes? {
        let common = record.common.sharing(with: other.record.common)
        guard common !== record.common else { return nil }
        return InstanceAttributes(
            InstanceRecord(
                common: common, id: record.instanceID, address: record.address, rare: record.rare))
    }

    package static func == (a: InstanceAttributes, b: InstanceAttributes) -> Bool {
        a.record === b.record
            || (a.service == b.service && a.id == b.id && a.tags == b.tags && a.status == b.status
                && a.endpointType == b.endpointType && a.endpoint == b.endpoint && a.metadata == b.metadata
                && a.storedExtra == b.storedExtra && a.origin == b.origin)
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(service)
        hasher.combine(id)
    }
}
