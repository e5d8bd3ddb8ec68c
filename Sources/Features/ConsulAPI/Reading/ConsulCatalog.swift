import HTTPServer
import JSON
import RegistryStore

/// The catalog and health endpoints that read. Like Consul, they sort by node and then by ID, ignoring letter case.
/// Some clients pair the catalog's list with the health list by position.
struct ConsulCatalog: Sendable {
    let registry: Registry
    let agent: ConsulAgent

    private var lookup: NodeLookup { NodeLookup(registry: registry, members: agent.members) }

    // MARK: Nodes

    /// Returns the members, the registered nodes and the nodes that services refer to, in order. They are parsed
    /// lazily.
    private func nodes(_ tenant: Namespace) -> AnySequence<NodeRecord> {
        var firstInstances: [String: Entry] = [:]
        for entry in registry.instances(namespace: tenant).reversed() {
            firstInstances[ServiceRecord.node(of: entry).lowercased()] = entry
        }
        let names = AnySequence(lookup.names(in: tenant).union(firstInstances.keys).sorted())
        let nodes = names.lazy.compactMap { [firstInstances] name -> NodeRecord? in
            if let node = lookup.node(named: name, in: tenant) { return node }
            guard let entry = firstInstances[name], let record = ServiceRecord(entry) else { return nil }
            return CatalogInstance(record, entry: entry, on: nil).node
        }
        return AnySequence(nodes)
    }

    func nodes(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let meta = request.nodeMeta
        let nodes = nodes(request.namespace).lazy.filter { $0.has(meta) }
        return try respond(nodes.map { $0.rendered(agent.datacenter) }, .node, request)
    }

    /// Responds with one node and its services, or `null` if it does not exist.
    func node(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try request.withFilter(.nodeService) { matches throws(APIError) in
            guard let (node, instances) = find(nodeOrID: request.name, request.namespace) else {
                return try .consul(.null, request)
            }
            return try respond(node.rendered(agent.datacenter), request) { (json) throws(APIError) in
                try json.write(fields: instances.lazy.map { ($0.record.id, $0.service) }.filter { matches($0.1) })
            }
        }
    }

    /// Responds with one node and its services as a list, which is `null` if the node has none.
    func nodeServices(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try request.withFilter(.nodeService) { matches throws(APIError) in
            let found = find(nodeOrID: request.name, request.namespace)
            return try respond(found?.node.rendered(agent.datacenter) ?? .null, request) { (json) throws(APIError) in
                guard let instances = found?.instances, request.hasFilter || instances.contains(where: { _ in true })
                else {
                    return json.raw(JSONValue.null.serialized())
                }
                try json.write(list: instances.lazy.map(\.service).filter(matches))
            }
        }
    }

    private func respond(
        _ node: JSONValue, _ request: ConsulRequest, services: (inout JSONWriter) throws(APIError) -> Void
    ) throws(APIError) -> HTTPResponse {
        var json = JSONWriter()
        json.beginObject()
        json.name("Node")
        json.raw(node.serialized())
        json.name("Services")
        try services(&json)
        json.endObject()
        return try .consul(text: json.bytes, request)
    }

    private typealias NodeContent = (node: NodeRecord, instances: AnySequence<CatalogInstance>)

    private func find(node name: String, _ tenant: Namespace) -> NodeContent? {
        let name = name.lowercased()
        let entries = registry.instances(namespace: tenant).filter { ServiceRecord.node(of: $0).lowercased() == name }
        return content(ofNode: name, entries, tenant)
    }

    /// - Parameter entries: The instances on the node.
    private func content(ofNode name: String, _ entries: [Entry], _ tenant: Namespace) -> NodeContent? {
        let instances = instances(entries, servers: agent.members.server(named: name).map { [$0] } ?? [], tenant)
        guard var node = lookup.node(named: name, in: tenant) ?? instances.first(where: { _ in true })?.node else {
            return nil
        }
        let hasFailed = entries.contains {
            $0.instance?.origin == ServiceRecord.origin && ServiceRecord.agentFailedSince($0.health) != nil
        }
        if hasFailed { node.agentStatus = .failed }
        return (node, instances)
    }

    /// Also accepts a node's ID, or a prefix of it that no other member or registered node has.
    private func find(nodeOrID text: String, _ tenant: Namespace) -> NodeContent? {
        if let found = find(node: text, tenant) { return found }
        guard Self.mayBeNodeID(text) else { return nil }
        let prefix = text.lowercased()
        let names = lookup.names(in: tenant).filter {
            lookup.node(named: $0, in: tenant)?.shownID.stringValue?.lowercased().hasPrefix(prefix) == true
        }
        return names.count == 1 ? names.first.flatMap { find(node: $0, tenant) } : nil
    }

