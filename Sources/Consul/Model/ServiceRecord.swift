import Basics
import HTTPServer
import JSON
import RegistryStore

/// An instance of a service as Consul knows it. The one mapping to the store's `Registration`, and back from those that
/// any door wrote.
struct ServiceRecord: Sendable {
    /// What the store says of where such registrations came from.
    static let origin = "consul"

    struct Weights: Sendable {
        var passing = 1
        var warning = 1
    }

    var name: String
    var tags: [String] = []
    /// Unique on its node.
    var id: String
    /// The node that it runs on, and where that is: there the service is as well when it names no address.
    var node: String
    var nodeAddress: String
    var address = ""
    var port = 0
    var meta: [(name: String, text: String)] = []
    var taggedAddresses: JSONValue?
    var weights = Weights()
    var enableTagOverride = false
    var checks: [Check] = []
    /// Whether a check of its node is critical, which takes all that runs there out of the DNS.
    var isNodeCritical = false

    init(name: String, id: String, node: String, nodeAddress: String) {
        self.name = name
        self.id = id
        self.node = node
        self.nodeAddress = nodeAddress
    }

    /// The address of the service, or of its node if it has none.
    var effectiveAddress: String { address.isEmpty ? nodeAddress : address }

    // MARK: In the store

    /// Ids are unique in the whole store there.
    var storeID: String { Self.storeID(node: node, id: id) }

    static func storeID(node: String, id: String) -> String { NodeServiceID(node: node, id: id).text }

    /// Whether a catalog has found the instance on a node, whose name its id has as those of Consul's clients do.
    private static func isDevice(_ instance: InstanceAttributes) -> Bool {
        instance.origin.utf8.starts(with: "ssdp@".utf8)
    }

    /// The node that an instance runs on, without a look into all that is kept of it.
    static func node(of entry: Entry) -> String {
        if let instance = entry.instance, instance.origin == origin || isDevice(instance) {
            return NodeServiceID.node(of: instance.id)
        }
        let host = entry.registration?.host.text ?? ""
        return host.isEmpty ? entry.identity?.id ?? "" : host
    }

