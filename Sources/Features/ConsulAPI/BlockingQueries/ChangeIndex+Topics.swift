import APISupport
import JSON
import RegistryStore

extension ChangeIndex {
    /// Returns the topics that a change affects.
    static func topics(of change: Change) -> [Topic] {
        guard let kind = change.namespace.kind else { return [] }
        switch kind {
        case .registrations:
            if let key = KeyValues.name(ofKey: change.key) { return keyTopics(change.namespace, key, change) }
            return serviceTopics(change)
        case .consul:
            let tenant = change.namespace.with(.registrations)
            if let key = KeyValues.name(ofAttributes: change.key) ?? KeyValues.name(ofKey: change.key) {
                return keyTopics(tenant, key, change)
            }
            if (change.current ?? change.previous).map(Session.isSession) == true { return [.sessions(tenant)] }
            guard let node = NodeRecord.name(ofKey: change.key) else { return [] }
            return [.node(tenant, node), .nodes(tenant), .everything(tenant)]
        default: return []
        }
    }

    private static func serviceTopics(_ change: Change) -> [Topic] {
        let (before, after) = (change.previous?.identity, change.current?.identity)
        guard before != nil || after != nil else { return [] }
        var topics: [Topic] = [.everything(change.namespace)]
        if changesMoreThanChecks(change) { topics.append(.catalog(change.namespace)) }
        var nodes: Set<String> = []
        for entry in [change.previous, change.current] {
            guard let entry, let identity = entry.identity else { continue }
            topics.append(.service(change.namespace, identity.service.lowercased()))
            nodes.insert(ServiceRecord.node(of: entry).lowercased())
        }
        topics += nodes.map { .instances(change.namespace, onNode: $0) }
        // An instance from another API changes its node when its host changes.
        // A mirrored service carries its node's address and metadata.
        let isMirrored = change.contentChanged && change.current?.instance.map(ServiceRecord.isMirrored) == true
        if nodes.count > 1 || isMirrored && mirroredNode(change.previous) != mirroredNode(change.current) {
            topics.append(.nodes(change.namespace))
        }
        if before?.service != after?.service || before?.tags != after?.tags {
            topics.append(.services(change.namespace))
        }
        return topics
    }

    private static func mirroredNode(_ entry: Entry?) -> JSONValue? {
        entry.flatMap(ServiceRecord.mirroredNode(of:)).map { node in .written { node.write("", into: &$0) } }
    }

    /// Whether an instance came, went or changed in something other than the checks that the Consul API stores with it.
    private static func changesMoreThanChecks(_ change: Change) -> Bool {
        guard change.contentChanged else { return false }
        guard let before = change.previous?.instance, let after = change.current?.instance,
            before.origin == ServiceRecord.origin, after.origin == ServiceRecord.origin, before.id == after.id,
            before.service == after.service, before.tags == after.tags, before.endpoint == after.endpoint,
            before.metadata == after.metadata
        else { return true }
        func definition(_ instance: InstanceAttributes) -> JSONValue {
            .object(instance.apiFields.filter { $0.0 != "Checks" && $0.0 != "IsNodeCritical" })
        }
        return before.extra != after.extra && definition(before) != definition(after)
    }

    /// Returns the topics for a key and all folders that contain it.
    private static func keyTopics(_ tenant: Namespace, _ key: ArraySlice<UInt8>, _ change: Change) -> [Topic] {
        let slash = UInt8(ascii: "/")
        let folders = [key.prefix(0)] + key.indices.filter { key[$0] == slash }.map { key[...$0] }
        let topics = (folders + [key]).map { Topic.keys(tenant, $0) }
        return change.current == nil ? topics + folders.map { Topic.deletedKeys(tenant, $0) } : topics
    }

    /// Returns the deepest folder that contains all keys with a prefix.
    static func folder(ofPrefix prefix: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        prefix.lastIndex(of: UInt8(ascii: "/")).map { prefix[...$0] } ?? prefix[prefix.startIndex..<prefix.startIndex]
    }
}

extension ChangeIndex.Topic {
    /// Whether each change moves the index of a response. See `catalog`.
    var isCatalog: Bool {
        switch self {
        case .catalog, .remote(_, service: nil): true
        default: false
        }
    }

    /// Adds what a cached response of the catalog depends on. Other topics add nothing, because their responses are
    /// used only after comparing the `TopicState`.
    func add(to sources: inout ResponseSources) {
        switch self {
        case .services(let tenant), .catalog(let tenant), .instances(let tenant, _): sources.add(.namespace(tenant))
        case .service(let tenant, let name): sources.add(.service(tenant, name))
        case .nodes(let tenant): sources.add(.folder(tenant.with(.consul), NodeRecord.keyStart[...]))
        case .node(let tenant, let name): sources.add(.key(tenant.with(.consul), NodeRecord.key(of: name)))
        case .everything(let tenant):
            Self.catalog(tenant).add(to: &sources)
            Self.nodes(tenant).add(to: &sources)
        case .keys, .deletedKeys, .sessions, .members, .remote: break
        }
    }
}
