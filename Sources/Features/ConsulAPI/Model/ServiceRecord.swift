import APISupport
import Basics
import HTTPServer
import JSON
import RegistryStore

/// A service instance in Consul's model. This is the only mapping to the store's `Registration`, and back from
/// registrations written through any API.
struct ServiceRecord: Sendable {
    /// The `InstanceAttributes.origin` of services registered through the Consul API.
    static let origin: String = StoredAPI.consul.origin

    struct Weights: Sendable {
        var passing = 1
        var warning = 1
    }

    var name: String
    var tags: [String] = []
    /// Unique on its node.
    var id: String
    /// The node that it runs on. The node's address is used if the service has none.
    var node: String
    var nodeAddress: String
    var address = ""
    var port = 0
    var meta: [(name: String, text: String)] = []
    /// The locality that the API shows. It is only read: `meta` stores it.
    var locality: Locality?
    var taggedAddresses: JSONValue?
    var weights = Weights()
    var enableTagOverride = false
    var checks: [Check] = []
    /// Whether a check of its node is critical, which removes all of the node's services from the DNS.
    var isNodeCritical = false
    /// Whether it was registered through the agent API. Earlier versions do not record that.
    var isOfAgent = false
    /// Whether a service definition file defines it.
    var isFromFile = false
    /// Whether its agent copied it from its former name, and no client has written it since.
    var isAdopted: Bool = false
    /// The `definitionText` that its agent registered, while a catalog write has overwritten it.
    var agentDefinition: String?
    /// When its agent was found to have failed, in Unix milliseconds. Nil while the agent is alive.
    var agentFailedSince: Int64?
    /// The status that applies while no check is critical. Only other APIs set it to anything but `UP`.
    var ownerStatus = "UP"
    /// The typed health as it was read. `registration(from:replacing:_:)` derives the next one from it.
    var health: InstanceHealth?
    /// The checks that the API shows for a drain, for native checks and for the owner's status. They are never stored.
    var derivedChecks: [Check] = []
    /// The node of a service that `--catalog-consul` mirrors, as the other Consul shows it.
    private(set) var mirroredNode: NodeRecord?

    init(name: String, id: String, node: String, nodeAddress: String) {
        self.name = name
        self.id = id
        self.node = node
        self.nodeAddress = nodeAddress
    }

    /// The address of the service, or of its node if it has none.
    var effectiveAddress: String { address.isEmpty ? nodeAddress : address }

    /// The DNS weight that the checks imply. It is at least 1, because 0 means "unset" in the store.
    var weight: Int { max(1, !isNodeCritical && checks.status == .warning ? weights.warning : weights.passing) }

    /// Whether a check or the failure of its agent removes it from the DNS.
    var isCritical: Bool { isNodeCritical || agentFailedSince != nil || checks.status == .critical }

    // MARK: Stored form

    /// The instance ID in the store. It includes the node, since Consul's IDs are unique only per node.
    var storeID: String { Self.storeID(node: node, id: id) }

    static func storeID(node: String, id: String) -> String { NodeServiceID(node: node, id: id).text }

    /// Whether the instance is an SSDP device. Its ID includes a node name, like those of Consul services.
    private static func isDevice(_ instance: InstanceAttributes) -> Bool {
        instance.origin.utf8.starts(with: "ssdp@".utf8)
    }

    /// Whether `--catalog-consul` mirrors the instance. `ConsulFields` in ConsulSource writes its `extra`.
    static func isMirrored(_ instance: InstanceAttributes) -> Bool {
        instance.origin.utf8.starts(with: "consul@".utf8) && instance.extra != nil
    }

    /// Whether the instance has a Consul service's ID and fields, as its own or as a mirror's.
    static func hasConsulFields(_ instance: InstanceAttributes) -> Bool {
        instance.origin == origin || isMirrored(instance)
    }

    /// Whether an instance's ID starts with its node. The node of any other is named after its host.
    static func hasNodeInID(_ entry: Entry) -> Bool {
        entry.instance.map { hasConsulFields($0) || isDevice($0) } ?? false
    }

    /// Returns an instance's node without parsing its `extra`.
    static func node(of entry: Entry) -> String {
        if let instance = entry.instance, hasNodeInID(entry) { return NodeServiceID.node(of: instance.id) }
        let host = entry.host?.text ?? ""
        return host.isEmpty ? entry.identity?.id ?? "" : host
    }

    /// Returns the services with Consul's fields on the node with exactly this name.
    static func entries(onNode name: String, of tenant: Namespace, in registry: Registry) -> [Entry] {
        var entries: [Entry] = []
        registry.forEachInstance(in: tenant, idPrefix: storeID(node: name, id: "")) { entry in
            if entry.instance.map(hasConsulFields) == true { entries.append(entry) }
            return true
        }
        return entries
    }

