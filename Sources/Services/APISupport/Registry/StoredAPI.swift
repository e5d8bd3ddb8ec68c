import JSON
package import RegistryStore

/// How to recognize the data of an optional API in the store.
///
/// Every build has all of these, because a node without the API still stores and replicates its data. It must apply the
/// same token scopes to that data as the other nodes, and must not omit it from a backup.
package struct StoredAPI: Hashable, Sendable {
    /// An API's own copy of an instance's weight.
    package struct WeightField: Hashable, Sendable {
        /// Its position in `InstanceAttributes.apiFields`.
        package let path: [String]
        package let `default`: Int
    }

    package static let consul: StoredAPI = StoredAPI(
        name: "Consul", origin: "consul", keyPrefix: Array("/consul/kv/".utf8), recordKind: .consul,
        weightField: WeightField(path: ["Weights", "Passing"], default: 1), derivesTTL: true,
        stateFields: [
            "Status", "Output", "Registrant", "IsNodeCritical", "Adopted", "Agent", "AgentDefinition", "File",
        ])
    package static let eureka: StoredAPI = StoredAPI(name: "Eureka", origin: "eureka", hasUppercaseNames: true)
    package static let all: [StoredAPI] = [consul, eureka]
    /// The prefix of the nodes among Consul's records.
    package static let consulNodePrefix: [UInt8] = Array("node/".utf8)
    /// The field of a mirrored Eureka instance's `extra` that has its lease, in seconds.
    fileprivate static let eurekaLeaseField: String = "durationInSecs"

    /// The name of the feature, and of its package trait.
    package let name: String
    /// The `InstanceAttributes.origin` of its instances.
    package let origin: String
    /// The prefix of the keys that its clients write.
    package var keyPrefix: [UInt8]?
    /// The kind of namespace that holds its own records. Only the API can read them, so it has a `BackupSection`.
    package var recordKind: Namespace.Kind?
    /// Whether its clients send service names in uppercase. Token scopes then also match them in lowercase.
    package var hasUppercaseNames: Bool = false
    package var weightField: WeightField?
    /// Whether it computes the DNS TTL of an instance again with each request.
    package var derivesTTL: Bool = false
    /// Its own fields, and those of the objects in its lists, that change without a client changing the instance.
    package var stateFields: Set<String> = []

    package static func owner(ofOrigin origin: String?) -> StoredAPI? { all.first { $0.origin == origin } }

    /// Whether the instance's API sends names in uppercase. A mirror's source is named after the API that it reads.
    package static func hasUppercaseNames(origin: String?) -> Bool {
        owner(ofOrigin: origin.flatMap(SourceOrigin.init)?.source ?? origin)?.hasUppercaseNames == true
    }

    package static func owner(ofKey key: [UInt8]) -> StoredAPI? { all.first { $0.keyPrefix.map(key.starts) == true } }
}

extension Entry {
    /// The name under which `regdns apply` manages the instance. An etcd client, a source or a lease ends that.
    package var managedBy: String? { lease == nil && storedValue == nil ? instance?.managedBy : nil }

    /// The instance's lease duration in the registry that it is mirrored from, or nil if that is unknown.
    package var mirroredLeaseSeconds: Int64? {
        isFromSource ? instance?.field(named: StoredAPI.eurekaLeaseField)?.int64Value : nil
    }
}
