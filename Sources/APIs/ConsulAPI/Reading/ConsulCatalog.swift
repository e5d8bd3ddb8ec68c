import HTTPServer
import JSON
import RegistryStore

/// The catalog and health endpoints that read. Both list a service's instances in the same order, which some clients
/// rely on.
struct ConsulCatalog: Sendable {
    let registry: Registry
    let agent: ConsulAgent

    /// An instance with its node.
    private struct Item {
        let record: ServiceRecord
        let node: NodeRecord
        let entry: Entry

        var indexes: [(String, JSONValue)] { NodeRecord.indexes(of: entry) }

        /// The node's checks, including `serfHealth` while its agent has failed.
        var nodeChecks: [Check] { (record.agentFailedSince == nil ? [] : [.agentFailure]) + node.checks }

        /// The node's checks followed by the service's.
        var checks: [JSONValue] {
            nodeChecks.map { $0.rendered(node: node.name, service: nil, NodeRecord.indexes(of: node.entry)) }
                + record.shownChecks.map { $0.rendered(node: node.name, service: record, indexes) }
        }

        var status: Check.Status { (nodeChecks + record.shownChecks).status }
    }

    // MARK: Nodes

    /// Returns the registered nodes by lowercase name.
    private func registeredNodes(_ tenant: Namespace) -> [String: NodeRecord] {
        let entries = registry.range(
            namespace: tenant.with(.consul), lower: NodeRecord.keys.lower, upper: NodeRecord.keys.upper
        ).entries
        return Dictionary(entries.compactMap { NodeRecord($0) }.map { ($0.name.lowercased(), $0) }) { first, _ in first
        }
    }

    /// Returns all nodes sorted by name: this node, the registered nodes, and the nodes that services refer to.
    private func nodes(_ tenant: Namespace) -> [NodeRecord] {
        var nodes = registeredNodes(tenant)
        func add(_ node: NodeRecord) {
            let name = node.name.lowercased()
            if nodes[name] == nil { nodes[name] = node }
        }
        add(NodeRecord(name: agent.node, address: agent.address))
        for entry in registry.instances(namespace: tenant)
        where nodes[ServiceRecord.node(of: entry).lowercased()] == nil {
            if let record = ServiceRecord(entry) { add(NodeRecord(name: record.node, address: record.nodeAddress)) }
        }
        return nodes.values.sorted { $0.name < $1.name }
    }

    func nodes(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let nodes = nodes(request.namespace).filter { has($0, request.values("node-meta")) }
        return try respond(nodes.lazy.map { $0.rendered(agent.datacenter) }, request)
    }

    /// Whether a node matches every `name:value` pair of `?node-meta=`.
    private func has(_ node: NodeRecord, _ wanted: [String]) -> Bool {
        wanted.allSatisfy { pair in
            let parts = pair.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            return node.meta.contains { $0.name == parts[0] && (parts.count == 1 || $0.text == parts[1]) }
        }
    }

    /// Responds with one node and its services, or `null` if it does not exist.
    func node(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let items = items(onNode: request.name, request.namespace)
        guard let node = node(named: request.name, items, request.namespace) else { return try .consul(.null, request) }
        return try respond(node.rendered(agent.datacenter), request) { (json) throws(APIError) in
            try json.write(fields: items.lazy.map { ($0.record.id, $0.record.rendered($0.indexes)) })
        }
    }