    /// Whether an instance was registered without an address and so uses its node's. The DNS server calls this, so it
    /// avoids parsing `extra`.
    static func hasNoAddress(_ entry: Entry) -> Bool {
        guard let instance = entry.instance, hasConsulFields(instance) else { return false }
        return instance.extra?.contains(text: #""Address":"","Weights":"#) ?? false
    }

    /// Whether the instance has an active check. False for values written through the etcd API, which were never
    /// validated.
    static func hasActiveChecks(_ entry: Entry) -> Bool {
        guard entry.storedValue == nil, let instance = entry.instance, instance.origin == origin else { return false }
        return instance.extra?.contains(text: #""Interval":"#) ?? false
    }

    /// Returns true only if a Consul service has no checks, results or drain, and no mark of a critical node. That is
    /// much cheaper than parsing `extra`.
    static func hasNoHealth(_ entry: Entry) -> Bool {
        guard entry.storedValue == nil, let instance = entry.instance, instance.origin == origin,
            instance.health == nil, let extra = instance.extra
        else { return false }
        return extra.contains(text: #""EnableTagOverride":false,"Checks":[]"#)
            && !extra.contains(text: #""IsNodeCritical":"#)
    }

    /// Returns `isOfAgent` without parsing `extra`, in which it is the last field.
    static func isOfAgent(_ entry: Entry) -> Bool {
        let field = #","Agent":true}"#.utf8
        return entry.instance?.extra?.suffix(field.count).elementsEqual(field) ?? false
    }

    /// Returns the checks of a Consul service, or nil if a client's next write may also change something else: end its
    /// adoption, its lease, or the mark of a failed node.
    static func settledChecks(of entry: Entry) -> [Check]? {
        guard entry.storedValue == nil, entry.lease == nil, let instance = entry.instance, instance.origin == origin,
            agentFailedSince(instance.health) == nil, let extra = instance.extra.flatMap(JSONSlice.init)?.fields,
            !extra.isTrue(Member.isAdopted.rawValue), !extra.isTrue(Member.isNodeCritical.rawValue)
        else { return nil }
        return Check.list(in: extra)
    }

    /// The field names in `extra`.
    private enum Member: String {
        case node = "Node"
        case nodeAddress = "NodeAddress"
        case id = "ID"
        case address = "Address"
        case taggedAddresses = "TaggedAddresses"
        case weights = "Weights"
        case enableTagOverride = "EnableTagOverride"
        case checks = "Checks"
        case isNodeCritical = "IsNodeCritical"
        case agentDefinition = "AgentDefinition"
        case isFromFile = "File"
        case isAdopted = "Adopted"
        case isOfAgent = "Agent"
        case mirroredNode = "NodeRecord"
    }

    /// The service's registration without `extra` and health, which `registration(from:replacing:_:)` adds. It resolves
    /// to the node's address if the service has none.
    var baseRegistration: Registration {
        let plainHost = effectiveAddress
        let isIPv6 = plainHost.contains(":") && !plainHost.hasPrefix("[")
        let host = isIPv6 ? "[\(plainHost)]" : plainHost
        var dnsHost = ServiceHost.none
        if case .parsed(let understood, _) = EndpointAddress(host) { dnsHost = understood }
        let metadata = JSONValue.object(meta.map { ($0.name, .string($0.text)) })
        let attributes = InstanceAttributes(
            service: name, id: storeID, tags: tags, endpointType: "tcp",
            endpoint: port == 0 ? host : "\(host):\(port)", metadata: meta.isEmpty ? nil : metadata.serialized(),
            origin: Self.origin)
        return Registration(host: dnsHost, port: port, weight: weight, instance: attributes)
    }

    /// The Consul fields that a `Registration` has no property for. They are the instance's `apiFields`.
    var extra: JSONValue {
        let weightsShown = JSONValue.object([
            ("Passing", .number("\(weights.passing)")), ("Warning", .number("\(weights.warning)")),
        ])
        var members: [(Member, JSONValue)] = [
            (.node, .string(node)), (.nodeAddress, .string(nodeAddress)), (.id, .string(id)),
            (.address, .string(address)), (.weights, weightsShown), (.enableTagOverride, .bool(enableTagOverride)),
            (.checks, .array(checks.map(\.storedJSON))),
        ]
        if let taggedAddresses { members.append((.taggedAddresses, taggedAddresses)) }
        if isNodeCritical { members.append((.isNodeCritical, .bool(true))) }
        // As a string, its fields do not match the text searches in `extra`.
        if let agentDefinition { members.append((.agentDefinition, .string(agentDefinition))) }
        if isFromFile { members.append((.isFromFile, .bool(true))) }
        if isAdopted { members.append((.isAdopted, .bool(true))) }
        if isOfAgent { members.append((.isOfAgent, .bool(true))) }
        return .object(members.map { ($0.0.rawValue, $0.1) })
    }

    /// Returns nil if `entry` is not an instance.
    init?(_ entry: Entry) {
        guard let registration = entry.registration, let identity = entry.identity else { return nil }
        // Instances from other APIs and from sources appear on a node named after their host.
        self.init(
            name: identity.service, id: identity.id, node: Self.node(of: entry), nodeAddress: registration.host.text)
        tags = identity.tags
        (address, port) = (nodeAddress, registration.port)
        guard let instance = registration.instance else {
            // A plain SkyDNS value has no status or checks, but it can be drained.
            if let drain = entry.health?.drain { derivedChecks = [Check(drain, service: id)] }
            return
        }
        meta = Self.meta(instance.metadata)
        // A bare zone from the metadata is already shown there.
        locality = instance.locality.flatMap { $0.region.isEmpty ? instance.explicitLocality : $0 }
        // Spring Cloud Consul chooses HTTPS by this key.
        if instance.endpointType == "https", !meta.contains(where: { $0.name == "secure" }) {
            meta.append(("secure", "true"))
        }
        if Self.isDevice(instance) || Self.isMirrored(instance) { id = NodeServiceID(instance.id).id }
        if Self.hasConsulFields(instance), let extra = instance.extra.flatMap(JSONSlice.init)?.fields {
            read(extra)
            if Self.isMirrored(instance) { mirroredNode = Self.mirroredNode(in: extra) }
        }
        // An etcd client wrote this value, so no registrant that it names can be believed.
        if entry.storedValue != nil {
            for index in checks.indices { checks[index].registrant = CheckRegistrants.remote }
        }
        readHealth(of: instance)
    }

    /// Returns the node of a mirrored service, or nil for any other entry.
    static func mirroredNode(of entry: Entry) -> NodeRecord? {
        guard let instance = entry.instance, isMirrored(instance) else { return nil }
        return instance.extra.flatMap(JSONSlice.init).flatMap { mirroredNode(in: $0.fields) }
    }

    private static func mirroredNode(in extra: JSONSlice.Fields) -> NodeRecord? {
        extra.member(Member.mirroredNode.rawValue).flatMap { NodeRecord(stored: $0.fields) }
    }

    /// Returns nil unless `entry` is a service of the Consul API.
    init?(consul entry: Entry) {
        guard entry.instance?.origin == Self.origin else { return nil }
        self.init(entry)
    }

    /// The Consul fields of an exported instance; nil if they are malformed or belong to another instance.
    init?(importing instance: InstanceAttributes) {
        guard let extra = instance.extra.flatMap(JSONSlice.init)?.fields else { return nil }
        self.init(name: instance.service, id: "", node: "", nodeAddress: "")
        read(extra)
        let checkCount = extra.member(Member.checks.rawValue)?.elements.count ?? 0
        guard storeID == instance.id, checks.count == checkCount else { return nil }
    }

    private mutating func read(_ extra: JSONSlice.Fields) {
        func text(_ member: Member) -> String? { extra.member(member.rawValue)?.stringValue }
        func flag(_ member: Member) -> Bool { extra.isTrue(member.rawValue) }
        id = text(.id) ?? id
        node = text(.node) ?? node
        nodeAddress = text(.nodeAddress) ?? nodeAddress
        readDefinition(extra)
        agentDefinition = text(.agentDefinition)
        (isNodeCritical, isFromFile, isOfAgent) = (flag(.isNodeCritical), flag(.isFromFile), flag(.isOfAgent))
        isAdopted = flag(.isAdopted)
        checks = Check.list(in: extra)
    }

    /// Reads the fields that `extra` and `definitionText` have in common.
    mutating func readDefinition(_ fields: JSONSlice.Fields) {
        address = fields.text(Member.address.rawValue)
        let weights = fields.member(Member.weights.rawValue)?.fields
        self.weights = Weights(
            passing: Int(weights?.member("Passing")?.int64Value ?? 1),
            warning: Int(weights?.member("Warning")?.int64Value ?? 1))
        enableTagOverride = fields.isTrue(Member.enableTagOverride.rawValue)
        taggedAddresses = fields.member(Member.taggedAddresses.rawValue)?.value
    }

    static func meta(_ metadata: [UInt8]?) -> [(name: String, text: String)] {
        // Consul clients accept only a map of strings.
        metadata.flatMap(JSONSlice.init)?.fields.map { $0.stringValue ?? String(decoding: $0.bytes, as: UTF8.self) }
            ?? []
    }
}
