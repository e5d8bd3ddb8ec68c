import JSON
import RegistryStore

/// An instance with its node, as the catalog and health endpoints list it.
struct CatalogInstance {
    let record: ServiceRecord
    private(set) var node: NodeRecord
    /// Nil for the `consul` service, which is not stored.
    private let entry: Entry?

    /// - Parameter node: Nil if the node is known only from its services.
    init(_ record: ServiceRecord, entry: Entry, on node: NodeRecord?) {
        self.record = record
        self.entry = entry
        self.node = node ?? NodeRecord(name: record.node, address: record.nodeAddress)
        // The failure is stored with each service, so it is known even if the member list lacks the agent.
        if record.agentFailedSince != nil { self.node.agentStatus = .failed }
    }

    /// Creates a member's instance of the `consul` service.
    init(server member: ConsulMember, on node: NodeRecord) {
        let name = ConsulMember.serviceName
        var record = ServiceRecord(name: name, id: name, node: node.name, nodeAddress: node.address)
        record.port = member.serverPort
        record.meta = [
            ("raft_version", "3"), ("serf_protocol_current", "2"), ("serf_protocol_max", "5"),
            ("serf_protocol_min", "1"), ("version", ConsulAgent.consulVersion),
        ]
        self.record = record
        self.node = node
        entry = nil
    }

    private var indexes: [(String, JSONValue)] { NodeRecord.indexes(of: entry) }

    var isPassing: Bool { node.shownChecks.status == .passing && record.shownChecks.status == .passing }

    /// Whether it has all of the tags, in any letter case.
    func has(tags: [String]) -> Bool {
        tags.allSatisfy { tag in record.tags.contains { $0.lowercased() == tag.lowercased() } }
    }

    /// The form in `catalog/node` and `health/service`.
    var service: JSONValue { record.rendered(indexes) }

    /// The form in `catalog/service`.
    func listed(_ datacenter: String) -> JSONValue { record.listed(on: node, datacenter, indexes) }

    /// The service's checks in order, excluding those of its node.
    private var checks: [JSONValue] {
        record.shownChecks.sortedByID.map { $0.rendered(node: node.name, service: record, indexes) }
    }

    /// Returns the checks of one node's instances, and of the node itself if it is given, sorted by ID. They are
    /// rendered lazily, because each repeats its service's tags.
    static func checks(of instances: some Sequence<CatalogInstance>, andOf node: NodeRecord?) -> AnySequence<JSONValue>
    {
        var checks: [(id: String, render: () -> JSONValue)] = (node?.renderedChecks ?? []).map { check in
            (check.member("CheckID")?.stringValue?.lowercased() ?? "", { check })
        }
        for instance in instances {
            for check in instance.record.shownChecks {
                let render = { check.rendered(node: instance.node.name, service: instance.record, instance.indexes) }
                checks.append((check.id.lowercased(), render))
            }
        }
        return AnySequence(checks.sorted { $0.id < $1.id }.lazy.map { $0.render() })
    }

    /// The entry in `health/service`.
    func health(_ datacenter: String) -> JSONValue {
        .object([
            ("Node", node.rendered(datacenter)), ("Service", service), ("Checks", .array(node.renderedChecks + checks)),
        ])
    }
}

extension [Check] {
    /// The checks in Consul's order, which ignores letter case.
    var sortedByID: [Check] { count < 2 ? self : map { ($0.id.lowercased(), $0) }.sorted { $0.0 < $1.0 }.map(\.1) }
}
