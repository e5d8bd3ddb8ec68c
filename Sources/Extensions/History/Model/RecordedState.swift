import APISupport
import DNSWire
package import JSON
package import RegistryStore

/// An entry of the registry at one time, with everything that is needed to write it again. It includes the credentials
/// of checks, so clients get only its `json`.
package struct RecordedState: Sendable {
    package enum Kind: UInt8, Sendable {
        case instance, drain, policy, record
        /// A service that is down.
        case outage
        /// A node of the Consul catalog.
        case node

        /// Routine changes of outages and nodes are omitted, because their effects show in the instances.
        func isRecorded(isDelete: Bool, by author: WriteAuthor?) -> Bool {
            guard self == .outage || self == .node else { return true }
            return author != nil && isDelete || self == .node && author?.isCommand == true
        }

        /// Returns nil for the entries that have no history, such as plain keys.
        init?(_ entry: Entry) {
            switch entry.namespace.kind {
            case .registrations where entry.isVisibleInstance: self = .instance
            case .health where entry.key.starts(with: DrainRecord.keyPrefix): self = .drain
            case .health where entry.isDownRecord: self = .outage
            case .consul where entry.key.starts(with: StoredAPI.consulNodePrefix): self = .node
            case .policies: self = .policy
            case .records: self = .record
            default: return nil
            }
        }

        package var namespaceKind: Namespace.Kind {
            switch self {
            case .instance: .registrations
            case .drain, .outage: .health
            case .node: .consul
            case .policy: .policies
            case .record: .records
            }
        }
    }

    package let kind: Kind
    package let key: [UInt8]
    package let registration: Registration?
    /// See `Entry.storedValue`.
    package let value: [UInt8]?
    let derivedIdentity: InstanceIdentity?
    /// The drain of a plain SkyDNS value, which has no health of its own.
    let overlaidDrain: Drain?
    /// Nil if the entry is permanent.
    package let lease: LeaseTerms?
}

extension RecordedState {
    package init?(_ entry: Entry, lease: LeaseTerms?) {
        guard let kind = Kind(entry) else { return nil }
        self.init(
            kind: kind, key: entry.key, registration: entry.registration, value: entry.storedValue,
            derivedIdentity: entry.derivedIdentity, overlaidDrain: entry.instance == nil ? entry.health?.drain : nil,
            lease: lease)
    }

    package var instance: InstanceAttributes? { registration?.instance }
    package var drain: DrainRecord? { kind == .drain ? value.flatMap { DrainRecord(key: key, value: $0) } : nil }
    package var policy: RoutingPolicy? { kind == .policy ? document.flatMap { RoutingPolicy(stored: $0) } : nil }
    package var record: DynamicRecord? { kind == .record ? document.flatMap { try? DynamicRecord($0) } : nil }
    package var document: JSONValue? { value.flatMap { try? JSONValue.parse($0) } }

    var health: InstanceHealth { instance?.health ?? InstanceHealth(drain: overlaidDrain) }
    var tags: [String] { derivedIdentity?.tags ?? instance?.tags ?? [] }
    var ownerStatus: String { instance.flatMap { $0.ownerStatus.isEmpty ? nil : $0.ownerStatus } ?? "UP" }

    /// The discovery source that manages the instance.
    package var source: String? {
        guard value == nil, let origin = instance?.origin, SourceOrigin.mayBe(origin) else { return nil }
        return SourceOrigin(origin)?.source
    }

    /// The API or the source that wrote the instance.
    var origin: String { source ?? instance?.origin ?? SkyDNSMessage.etcdOrigin }

    var service: String? {
        switch kind {
        case .instance: derivedIdentity?.service ?? instance?.service
        case .drain: drain.flatMap { $0.owner ?? $0.service }
        case .policy: RoutingPolicy.service(ofKey: key)
        case .record, .node: nil
        case .outage: document?.text("service")
        }
    }

    package var instanceID: String? {
        if case .instance(let id)? = drain?.target { return id }
        return derivedIdentity?.id ?? instance?.id
    }

    var endpoint: String {
        if let endpoint = instance?.endpoint, !endpoint.isEmpty { return endpoint }
        return registration.map { SkyDNSMessage.defaultEndpoint($0.host, $0.port) } ?? ""
    }

    /// What `regdns history NAME` selects by: the service, the drained host, or the name of the record or node.
    var indexedName: String {
        guard kind != .node else { return document?.text("Node") ?? "" }
        return service ?? drain?.drain.host ?? record?.owner.textWithoutFinalDot ?? ""
    }

    /// The name for people, such as `web/web-1`.
    package var displayName: String {
        [indexedName, instanceID ?? ""].filter { !$0.isEmpty }.joined(separator: "/")
    }

    // MARK: Comparing

    /// Returns whether both have what a client defines in common. Check results, drains of instances, holders and the
    /// duration of a lease may differ.
    package static func haveSameDefinition(_ a: RecordedState?, _ b: RecordedState?) -> Bool {
        guard let a, let b else { return a == nil && b == nil }
        switch a.kind {
        case .drain: return a.drain?.drain.reason == b.drain?.drain.reason
        case .policy: return a.policy == b.policy
        case .record: return a.record?.ttl == b.record?.ttl
        case .outage: return a.value == b.value
        case .node:
            let fields: Set<String> = StoredAPI.consul.stateFields
            return removing(fields, from: a.document ?? [:]) == removing(fields, from: b.document ?? [:])
        case .instance:
            guard a.hasChosenLease == b.hasChosenLease, a.value == b.value else { return false }
            return a.value != nil || a.health.checks == b.health.checks && a.definition == b.definition
        }
    }

    /// Returns whether a client has chosen another duration for the lease. The TTL of an etcd key is not compared,
    /// because a refresh can change it.
    package func differsInLeaseLength(from other: RecordedState) -> Bool {
        guard hasChosenLease, value == nil, let own = lease?.milliseconds, let theirs = other.lease?.milliseconds
        else { return false }
        return own > 0 && theirs > 0 && own != theirs
    }

    private var api: StoredAPI? { StoredAPI.owner(ofOrigin: origin) }
    /// Whether the API derives the lease and the TTL from the checks.
    var followsChecks: Bool { api?.derivesTTL == true }
    var hasChosenLease: Bool { lease != nil && !followsChecks }

    private var definition: Registration? {
        guard var registration, var instance = instance?.withHealth(nil) else { return registration }
        if followsChecks { registration.ttl = 0 }
        if api?.weightField != nil { registration.weight = 0 }
        (instance.holders, instance.lastDirty) = ([], nil)
        instance.apiFields = Self.removing(api?.stateFields ?? [], from: .object(instance.apiFields)).objectValue ?? []
        registration.instance = instance.replacing(status: ownerStatus, origin: origin)
        return registration
    }

    private static func removing(_ names: Set<String>, from json: JSONValue) -> JSONValue {
        guard let fields = json.objectValue else { return json }
        var kept: [(String, JSONValue)] = []
        for (name, value) in fields where !names.contains(name) {
            kept.append((name, value.arrayValue.map { .array($0.map { removing(names, from: $0) }) } ?? value))
        }
        return .object(kept.sorted { $0.0 < $1.0 })
    }
}
