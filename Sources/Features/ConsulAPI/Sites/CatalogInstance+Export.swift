import Basics
import JSON
import RegistryStore

/// The `consul` field of an instance that is exported to another site. It omits the values that the other fields imply.
extension CatalogInstance {
    func exportedDetails(of entry: Entry) -> [UInt8] {
        let host: String = entry.host?.text ?? ""
        var json = JSONWriter()
        json.object { json in
            if record.id != entry.indexedID { json.member("ID", record.id) }
            if record.address != host { json.member("Address", record.address) }
            if (record.weights.passing, record.weights.warning) != (1, 1) {
                record.writeWeights(as: "Weights", into: &json)
            }
            if record.enableTagOverride { json.member("EnableTagOverride", json: .bool(true)) }
            json.writeExported(record.shownMeta, record.taggedAddresses, record.locality, record.shownChecks)
            guard case let details = node.exportedDetails,
                details != NodeRecord(name: host, address: host).exportedDetails
            else { return }
            json.name("Node")
            json.verbatim(details)
        }
        return json.bytes
    }

    /// Reads an entry of a `SiteCopy`.
    convenience init(remote entry: Entry) {
        let fields: JSONSlice.Fields = Self.details(of: entry)
        let host: String = entry.host?.text ?? ""
        let nodeFields: JSONSlice.Fields = fields.member("Node")?.fields ?? JSONSlice.Fields()
        var node: NodeRecord = NodeRecord(stored: nodeFields) ?? NodeRecord(name: host, address: host)
        node.agentStatus = nodeFields.member("Agent")?.int64Value.flatMap { ConsulMember.Status(rawValue: Int($0)) }
        var record = ServiceRecord(
            name: entry.indexedService ?? "", id: fields.member("ID")?.stringValue ?? entry.indexedID ?? "",
            node: node.name, nodeAddress: node.address)
        record.readDefinition(fields)
        if fields.member("Address") == nil { record.address = host }
        record.port = entry.registration?.port ?? 0
        record.tags = entry.instance?.tags ?? []
        record.meta = fields.member("Meta")?.fields.map { $0.stringValue ?? "" } ?? []
        record.locality = fields.member("Locality")?.stringValue.flatMap { Locality($0) }
        record.checks = Check.list(in: fields)
        // The other site may be built without the Consul API.
        if !entry.isAnswered, (record.checks + node.shownChecks).status != .critical {
            record.checks.append(record.statusCheck(output: ""))
        }
        self.init(record, entry: entry, on: node)
    }

    /// Returns the instances of a `SiteCopy` in Consul's order. They are decoded lazily.
    static func sorted(remote entries: [Entry]) -> some Sequence<CatalogInstance> {
        let keys: [(node: String, id: String, storeID: String)] = entries.map { entry in
            let fields: JSONSlice.Fields = details(of: entry)
            let node: String = fields.member("Node")?.fields.text("Node") ?? entry.host?.text ?? ""
            let storeID: String = entry.indexedID ?? ""
            return (node.foldedCase, (fields.member("ID")?.stringValue ?? storeID).foldedCase, storeID)
        }
        return entries.indices.sorted { keys[$0] < keys[$1] }.lazy.map { CatalogInstance(remote: entries[$0]) }
    }

    private static func details(of entry: Entry) -> JSONSlice.Fields {
        entry.storedValue.flatMap(JSONSlice.init)?.fields ?? JSONSlice.Fields()
    }
}

extension NodeRecord {
    var exportedDetails: [UInt8] {
        var json = JSONWriter()
        json.object { json in
            json.member("Node", name)
            json.member("Address", address)
            if !id.isEmpty { json.member("ID", id) }
            if let agentStatus { json.member("Agent", Int64(agentStatus.rawValue)) }
            json.writeExported(meta, taggedAddresses, locality, checks)
        }
        return json.bytes
    }
}

extension JSONWriter {
    /// Writes what services and nodes have in common. A check's output is as private as its definition, because it may
    /// contain the URL, and every heartbeat can change it.
    fileprivate mutating func writeExported(
        _ meta: [(name: String, text: String)], _ taggedAddresses: JSONValue?, _ locality: Locality?, _ checks: [Check]
    ) {
        // Clients send maps in any order.
        if !meta.isEmpty { member("Meta", texts: meta.sorted { $0.name < $1.name }) }
        if let taggedAddresses { member("TaggedAddresses", json: taggedAddresses) }
        if let locality { member("Locality", locality.description) }
        guard !checks.isEmpty else { return }
        name("Checks")
        beginArray()
        for check in checks.sortedByID {
            let texts: KeyValuePairs<String, String> = [
                "CheckID": check.id, "Name": check.name, "Status": check.status.rawValue, "Notes": check.notes,
                "Type": check.isOfAgent ? check.type : check.declaredType,
            ]
            object { json in for (name, text) in texts where !text.isEmpty { json.member(name, text) } }
        }
        endArray()
    }
}
