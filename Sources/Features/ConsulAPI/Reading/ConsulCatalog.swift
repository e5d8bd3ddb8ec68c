import APISupport
import Basics
import HTTPServer
import JSON
import RegistryStore

/// The catalog and health endpoints that read. Like Consul, they sort by node and then by ID, ignoring letter case.
/// Some clients pair the catalog's list with the health list by position.
struct ConsulCatalog: Sendable {
    let registry: Registry
    let agent: ConsulAgent
    let summary: CatalogSummary
    let cache: ResponseCache

    var lookup: NodeLookup { NodeLookup(registry: registry, members: agent.members) }

    // MARK: Nodes

    /// Returns the members, the registered nodes and the nodes that services refer to, in order. They are parsed
    /// lazily.
    private func nodes(_ tenant: Namespace) -> AnySequence<NodeRecord> {
        let instances: NodeInstances = summary.nodeInstances.current(tenant)
        let names = AnySequence(lookup.names(in: tenant).union(summary.nodeNames.current(tenant).counts.keys).sorted())
        let nodes = names.lazy.compactMap { name -> NodeRecord? in
            if let node = lookup.node(named: name, in: tenant) { return node }
            guard let entry = instances.instances(onNode: name, of: tenant, limit: 1).first,
                let record = ServiceRecord(entry)
            else { return nil }
            return CatalogInstance(record, entry: entry, on: nil).node
        }
        return AnySequence(nodes)
    }

    func nodes(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let meta = request.nodeMeta
        let nodes = nodes(request.namespace).lazy.filter { $0.has(meta) }
        return try .consul(list: nodes.map { node in { node.write(agent.datacenter, into: &$0) } }, .node, request)
    }

    /// Responds with one node and its services, or `null` if it does not exist.
    func node(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try request.withFilter(.nodeService) { matches throws(APIError) in
            guard let (node, instances) = find(nodeOrID: request.name, request.namespace) else {
                return try .consul(.null, request)
            }
            return try respond(node, request) { json, meter throws(APIError) in
                try json.write(
                    fields: instances.lazy.map { ($0.record.id, $0.service) }.filter { matches($0.1) }, &meter)
            }
        }
    }

    /// Responds with one node and its services as a list, which is `null` if the node has none.
    func nodeServices(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try request.withFilter(.nodeService) { matches throws(APIError) in
            let found = find(nodeOrID: request.name, request.namespace)
            return try respond(found?.node, request) {
                json, meter throws(APIError) in
                guard let instances = found?.instances, request.hasFilter || instances.contains(where: { _ in true })
                else {
                    return json.null()
                }
                try json.write(list: instances.lazy.map(\.service).filter(matches), &meter)
            }
        }
    }

    private func respond(
        _ node: NodeRecord?, _ request: ConsulRequest,
        services: (inout JSONWriter, inout ResponseMeter) throws(APIError) -> Void
    ) throws(APIError) -> HTTPResponse {
        try .consul(request) { json, meter throws(APIError) in
            json.beginObject()
            json.name("Node")
            if let node { node.write(agent.datacenter, into: &json) } else { json.null() }
            json.name("Services")
            try services(&json, &meter)
            json.endObject()
        }.listing(isEmpty: node == nil)
    }

    private typealias NodeContent = (node: NodeRecord, instances: AnySequence<CatalogInstance>)