    static func mayBeNodeID(_ text: String) -> Bool {
        (2...36).contains(text.utf8.count) && text.allSatisfy { $0.isHexDigit || $0 == "-" }
    }

    // MARK: Services

    /// Returns the stored instances and the `consul` service of `servers`, in order. The sequence is lazy, so that a
    /// list that reaches `ResponseLimit` does not parse the remaining entries.
    private func instances(_ entries: [Entry], servers: [ConsulMember], _ tenant: Namespace)
        -> AnySequence<CatalogInstance>
    {
        var items = entries.map { ListItem($0) }
        if !servers.isEmpty {
            // A client may have registered its own service with this ID.
            let taken = Set(items.filter { $0.id == ConsulMember.serviceName }.map(\.node))
            items += servers.map { ListItem($0) }.filter { !taken.contains($0.node) }
        }
        items.sort { $0.node == $1.node ? $0.id < $1.id : $0.node < $1.node }
        var last: (name: String, node: NodeRecord?)?
        // A lazy `compactMap` over a collection may run its closure twice for an element.
        let instances = AnySequence(items).lazy.compactMap { item -> CatalogInstance? in
            if last?.name != item.node { last = (item.node, lookup.node(named: item.node, in: tenant)) }
            switch item.source {
            case .stored(let entry):
                return ServiceRecord(entry).map { CatalogInstance($0, entry: entry, on: last?.node) }
            case .server(let member): return last?.node.map { CatalogInstance(server: member, on: $0) }
            }
        }
        return AnySequence(instances)
    }

    /// The most nodes that a service query watches individually. With more, it watches all nodes.
    private static let nodesFollowed = 64

    /// Returns the topics that a service query depends on: its instances and their nodes.
    func topics(ofService name: String, _ tenant: Namespace) -> [ChangeIndex.Topic] {
        var nodes = Set(servers(running: name).map { $0.name.lowercased() })
        for entry in registry.instances(namespace: tenant, ofServiceInAnyCase: name) {
            nodes.insert(ServiceRecord.node(of: entry).lowercased())
            if nodes.count > Self.nodesFollowed { break }
        }
        let service = ChangeIndex.Topic.service(tenant, name.lowercased())
        return [service] + (nodes.count > Self.nodesFollowed ? [.nodes(tenant)] : nodes.map { .node(tenant, $0) })
    }

    private func servers(running service: String) -> [ConsulMember] {
        service.lowercased() == ConsulMember.serviceName ? agent.members.servers : []
    }

    /// Returns the instances of the service in the path that have the tags and match `?node-meta=`.
    private func instances(_ request: ConsulRequest, tags: [String]) -> some Sequence<CatalogInstance> {
        let meta = request.nodeMeta
        let entries = registry.instances(namespace: request.namespace, ofServiceInAnyCase: request.name)
        return instances(entries, servers: servers(running: request.name), request.namespace).lazy
            .filter { $0.has(tags: tags) && $0.node.has(meta) }
    }

    /// Responds with all service names, each with the union of its instances' tags.
    func services(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        // The keys are bytes, because Swift treats some different spellings as equal.
        var services: [[UInt8]: (tags: [String], known: Set<String>)] = [:]
        func add(_ name: String, _ tags: [String]) {
            let key = Array(name.utf8)
            var service = services.removeValue(forKey: key) ?? ([], [])
            for tag in tags where service.known.insert(tag).inserted { service.tags.append(tag) }
            services[key] = service
        }
        let meta = request.nodeMeta
        let entries = registry.instances(namespace: request.namespace)
        if meta.isEmpty, !request.hasFilter {
            add(ConsulMember.serviceName, [])
            var last: (service: String, tags: [String])?
            for entry in entries {
                guard let identity = entry.identity else { continue }
                // Instances are ordered by service, and most repeat the tags of the previous one.
                if let last, last.service.isExactly(identity.service), last.tags == identity.tags { continue }
                add(identity.service, identity.tags)
                last = (identity.service, identity.tags)
            }
        } else {
            try request.withFilter(.catalogService) { matches throws(APIError) in
                for instance in instances(entries, servers: agent.members.servers, request.namespace)
                where instance.node.has(meta) && (!request.hasFilter || matches(instance.listed(agent.datacenter))) {
                    add(instance.record.name, instance.record.tags)
                }
            }
        }
        let fields = services.sorted { $0.key.lexicographicallyPrecedes($1.key) }.lazy.map { name, service in
            (String(decoding: name, as: UTF8.self), JSONValue.array(service.tags.map(JSONValue.string)))
        }
        return try .consul(fields: fields, request)
    }

