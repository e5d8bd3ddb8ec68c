import APISupport
import Basics
import FeatureAPI
import RegistryStore

/// Adds Consul's fields, including the node, to the instances that one follower receives.
struct ConsulExportDetails: ExportDetails {
    private let catalog: ConsulCatalog
    /// The members that the follower has seen, by lowercase name.
    private var members: [String: ConsulMember]

    init(_ catalog: ConsulCatalog) {
        self.catalog = catalog
        members = catalog.agent.members.serversByName
    }

    func details(of entry: Entry, showing results: LocalResults) -> [UInt8]? {
        guard let record = ServiceRecord(entry, showing: results) else { return nil }
        let stored: Entry? = catalog.registry.entry(
            namespace: .default.with(.consul), key: NodeRecord.key(of: record.node))
        let node: NodeRecord? = NodeLookup.combined(stored.flatMap { NodeRecord($0) }, members[record.node.foldedCase])
        return CatalogInstance(record, entry: entry, on: node).exportedDetails(of: entry)
    }

    mutating func takeAffectedInstances(after batches: [ChangeBatch]) -> [Entry] {
        let old: [String: ConsulMember] = exchange(&members, with: catalog.agent.members.serversByName)
        var nodes: Set<String> = Set(old.keys).union(members.keys).filter { old[$0] != members[$0] }
        let namespace: Namespace = .default.with(.consul)
        for change in batches.lazy.flatMap(\.changes) where change.namespace == namespace {
            guard let name = NodeRecord.name(ofKey: change.key) else { continue }
            let records: [NodeRecord?] = [change.previous, change.current].map { $0.flatMap { NodeRecord($0) } }
            let details: [[UInt8]?] = records.map { NodeLookup.combined($0, members[name])?.exportedDetails }
            if details[0] != details[1] { nodes.insert(name) }
        }
        guard !nodes.isEmpty else { return [] }
        let index: NodeInstances = catalog.summary.nodeInstances.current(.default)
        return nodes.flatMap { index.instances(onNode: $0, of: .default) }
    }
}
