import JSON
import RegistryStore

/// An instance with its node, as the catalog and health endpoints list it. It is a class because its records are
/// expensive to copy.
final class CatalogInstance {
    private(set) var record: ServiceRecord
    private(set) var node: NodeRecord
    /// Nil for the `consul` service, which is not stored.
    private let entry: Entry?

    /// - Parameter node: Nil if the node is known only from its services.
    init(_ record: ServiceRecord, entry: Entry, on node: NodeRecord?) {
        self.record = record
        self.entry = entry
        self.node = record.mirroredNode ?? node ?? NodeRecord(name: record.node, address: record.nodeAddress)
        // The mirrored node's check explains the status, unless a local node hides that node from the lists of checks.
        if node == nil, record.mirroredNode?.checks.status == .critical {
            self.record.derivedChecks.removeAll { $0.id == record.statusCheckID }
        }
        if let node, node.agentStatus != nil, record.mirroredNode == nil { self.record.inheritLocality(ofMember: node) }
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

    private var indexes: ConsulIndex.Pair { ConsulIndex.pair(of: entry) }

    var isPassing: Bool { node.shownChecks.status == .passing && record.shownChecks.status == .passing }

    /// Whether it has all of the tags, in any letter case.
    func has(tags: [String]) -> Bool {
        tags.allSatisfy { tag in record.tags.contains { $0.lowercased() == tag.lowercased() } }
    }

    /// The form in `catalog/node` and `health/service`.
    var service: Rendering { { self.record.write(self.indexes, into: &$0) } }

    /// The form in `catalog/service`.
    func listed(_ datacenter: String) -> Rendering {
        { self.record.write(on: self.node, datacenter, self.indexes, into: &$0) }
    }

    /// The entry in `health/service`.
    func health(_ datacenter: String) -> Rendering {
        { [self] json in
            json.beginObject()
            json.name("Node")
            node.write(datacenter, into: &json)
            json.name("Service")
            record.write(indexes, into: &json)
            json.name("Checks")
            json.beginArray()
            for check in node.shownChecks.sortedByID { Self.write(check, of: node, into: &json) }
            for check in record.shownChecks.sortedByID { write(check, into: &json) }
            json.endArray()
            json.endObject()
        }
    }

    /// Returns the checks of one node's instances, and of the node itself if it is given, sorted by ID.
    static func checks(
        of instances: some Sequence<CatalogInstance>, andOf node: NodeRecord?,
        where isWanted: (Check) -> Bool = { _ in true }
    ) -> [Rendering] {
        var checks: [(id: String, write: Rendering)] = []
        if let node {
            for check in node.shownChecks where isWanted(check) {
                checks.append((check.id.lowercased(), { write(check, of: node, into: &$0) }))
            }
        }
        for instance in instances {
            for check in instance.record.shownChecks where isWanted(check) {
                checks.append((check.id.lowercased(), { instance.write(check, into: &$0) }))
            }
        }
        return checks.sorted { $0.id < $1.id }.map(\.write)
    }

    private func write(_ check: Check, into json: inout JSONWriter) {
        check.write(node: node.name, service: record, indexes, into: &json)
    }

    private static func write(_ check: Check, of node: NodeRecord, into json: inout JSONWriter) {
        check.write(node: node.name, service: nil, ConsulIndex.pair(of: node.entry), into: &json)
    }
}

extension [Check] {
    /// The checks in Consul's order, which ignores letter case.
    var sortedByID: [Check] { count < 2 ? self : map { ($0.id.lowercased(), $0) }.sorted { $0.0 < $1.0 }.map(\.1) }
}
