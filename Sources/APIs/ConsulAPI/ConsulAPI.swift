package import APISupport
import HTTPServer
package import HealthChecks
import JSON
package import RegistryStore

/// The Consul API on top of the store: agent, catalog, health, KV and sessions.
package struct ConsulAPI: Sendable {
    /// Signs a message with a key that only this node has.
    package typealias CheckSigner = @Sendable (_ message: [UInt8]) -> String

    let agent: ConsulAgent
    let changes: ConsulChanges
    let catalog: ConsulCatalog
    let keys: KeyValues
    let index: ChangeIndex
    let inventory: AgentInventory
    let checks: AgentChecks
    let recovery: AgentRecovery
    let membership: NodeMembership
    let targetPolicy: TargetPolicy
    private let writer: any RegistryWriter
    let dialect: ConsulDialect
    let roundTrips: @Sendable () async -> [String: Int64]

    /// - Parameters:
    ///   - writer: Applies writes: the registry, or the external store that it mirrors.
    ///   - dialect: The listener's default dialect.
    ///   - requiresTokens: Whether credentials select the request's namespace.
    ///   - supportsConditionalWrites: Whether conditional writes are safe. False in a gossip cluster.
    ///   - maxWaiting: The maximum number of concurrent blocking queries.
    ///   - checkSigner: Required when clients can write the store directly; see `CheckRegistrants`.
    ///   - scheduler: The server's scheduler, which runs the probes.
    ///   - membership: The status of other nodes. The default is that of a standalone node.
    ///   - roundTrips: Returns the round-trip times to other nodes, by node name.
    package init(
        registry: Registry, writer: any RegistryWriter, agent: ConsulAgent, dialect: any APIDialect,
        requiresTokens: Bool, supportsConditionalWrites: Bool = true, maxWaiting: Int = 16_384,
        checkSigner: CheckSigner? = nil, scheduler: any ProbeScheduling = CheckScheduler(),
        membership: NodeMembership? = nil, clock: RegistryClock = .system,
        roundTrips: @escaping @Sendable () async -> [String: Int64] = { [:] }
    ) {
        self.roundTrips = roundTrips
        self.agent = agent
        self.writer = writer
        changes = ConsulChanges(
            registry: registry, writer: writer, agent: agent,
            registrants: CheckRegistrants(node: agent.node, sign: checkSigner), clock: clock)
        catalog = ConsulCatalog(registry: registry, agent: agent)
        keys = KeyValues(registry: registry, writer: writer, supportsConditionalWrites: supportsConditionalWrites)
        index = ChangeIndex(registry: registry, maxWaiting: maxWaiting)
        self.membership = membership ?? .standalone(agent.node)
        targetPolicy = scheduler.policy
        inventory = AgentInventory(registry: registry, index: index, node: agent.node, clock: clock)
        checks = AgentChecks(changes: changes, inventory: inventory, scheduler: scheduler)
        recovery = AgentRecovery(changes: changes, inventory: inventory, membership: self.membership)
        self.dialect = ConsulDialect(base: dialect, requiresTokens: requiresTokens)
    }

    typealias Handler = @Sendable (ConsulRequest) async throws(APIError) -> HTTPResponse

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        addCatalogRoutes(to: &routes)
        addAgentRoutes(to: &routes)
        addKeyRoutes(to: &routes)
        // Unknown `/v1` paths get Consul's error format rather than the listener's.
        let error = dialect.error(for: .noRoute)
        let unknown = Operation("ConsulNotFound", access: .open, dialect: dialect) { _ in .now(.failure(error)) }
        routes.add(nil, "/v1/{path...}", unknown)
    }

    private func add(
        _ method: RequestMethod, _ pattern: String, _ name: String, to routes: inout RouteTable<Operation>,
        _ handle: @escaping Handler
    ) {
        let operation = Operation("Consul\(name)", access: .tenant, dialect: dialect) { invocation in
            let work: @Sendable () async -> Operation.Outcome = {
                do throws(APIError) {
                    let request = try ConsulRequest(invocation, datacenter: agent.datacenter)
                    try writer.checkContent(failing: "The registry is not ready")
                    return .success(try await handle(request))
                } catch {
                    return .failure(error)
                }
            }
            // A read may block, so it is cancelled when the client disconnects. A write always runs to completion.
            return method == .get ? .longPoll(work) : .later(work)
        }
        routes.add(method, pattern, operation)
    }

    /// The number of active checks that this node runs.
    package var checkCount: Int { checks.count }

    package var counts: ConsulStatistics { index.counts }

    // MARK: The catalog

    private func addCatalogRoutes(to routes: inout RouteTable<Operation>) {
        typealias Topic = ChangeIndex.Topic
        let catalog = catalog
        /// Adds a route that supports blocking queries. `missing` is the error message for an empty name in the path.
        func read(
            _ pattern: String, _ name: String, needing missing: String? = nil,
            _ topics: @escaping @Sendable (ConsulRequest) -> [Topic],
            _ evaluate: @escaping @Sendable (ConsulRequest) throws(APIError) -> HTTPResponse
        ) {
            add(.get, pattern, name, to: &routes) { request throws(APIError) in
                if let missing, request.name.isEmpty { throw APIError(.badRequest, missing, detail: "") }
                let response = try await index.respond(request, { topics(request) }) { () throws(APIError) in
                    try evaluate(request)
                }
                return try await nearestFirst(response, to: request, by: evaluate)
            }
        }
        let ofService: @Sendable (ConsulRequest) -> [Topic] = { catalog.topics(ofService: $0.name, $0.namespace) }
        let ofNode: @Sendable (ConsulRequest) -> [Topic] = {
            let name = $0.name.lowercased()
            return [.node($0.namespace, name), .instances($0.namespace, onNode: name)]
        }
        read(
            "/v1/catalog/services", "ListServices",
            { [.services($0.namespace)] + ($0.has("node-meta") ? [.nodes($0.namespace)] : []) }, catalog.services)
        read("/v1/catalog/nodes", "ListNodes", { [.nodes($0.namespace), .services($0.namespace)] }, catalog.nodes)
        read(
            "/v1/catalog/service/{name...}", "GetService", needing: "Missing service name", ofService, catalog.service)
        read("/v1/catalog/node/{name...}", "GetNode", needing: "Missing node name", ofNode, catalog.node)
        read(
            "/v1/catalog/node-services/{name...}", "GetNode", needing: "Missing node name", ofNode,
            catalog.nodeServices)
        read("/v1/health/service/{name...}", "GetHealth", needing: "Missing service name", ofService, catalog.health)
        read("/v1/health/checks/{name...}", "GetChecks", needing: "Missing service name", ofService, catalog.checks)
        read("/v1/health/node/{name...}", "GetNodeChecks", needing: "Missing node name", ofNode, catalog.nodeChecks)
        read(
            "/v1/health/state/{name...}", "GetState", needing: "Missing check state", { [.everything($0.namespace)] },
            catalog.state)
        let datacenter = agent.datacenter
        add(.get, "/v1/catalog/datacenters", "ListDatacenters", to: &routes) { request throws(APIError) in
            try .consul(.array([.string(datacenter)]), request)
        }
        add(.put, "/v1/catalog/register", "CatalogRegister", to: &routes) { request throws(APIError) in
            try await register(request)
        }
        add(.put, "/v1/catalog/deregister", "CatalogDeregister", to: &routes) { request throws(APIError) in
            try await deregister(request)
        }
    }

    private func addKeyRoutes(to routes: inout RouteTable<Operation>) {
        let keys = keys
        add(.get, "/v1/kv/{key...}", "GetKey", to: &routes) { request throws(APIError) in
            try await index.respond(request, { keys.topics(request) }) { () throws(APIError) in
                try keys.respond(request)
            }
        }
        add(.put, "/v1/kv/{key...}", "PutKey", to: &routes) { request throws(APIError) in try await keys.put(request) }
        add(.delete, "/v1/kv/{key...}", "DeleteKey", to: &routes) { request throws(APIError) in
            try await keys.delete(request)
        }
        let node = agent.node
        add(.put, "/v1/session/create", "CreateSession", to: &routes) { request throws(APIError) in
            try await keys.create(request, node: node)
        }
        add(.put, "/v1/session/renew/{id...}", "RenewSession", to: &routes) { request throws(APIError) in
            try await keys.renew(request)
        }
        add(.put, "/v1/session/destroy/{id...}", "DestroySession", to: &routes) { request throws(APIError) in
            try await keys.destroy(request)
        }
        add(.get, "/v1/session/info/{id...}", "GetSession", to: &routes) { request throws(APIError) in
            try keys.sessions(request) { $0.id == request.name }
        }
        add(.get, "/v1/session/node/{node...}", "ListSessions", to: &routes) { request throws(APIError) in
            try keys.sessions(request) { $0.node == request.name }
        }
        add(.get, "/v1/session/list", "ListSessions", to: &routes) { request throws(APIError) in
            try keys.sessions(request) { _ in true }
        }
    }

    // MARK: The agent

    private func addAgentRoutes(to routes: inout RouteTable<Operation>) {
        let catalog = catalog
        func add(_ method: RequestMethod, _ pattern: String, _ name: String, _ handle: @escaping Handler) {
            self.add(method, pattern, name, to: &routes) { request throws(APIError) in
                if method != .get { await recoverBeforeWrite() }
                return try await handle(request)
            }
        }
        add(.get, "/v1/agent/services", "AgentServices") { request throws(APIError) in
            try catalog.agentServices(request)
        }
        add(.get, "/v1/agent/checks", "AgentChecks") { request throws(APIError) in try catalog.agentChecks(request) }
        add(.get, "/v1/agent/service/{id...}", "AgentService") { request throws(APIError) in
            try catalog.agentService(request)
        }
        add(.get, "/v1/agent/self", "AgentSelf") { request throws(APIError) in try .consul(agent.described, request) }
        add(.get, "/v1/agent/members", "AgentMembers") { request throws(APIError) in
            try .consul(.array([agent.member]), request)
        }
        add(.put, "/v1/agent/service/register", "AgentRegister") { request throws(APIError) in
            try await registerAtAgent(request)
        }
        add(.put, "/v1/agent/service/deregister/{id...}", "AgentDeregister") { request throws(APIError) in
            try await deregisterAtAgent(request)
        }
        add(.put, "/v1/agent/service/maintenance/{id...}", "AgentMaintenance") { request throws(APIError) in
            let storeID = ServiceRecord.storeID(node: agent.node, id: request.name)
            return try await maintain(
                request, .service(storeID), id: Check.serviceMaintenance + request.name,
                name: Check.serviceMaintenanceName)
        }
        add(.put, "/v1/agent/maintenance", "AgentMaintenance") { request throws(APIError) in
            try await maintain(request, .node(agent.node), id: Check.nodeMaintenance, name: "Node Maintenance Mode")
        }
        add(.put, "/v1/agent/check/register", "AgentRegisterCheck") { request throws(APIError) in
            try await registerCheck(request)
        }
        add(.put, "/v1/agent/check/deregister/{id...}", "AgentDeregisterCheck") { request throws(APIError) in
            try await deregisterCheck(request)
        }
        for status in [Check.Status.passing, .warning, .critical] {
            let word = [Check.Status.passing: "pass", .warning: "warn", .critical: "fail"][status] ?? ""
            add(.put, "/v1/agent/check/\(word)/{id...}", "AgentCheck") { request throws(APIError) in
                try await set(status, request.value("note") ?? "", ofCheck: request.name, request)
            }
        }
        add(.put, "/v1/agent/check/update/{id...}", "AgentCheck") { request throws(APIError) in
            try await updateCheck(request)
        }
        add(.get, "/v1/agent/health/service/id/{id...}", "AgentHealth") { request throws(APIError) in
            try healthByID(request)
        }
        add(.get, "/v1/agent/health/service/name/{name...}", "AgentHealth") { request throws(APIError) in
            try healthByName(request)
        }
        let leader = JSONValue.string(agent.serverAddress)
        add(.get, "/v1/status/leader", "Leader") { request throws(APIError) in try .consul(leader, request) }
        add(.get, "/v1/status/peers", "Peers") { request throws(APIError) in try .consul(.array([leader]), request) }
    }
}