    /// Responds with one node and its services as a list.
    func nodeServices(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let items = items(onNode: request.name, request.namespace)
        let node = node(named: request.name, items, request.namespace)?.rendered(agent.datacenter) ?? .null
        let matches = try request.filter()
        return try respond(node, request) { (json) throws(APIError) in
            try json.write(list: items.lazy.map { $0.record.rendered($0.indexes) }.filter(matches))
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

    private func node(named name: String, _ items: AnySequence<Item>, _ tenant: Namespace) -> NodeRecord? {
        if let node = registeredNode(name, tenant) ?? items.first(where: { _ in true })?.node { return node }
        return name.lowercased() == agent.node.lowercased()
            ? NodeRecord(name: agent.node, address: agent.address) : nil
    }

    private func registeredNode(_ name: String, _ tenant: Namespace) -> NodeRecord? {
        registry.entry(namespace: tenant.with(.consul), key: NodeRecord.key(of: name)).flatMap { NodeRecord($0) }
    }

    // MARK: Services

    /// Lazy, so that a list that reaches `ResponseLimit` does not parse the remaining entries.
    private func items(_ entries: [Entry], _ tenant: Namespace) -> AnySequence<Item> {
        // Look up each node only once.
        var known: [String: NodeRecord?] = [:]
        // A lazy `compactMap` over a collection may run its closure twice for an element.
        let items = AnySequence(entries).lazy.compactMap { entry -> Item? in
            guard let record = ServiceRecord(entry) else { return nil }
            let registered = known[record.node] ?? registeredNode(record.node, tenant)
            known[record.node] = .some(registered)
            // An unregistered node is known only from its services.
            let node = registered ?? NodeRecord(name: record.node, address: record.nodeAddress)
            return Item(record: record, node: node, entry: entry)
        }
        return AnySequence(items)
    }

    private func items(onNode name: String, _ tenant: Namespace) -> AnySequence<Item> {
        let name = name.lowercased()
        return items(
            registry.instances(namespace: tenant).filter { ServiceRecord.node(of: $0).lowercased() == name }, tenant)
    }

    /// The most nodes that a service query watches individually. With more, it watches all nodes.
    private static let nodesFollowed = 64

    /// Returns the topics that a service query depends on: its instances and their nodes.
    func topics(ofService name: String, _ tenant: Namespace) -> [ChangeIndex.Topic] {
        var nodes: Set<String> = []
        for entry in registry.instances(namespace: tenant, ofServiceInAnyCase: name) {
            nodes.insert(ServiceRecord.node(of: entry).lowercased())
            if nodes.count > Self.nodesFollowed { break }
        }
        let service = ChangeIndex.Topic.service(tenant, name.lowercased())
        return [service] + (nodes.count > Self.nodesFollowed ? [.nodes(tenant)] : nodes.map { .node(tenant, $0) })
    }

    /// Returns the instances of the service in the path, filtered by `?tag=` and `?node-meta=`.
    private func items(_ request: ConsulRequest) -> some Sequence<Item> {
        let (tags, meta) = (request.values("tag"), request.values("node-meta"))
        let entries = registry.instances(namespace: request.namespace, ofServiceInAnyCase: request.name)
        return items(entries, request.namespace).lazy
            .filter { item in tags.allSatisfy(item.record.tags.contains) && has(item.node, meta) }
    }

    /// Responds with all service names, each with the union of its instances' tags.
    func services(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let meta = request.values("node-meta")
        var names: [(name: String, tags: [String])] = []
        var known: Set<String> = []
        func add(_ name: String, _ tags: [String]) {
            // Instances are ordered by service.
            if names.last?.name.isExactly(name) != true {
                names.append((name, []))
                known = []
            }
            for tag in tags where known.insert(tag).inserted { names[names.count - 1].tags.append(tag) }
        }
        let entries = registry.instances(namespace: request.namespace)
        if meta.isEmpty {
            for entry in entries { if let identity = entry.identity { add(identity.service, identity.tags) } }
        } else {
            for item in items(entries, request.namespace) where has(item.node, meta) {
                add(item.record.name, item.record.tags)
            }
        }
        return try .consul(
            fields: names.lazy.map { ($0.name, JSONValue.array($0.tags.map(JSONValue.string))) }, request)
    }

    func service(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try respond(items(request).lazy.map { $0.record.listed(on: $0.node, agent.datacenter, $0.indexes) }, request)
    }

    // MARK: Health

    func health(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let isPassing = try request.boolean("passing") ?? false
        let items = items(request).lazy.filter { !isPassing || $0.status == .passing }
        return try respond(
            items.map { item in
                JSONValue.object([
                    ("Node", item.node.rendered(agent.datacenter)), ("Service", item.record.rendered(item.indexes)),
                    ("Checks", .array(item.checks)),
                ])
            }, request)
    }

    /// Responds with a service's checks, excluding those of its nodes.
    func checks(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try respond(items(request).lazy.flatMap(serviceChecks), request)
    }

    private func serviceChecks(_ item: Item) -> [JSONValue] {
        item.record.shownChecks.map { $0.rendered(node: item.node.name, service: item.record, item.indexes) }
    }

    /// Responds with the checks of a node and of its services.
    func nodeChecks(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let items = items(onNode: request.name, request.namespace)
        let local = node(named: request.name, items, request.namespace).map(nodeLevelChecks) ?? []
        return try respond(checks(local, then: items), request)
    }

    private func checks(_ ofNodes: some Sequence<JSONValue>, then items: AnySequence<Item>) -> some Sequence<JSONValue>
    {
        // An agent's failure is stored with each of its services, and listed once.
        var failedNodes: Set<String> = []
        let ofItems = items.lazy.flatMap { item -> [JSONValue] in
            guard item.record.agentFailedSince != nil, failedNodes.insert(item.node.name).inserted else {
                return serviceChecks(item)
            }
            return [Check.agentFailure.rendered(node: item.node.name, service: nil, item.indexes)] + serviceChecks(item)
        }
        return [AnySequence(ofNodes), AnySequence(ofItems)].joined()
    }

    private func nodeLevelChecks(_ node: NodeRecord) -> [JSONValue] {
        node.checks.map { $0.rendered(node: node.name, service: nil, NodeRecord.indexes(of: node.entry)) }
    }

    /// Responds with all checks that have a status; `any` matches every status.
    func state(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let nodes = registeredNodes(request.namespace).values.sorted { $0.name < $1.name }
        let items = items(registry.instances(namespace: request.namespace), request.namespace)
        let checks = checks(AnySequence(nodes).lazy.flatMap(nodeLevelChecks), then: items)
        let wanted = request.name
        return try respond(
            checks.lazy.filter { wanted == "any" || $0.member("Status")?.stringValue == wanted }, request)
    }

    private func respond(_ list: some Sequence<JSONValue>, _ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try .consul(list: list.lazy.filter(try request.filter()), request)
    }

    private func respond(
        fields: some Sequence<(String, JSONValue)>, _ request: ConsulRequest
    ) throws(APIError) -> HTTPResponse {
        let matches = try request.filter()
        return try .consul(fields: fields.lazy.filter { matches($0.1) }, request)
    }

    // MARK: The agent

    /// Returns the services registered at this agent.
    func localServices(_ tenant: Namespace) -> AnySequence<ServiceRecord> {
        localServices(among: registry.instances(namespace: tenant))
    }

    func localServices(among entries: [Entry]) -> AnySequence<ServiceRecord> {
        let local = entries.filter {
            $0.instance?.origin == ServiceRecord.origin && ServiceRecord.node(of: $0) == agent.node
        }
        return AnySequence(AnySequence(local).lazy.compactMap { ServiceRecord($0) })
    }

    func agentServices(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try respond(fields: localServices(request.namespace).lazy.map { ($0.id, rendered($0)) }, request)
    }

    func agentService(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let storeID = ServiceRecord.storeID(node: agent.node, id: request.name)
        guard let entry = registry.entry(namespace: request.namespace, id: storeID), let record = ServiceRecord(entry)
        else { throw ConsulChanges.unknown(service: request.name) }
        return try .consul(rendered(record), request)
    }

    private func rendered(_ record: ServiceRecord) -> JSONValue {
        record.rendered([("Datacenter", .string(agent.datacenter))])
    }

    func agentChecks(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let local =
            registry.entry(namespace: request.namespace.with(.consul), key: NodeRecord.key(of: agent.node))
            .flatMap { NodeRecord($0) }?.checks ?? []
        let ofNode = local.map { ($0.id, $0.rendered(node: agent.node, service: nil, [])) }
        let ofServices = localServices(request.namespace).lazy.flatMap { record in
            record.shownChecks.map { ($0.id, $0.rendered(node: agent.node, service: record, [])) }
        }
        return try respond(fields: [AnySequence(ofNode), AnySequence(ofServices)].joined(), request)
    }
}
