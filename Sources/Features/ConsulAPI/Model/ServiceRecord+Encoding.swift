import JSON
import RegistryStore

/// The forms in which the API shows a service.
extension ServiceRecord {
    /// What Consul shows for a service that is not a proxy.
    private static let noProxy: String = #""Proxy":{"MeshGateway":{},"Expose":{}},"Connect":{}"#
    private static let listedNoProxy: String = #""ServiceProxy":{"MeshGateway":{},"Expose":{}},"ServiceConnect":{}"#

    /// Writes the service as it appears in node and health responses.
    func write(_ indexes: ConsulIndex.Pair, into json: inout JSONWriter) {
        json.beginObject()
        writeDefinition(into: &json)
        json.members(verbatim: Self.noProxy)
        indexes.write(into: &json)
        json.endObject()
    }

    /// Writes the service as it appears in agent responses, followed by `more` fields.
    func writeAtAgent(_ more: KeyValuePairs<String, String> = [:], into json: inout JSONWriter) {
        json.beginObject()
        writeDefinition(into: &json)
        for (name, text) in more { json.member(name, text) }
        json.endObject()
    }

    /// The fields that a registration defines, as JSON.
    var definitionText: String {
        var json = JSONWriter()
        json.beginObject()
        writeDefinition(isStored: true, into: &json)
        json.endObject()
        return String(decoding: json.bytes, as: UTF8.self)
    }

    private func writeDefinition(isStored: Bool = false, into json: inout JSONWriter) {
        json.member("ID", id)
        json.member("Service", name)
        json.member("Tags", tags)
        json.member("Meta", texts: isStored ? meta : shownMeta)
        if let locality, !isStored { json.member("Locality", json: locality.consulJSON) }
        json.member("Port", Int64(port))
        json.member("Address", address)
        writeWeights(as: "Weights", into: &json)
        json.member("EnableTagOverride", json: .bool(enableTagOverride))
        if let taggedAddresses { json.member("TaggedAddresses", json: taggedAddresses) }
    }

    /// Writes the service as it appears in `catalog/service`.
    func write(on node: NodeRecord, _ datacenter: String, _ indexes: ConsulIndex.Pair, into json: inout JSONWriter) {
        json.beginObject()
        node.writeFields(datacenter, metaName: "NodeMeta", into: &json)
        json.member("ServiceKind", "")
        json.member("ServiceID", id)
        json.member("ServiceName", name)
        json.member("ServiceTags", tags)
        json.member("ServiceAddress", address)
        json.member("ServiceTaggedAddresses", json: taggedAddresses ?? .object([]))
        writeWeights(as: "ServiceWeights", into: &json)
        json.member("ServiceMeta", texts: shownMeta)
        if let locality { json.member("ServiceLocality", json: locality.consulJSON) }
        json.member("ServicePort", Int64(port))
        json.member("ServiceEnableTagOverride", json: .bool(enableTagOverride))
        json.members(verbatim: Self.listedNoProxy)
        indexes.write(into: &json)
        json.endObject()
    }

    func writeWeights(as name: String, into json: inout JSONWriter) {
        json.name(name)
        json.beginObject()
        json.member("Passing", Int64(weights.passing))
        json.member("Warning", Int64(weights.warning))
        json.endObject()
    }
}

extension JSONWriter {
    /// Writes a field whose value is a map of strings.
    mutating func member(_ name: String, texts: [(name: String, text: String)]) {
        self.name(name)
        beginObject()
        for (name, text) in texts { member(name, text) }
        endObject()
    }
}