    private func find(node name: String, _ tenant: Namespace) -> NodeContent? {
        let name = name.lowercased()
        let entries = Entry.sortedByService(summary.nodeInstances.current(tenant).instances(onNode: name, of: tenant))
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
            lookup.node(named: $0, in: tenant)?.shownID.lowercased().hasPrefix(prefix) == true
        }
        return names.count == 1 ? names.first.flatMap { find(node: $0, tenant) } : nil
    }

    static func mayBeNodeID(_ text: String) -> Bool {
        (2...36).contains(text.utf8.count) && text.allSatisfy { $0.isHexDigit || $0 == "-" }
    }

    // MARK: Services

    /// Returns the stored instances and the `consul` service of `servers`, in order. The sequence is lazy, so that a
    /// list that reaches `ResponseLimit` does not parse the remaining entries.
    func instances(_ entries: [Entry], servers: [ConsulMember], _ tenant: Namespace) -> AnySequence<CatalogInstance> {
        var nodes = NodeReader(lookup, tenant)
        let local: LocalResults = registry.localHealth.results
        // A lazy `compactMap` over a collection may run its closure twice for an element.
        let items = AnySequence(ListItem.sorted(entries, servers: servers))
        let instances = items.lazy.compactMap { item -> CatalogInstance? in
            let node: NodeRecord? = nodes.node(named: item.node)
            switch item.source {
            case .stored(let entry):
                return ServiceRecord(entry, showing: local).map { CatalogInstance($0, entry: entry, on: node) }
            case .server(let member): return node.map { CatalogInstance(server: member, on: $0) }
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
            nodes.insert(ServiceRecord.node(of: entry).foldedCase)
            if nodes.count > Self.nodesFollowed { break }
        }
        let service = ChangeIndex.Topic.service(tenant, name.lowercased())
        return [service] + (nodes.count > Self.nodesFollowed ? [.nodes(tenant)] : nodes.map { .node(tenant, $0) })
    }

    func servers(running service: String) -> [ConsulMember] {
        service.lowercased() == ConsulMember.serviceName ? agent.members.servers : []
    }

    /// Responds with all service names, each with the union of its instances' tags.
    func services(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try registry.checkSources(of: nil, in: request.namespace)
        let response: HTTPResponse = try serviceList(request)
        // The list always has the service of the servers themselves.
        return response.listing(
            isEmpty: response.isEmptyList || registry.instanceCount(namespace: request.namespace) == 0)
    }

    private func serviceList(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        guard request.nodeMeta.isEmpty, !request.hasFilter else {
            let entries: [Entry] = registry.instances(namespace: request.namespace)
            let all = instances(entries, servers: agent.members.servers, request.namespace)
            return try ServiceList(of: all, in: agent.datacenter, matching: request).response(request)
        }
        var services: [(name: String, tags: [String])] = summary.services.current(request.namespace).services
        let own: String = ConsulMember.serviceName
        let position = services.firstIndex { !$0.name.utf8.lexicographicallyPrecedes(own.utf8) } ?? services.count
        if position == services.count || services[position].name != own { services.insert((own, []), at: position) }
        return try ServiceList(services: services).response(request)
    }

    func service(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try instances(request, .catalogService) { $0.listed(agent.datacenter) }
    }

    // MARK: Health

    func health(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let needsPassing = try request.boolean("passing") ?? false
        return try instances(request, .healthService) {
            !needsPassing || $0.isPassing ? $0.health(agent.datacenter) : nil
        }
    }

    /// Responds with a service's checks, excluding those of its nodes. As in Consul, `?tag=` does not apply.
    func checks(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let meta = request.nodeMeta
        let entries = registry.instances(namespace: request.namespace, ofServiceInAnyCase: request.name)
        let checks = nodeContents(entries, adding: [], request.namespace).lazy.filter { $0.node.has(meta) }
            .flatMap { CatalogInstance.checks(of: $0.instances, andOf: nil) }
        return try .consul(list: checks, .check, request)
    }

    /// Responds with the checks of a node and of its services.
    func nodeChecks(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let found = find(node: request.name, request.namespace).map { [$0] } ?? []
        return try .consul(
            list: found.lazy.flatMap { CatalogInstance.checks(of: $0.instances, andOf: $0.node) }, .check, request)
    }

    /// Responds with all checks that have a status; `any` matches every status.
    func state(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let (tenant, meta, wanted) = (request.namespace, request.nodeMeta, request.name)
        let keys: CheckedEntries = summary.entries(inState: wanted).current(tenant)
        let local = registry.localHealth.results.byInstance[tenant]?.keys.compactMap {
            registry.entry(namespace: tenant, id: $0)?.key
        }
        let entries = keys.instances.union(local ?? []).compactMap { registry.entry(namespace: tenant, key: $0) }
        let names: [String] =
            keys.nodes.compactMap(NodeRecord.name) + agent.members.servers.map { $0.name.lowercased() }
        let checks = nodeContents(Entry.sortedByService(entries.filter(\.isVisibleInstance)), adding: names, tenant)
            .lazy
            .filter { $0.node.has(meta) }
            .flatMap {
                CatalogInstance.checks(of: $0.instances, andOf: $0.node) {
                    wanted == "any" || $0.status.rawValue == wanted
                }
            }
        return try .consul(list: checks, .check, request)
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

    // MARK: Estimates of how many items a request examines

    /// Includes the work of updating or building the index.
    private func items<Index>(_ index: LazyIndex<Index>, _ request: ConsulRequest, _ count: (Index) -> Int) -> Int {
        let work: Int = index.work(toUpdate: request.namespace)
        return work < LargeListLimiter.items ? work + count(index.current(request.namespace)) : work
    }

    func itemsOfServices(_ request: ConsulRequest) -> Int {
        if request.has("node-meta") { return registry.entryCount(of: request.namespace) }
        return items(summary.services, request, \.services.count)
    }

    func itemsOfNodes(_ request: ConsulRequest) -> Int {
        let (namespace, keys) = (request.namespace.with(.consul), NodeRecord.keys)
        let registered: Int = registry.range(namespace: namespace, lower: keys.lower, upper: keys.upper, limit: 0)
            .totalCount
        let listed: Int = items(summary.nodeNames, request) { max($0.counts.count, registered) }
        return max(listed, summary.nodeInstances.work(toUpdate: request.namespace))
    }

    func itemsOfNode(_ request: ConsulRequest) -> Int {
        let count: Int = items(summary.nodeInstances, request) {
            $0.instances(onNode: request.name.lowercased(), of: request.namespace, limit: LargeListLimiter.items).count
        }
        return ConsulCatalog.mayBeNodeID(request.name) ? max(count, itemsOfNodes(request)) : count
    }

    func itemsOfService(_ request: ConsulRequest) -> Int {
        registry.instanceCount(namespace: request.namespace, ofServiceInAnyCase: request.name)
    }

    func itemsOfState(_ request: ConsulRequest) -> Int {
        items(summary.entries(inState: request.name), request) { $0.instances.count + $0.nodes.count }
    }
}

extension ConsulRequest {
    /// The pairs of `?node-meta=KEY:VALUE`. A missing value is empty, and the last value of a key applies.
    var nodeMeta: [String: String] {
        let pairs = values("node-meta").map { pair in
            let key = pair.prefix { $0 != ":" }
            return (String(key), String(pair.dropFirst(key.count + 1)))
        }
        return Dictionary(pairs) { _, last in last }
    }
}

extension NodeRecord {
    func has(_ wanted: [String: String]) -> Bool {
        wanted.allSatisfy { name, text in meta.contains { $0.name == name && $0.text == text } }
    }
}