    /// Whether an instance was registered without an address, so that its node's is meant. Asked by the DNS, and so
    /// without reading all that is kept.
    static func hasNoAddress(_ entry: Entry) -> Bool {
        guard let instance = entry.instance, instance.origin == origin else { return false }
        return instance.extra?.contains(text: #""Address":"""#) ?? false
    }

    /// Whether any check asks the instance itself; not for what came as a key of etcd's, which nobody has looked at.
    static func hasActiveChecks(_ entry: Entry) -> Bool {
        guard entry.storedValue == nil, let instance = entry.instance, instance.origin == origin else { return false }
        return instance.extra?.contains(text: #""Interval":"#) ?? false
    }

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
    }

    /// What the store keeps. The DNS answers as long as no check is critical, with the address of the node where the
    /// service has none.
    var registration: Registration {
        let place = effectiveAddress
        let isIPv6 = place.contains(":") && !place.hasPrefix("[")
        let host = isIPv6 ? "[\(place)]" : place
        var answered = ServiceHost.none
        if case .understood(let understood, _) = EndpointAddress(host) { answered = understood }
        let status = isNodeCritical ? .critical : checks.status
        let metadata = JSONValue.object(meta.map { ($0.name, .string($0.text)) })
        let attributes = InstanceAttributes(
            service: name, id: storeID, tags: tags, status: status == .critical ? "DOWN" : "UP", endpointType: "tcp",
            endpoint: port == 0 ? host : "\(host):\(port)", metadata: meta.isEmpty ? nil : metadata.serialized(),
            extra: extra.serialized(), origin: Self.origin)
        return Registration(
            host: answered, port: port, weight: status == .warning ? weights.warning : weights.passing,
            instance: attributes)
    }

    var extra: JSONValue {
        var members: [(Member, JSONValue)] = [
            (.node, .string(node)), (.nodeAddress, .string(nodeAddress)), (.id, .string(id)),
            (.address, .string(address)), (.weights, weightsShown), (.enableTagOverride, .bool(enableTagOverride)),
            (.checks, .array(checks.map(\.kept))),
        ]
        if let taggedAddresses { members.append((.taggedAddresses, taggedAddresses)) }
        if isNodeCritical { members.append((.isNodeCritical, .bool(true))) }
        return .object(members.map { ($0.0.rawValue, $0.1) })
    }

    /// Nil for entries that are no instance.
    init?(_ entry: Entry) {
        guard let registration = entry.registration, let identity = entry.identity else { return nil }
        // What other doors and catalogs wrote runs on a node with the name of its host.
        self.init(
            name: identity.service, id: identity.id, node: Self.node(of: entry), nodeAddress: registration.host.text)
        tags = identity.tags
        port = registration.port
        guard let instance = registration.instance else { return }
        meta = Self.meta(instance.metadata)
        if Self.isDevice(instance) { (id, address) = (NodeServiceID(instance.id).id, nodeAddress) }
        if instance.origin == Self.origin, let extra = instance.extra.flatMap({ try? JSONValue.parse($0) }) {
            read(extra)
        }
        // An etcd client wrote this value, so no registrant that it names can be believed.
        if entry.storedValue != nil {
            for index in checks.indices { checks[index].registrant = CheckRegistrants.remote }
        }
        if !instance.isAnswering, !isNodeCritical, checks.status != .critical {
            checks.append(Self.otherStatus(instance.status, id))
        }
    }

    /// The Consul fields of an exported instance; nil if they are malformed or belong to another instance.
    init?(importing instance: InstanceAttributes) {
        guard let extra = instance.extra.flatMap({ try? JSONValue.parse($0) }) else { return nil }
        self.init(name: instance.service, id: "", node: "", nodeAddress: "")
        read(extra)
        let checkCount = extra.member(Member.checks.rawValue)?.arrayValue?.count ?? 0
        guard storeID == instance.id, checks.count == checkCount else { return nil }
    }

    /// Somebody has taken the instance out of the DNS by another door, which no check of its own tells.
    private static func otherStatus(_ status: String, _ id: String) -> Check {
        Check(
            id: "\(otherStatusMark)\(id)", name: "Registered status", status: .critical,
            output: "the instance status is \(status)")
    }

    private static let otherStatusMark = "_status:"

    /// Without what is derived from the entry: to be written again.
    func withoutDerivedChecks() -> ServiceRecord {
        var record = self
        record.checks.removeAll { $0.id.hasPrefix(Self.otherStatusMark) }
        return record
    }

    private mutating func read(_ extra: JSONValue) {
        func text(_ member: Member) -> String? { extra.member(member.rawValue)?.stringValue }
        id = text(.id) ?? id
        node = text(.node) ?? node
        nodeAddress = text(.nodeAddress) ?? nodeAddress
        address = text(.address) ?? ""
        let weights = extra.member(Member.weights.rawValue)
        self.weights = Weights(
            passing: Int(weights?.member("Passing")?.int64Value ?? 1),
            warning: Int(weights?.member("Warning")?.int64Value ?? 1))
        enableTagOverride = extra.member(Member.enableTagOverride.rawValue)?.boolValue ?? false
        taggedAddresses = extra.member(Member.taggedAddresses.rawValue)
        isNodeCritical = extra.member(Member.isNodeCritical.rawValue)?.boolValue ?? false
        checks = (extra.member(Member.checks.rawValue)?.arrayValue ?? []).compactMap(Check.init)
    }

    private static func meta(_ metadata: [UInt8]?) -> [(name: String, text: String)] {
        guard case .object(let members)? = metadata.flatMap({ try? JSONValue.parse($0) }) else { return [] }
        // Clients of Consul read a map of texts and nothing else.
        return members.map { ($0.0, $0.1.stringValue ?? String(decoding: $0.1.serialized(), as: UTF8.self)) }
    }

    // MARK: As clients see it

    private var weightsShown: JSONValue {
        .object([("Passing", .number("\(weights.passing)")), ("Warning", .number("\(weights.warning)"))])
    }

    private var metaShown: JSONValue { .object(meta.map { ($0.name, .string($0.text)) }) }
    private var tagsShown: JSONValue { .array(tags.map(JSONValue.string)) }

    /// As a service of an agent, of a node, and in health answers.
    func shown(_ more: [(String, JSONValue)]) -> JSONValue {
        var members: [(String, JSONValue)] = [
            ("ID", .string(id)), ("Service", .string(name)), ("Tags", tagsShown), ("Meta", metaShown),
            ("Port", .number("\(port)")), ("Address", .string(address)), ("Weights", weightsShown),
            ("EnableTagOverride", .bool(enableTagOverride)),
        ]
        if let taggedAddresses { members.append(("TaggedAddresses", taggedAddresses)) }
        return .object(members + more)
    }

    /// As the catalog lists it.
    func listed(on node: NodeRecord, _ datacenter: String, _ indexes: [(String, JSONValue)]) -> JSONValue {
        .object(
            [
                ("ID", node.shownID), ("Node", .string(node.name)), ("Address", .string(node.address)),
                ("Datacenter", .string(datacenter)), ("TaggedAddresses", node.taggedAddressesShown),
                ("NodeMeta", node.metaShown), ("ServiceKind", .string("")), ("ServiceID", .string(id)),
                ("ServiceName", .string(name)), ("ServiceTags", tagsShown), ("ServiceAddress", .string(address)),
                ("ServiceTaggedAddresses", taggedAddresses ?? .object([])), ("ServiceWeights", weightsShown),
                ("ServiceMeta", metaShown), ("ServicePort", .number("\(port)")),
                ("ServiceEnableTagOverride", .bool(enableTagOverride)),
            ] + indexes)
    }

}