    func service(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let instances = instances(request, tags: request.values("tag"))
        return try respond(instances.lazy.map { $0.listed(agent.datacenter) }, .catalogService, request)
    }

    // MARK: Health

    func health(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let needsPassing = try request.boolean("passing") ?? false
        let instances = instances(request, tags: request.values("tag")).lazy.filter { !needsPassing || $0.isPassing }
        return try respond(instances.map { $0.health(agent.datacenter) }, .healthService, request)
    }

    /// Responds with a service's checks, excluding those of its nodes. As in Consul, `?tag=` does not apply.
    func checks(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let meta = request.nodeMeta
        let entries = registry.instances(namespace: request.namespace, ofServiceInAnyCase: request.name)
        let checks = nodeContents(entries, adding: [], request.namespace).lazy.filter { $0.node.has(meta) }
            .flatMap { CatalogInstance.checks(of: $0.instances, andOf: nil) }
        return try respond(checks, .check, request)
    }

    /// Responds with the checks of a node and of its services.
    func nodeChecks(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let found = find(node: request.name, request.namespace).map { [$0] } ?? []
        return try respond(
            found.lazy.flatMap { CatalogInstance.checks(of: $0.instances, andOf: $0.node) }, .check, request)
    }

    /// Responds with all checks that have a status; `any` matches every status.
    func state(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let (tenant, meta, wanted) = (request.namespace, request.nodeMeta, request.name)
        let nodes = nodeContents(
            registry.instances(namespace: tenant), adding: Array(lookup.names(in: tenant)), tenant)
        let checks = nodes.lazy.filter { $0.node.has(meta) }
            .flatMap { CatalogInstance.checks(of: $0.instances, andOf: $0.node) }
            .filter { wanted == "any" || $0.member("Status")?.stringValue == wanted }
        return try respond(checks, .check, request)
    }

    /// Groups instances by node, in order.
    ///
    /// - Parameter names: The lowercase names of nodes to include even without instances.
    private func nodeContents(_ entries: [Entry], adding names: [String], _ tenant: Namespace) -> AnySequence<
        NodeContent
    > {
        let groups = Dictionary(grouping: entries) { ServiceRecord.node(of: $0).lowercased() }
        let names = AnySequence(Set(names).union(groups.keys).sorted())
        return AnySequence(names.lazy.compactMap { content(ofNode: $0, groups[$0] ?? [], tenant) })
    }

    private func respond(_ list: some Sequence<JSONValue>, _ schema: Schema, _ request: ConsulRequest) throws(APIError)
        -> HTTPResponse
    {
        try request.withFilter(schema) { matches throws(APIError) in
            try .consul(list: list.lazy.filter(matches), request)
        }
    }
}

/// An instance before it is parsed, with its sort key in lowercase.
private struct ListItem {
    enum Source {
        case stored(Entry)
        case server(ConsulMember)
    }

    let node: String
    let id: String
    let source: Source

    init(_ entry: Entry) {
        node = ServiceRecord.node(of: entry).lowercased()
        let storeID = entry.identity?.id ?? ""
        id = (entry.instance?.origin == ServiceRecord.origin ? NodeServiceID(storeID).id : storeID).lowercased()
        source = .stored(entry)
    }

    init(_ member: ConsulMember) {
        (node, id, source) = (member.name.lowercased(), ConsulMember.serviceName, .server(member))
    }
}

extension ConsulRequest {
    /// The pairs of `?node-meta=KEY:VALUE`. A missing value is empty, and the last value of a key applies.
    fileprivate var nodeMeta: [String: String] {
        let pairs = values("node-meta").map { pair in
            let key = pair.prefix { $0 != ":" }
            return (String(key), String(pair.dropFirst(key.count + 1)))
        }
        return Dictionary(pairs) { _, last in last }
    }
}

extension NodeRecord {
    fileprivate func has(_ wanted: [String: String]) -> Bool {
        wanted.allSatisfy { name, text in meta.contains { $0.name == name && $0.text == text } }
    }
}
