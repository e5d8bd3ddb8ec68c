package import APISupport
import DNSServer
import HTTPServer
package import HealthChecks
package import RegistryStore
package import ServerRuntime

/// The Consul API on top of the store: agent, catalog, health, KV and sessions.
package struct ConsulAPI: Sendable {
    /// Signs a message with a key that only this node has.
    package typealias CheckSigner = @Sendable (_ message: [UInt8]) -> String

    let agent: ConsulAgent
    let changes: ConsulChanges
    let catalog: ConsulCatalog
    let indexMemory: IndexMemory
    let keys: KeyValues
    let sessions: SessionMonitor
    let index: ChangeIndex
    let inventory: AgentInventory
    let checks: AgentChecks
    let recovery: AgentRecovery
    let reloader = AgentReloader()
    let membership: NodeMembership
    let memberMonitor: MemberMonitor
    let targetPolicy: TargetPolicy
    private let writer: any RegistryWriter
    let consistentReads: ConsistentReads?
    let dialect: ConsulDialect
    let roundTrips: @Sendable () async -> [String: Int64]

    /// - Parameters:
    ///   - writer: Applies writes: the registry, or the external store that it mirrors.
    ///   - dialect: The listener's default dialect.
    ///   - requiresTokens: Whether credentials select the request's namespace.
    ///   - supportsConditionalWrites: Whether conditional writes are safe. False in a gossip cluster.
    ///   - maxWaiting: The maximum number of concurrent blocking queries, which `memory` may reduce.
    ///   - checkSigner: Required when clients can write the store directly; see `CheckRegistrants`.
    ///   - running: The server's checks, to which the agent adds its own.
    ///   - membership: The status of other nodes. The default is that of a standalone node.
    ///   - consistentReads: Required for `?consistent` when the registry mirrors an etcd cluster.
    ///   - cache: The server's cache. Without it, the API has one of its own.
    ///   - roundTrips: Returns the round-trip times to other nodes, by node name.
    package init(
        registry: Registry, writer: any RegistryWriter, agent: ConsulAgent, dialect: any APIDialect,
        requiresTokens: Bool, supportsConditionalWrites: Bool = true, maxWaiting: Int = 16_384,
        checkSigner: CheckSigner? = nil, running: RunningChecks = RunningChecks(),
        membership: NodeMembership? = nil, clock: RegistryClock = .system,
        consistentReads: ConsistentReads? = nil, memory: MemoryPlan = .unlimited, cache: ResponseCache? = nil,
        roundTrips: @escaping @Sendable () async -> [String: Int64] = { [:] }
    ) {
        self.roundTrips = roundTrips
        self.agent = agent
        self.writer = writer
        self.consistentReads = consistentReads
        changes = ConsulChanges(
            registry: registry, writer: writer, agent: agent,
            registrants: CheckRegistrants(node: agent.node, sign: checkSigner), clock: clock)
        let cache: ResponseCache =
            cache ?? ResponseCache(registry: registry, maxBytes: memory.bytes(for: .consulResponses))
        indexMemory = IndexMemory(
            limit: memory.bytes(for: .consulResponses) / 2, metricPrefix: "regdns_consul_", of: "Consul API")
        catalog = ConsulCatalog(
            registry: registry, agent: agent,
            summary: CatalogSummary(of: registry, in: indexMemory), cache: cache)
        keys = KeyValues(
            registry: registry, writer: writer, supportsConditionalWrites: supportsConditionalWrites, clock: clock)
        index = ChangeIndex(
            registry: registry, maxWaiting: maxWaiting, sharesRevisions: !writer.takesSingleWrites, memory: memory,
            cache: cache)
        self.membership = membership ?? .standalone(agent.node)
        memberMonitor = MemberMonitor(changes: changes, membership: self.membership, cluster: agent.environment.cluster)
        agent.members.onChange { [weak index] in index?.membersChanged() }
        // Like the members, local results are not in the store, and every read of the catalog depends on them.
        registry.localHealth.observe { [weak index] _ in index?.membersChanged() }
        agent.environment.sites?.observe { [weak index] site, services in
            index?.remoteServicesChanged(services, in: site, now: clock.unixMilliseconds())
        }
        sessions = SessionMonitor(keys: keys, agent: agent, membership: self.membership)
        targetPolicy = running.scheduler.policy
        inventory = AgentInventory(
            registry: registry, index: index, node: agent.node, address: agent.address, clock: clock)
        checks = AgentChecks(changes: changes, inventory: inventory, running: running)
        recovery = AgentRecovery(changes: changes, inventory: inventory, membership: self.membership)
        self.dialect = ConsulDialect(base: dialect, requiresTokens: requiresTokens)
    }

    typealias Handler = @Sendable (ConsulRequest) async throws(APIError) -> HTTPResponse
    /// Responds on the event loop without waiting for a lock, or returns nil to let the handler run.
    typealias FastPath = @Sendable (ConsulRequest) -> HTTPResponse?

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        addCatalogRoutes(to: &routes)
        addCatalogWriteRoutes(to: &routes)
        addAgentRoutes(to: &routes)
        addMemberRoutes(to: &routes)
        addKeyRoutes(to: &routes)
        routes.declare("ConsulTransaction", reading: .list)
        routes.declare(
            "ConsulAgentService", "ConsulAgentSelf", "ConsulLeader", "ConsulPeers", "ConsulRaftConfiguration",
            "ConsulListDatacenters", reading: .oneEntry())
        let listsKeys: @Sendable (HTTPCall) -> Bool = { call in
            let options = QueryOptions(items: call.query.flatMap(URLText.queryItems) ?? [], headers: call.headers)
            return options.has("recurse") || options.has("keys")
        }
        routes.declare("ConsulGetKey", reading: .oneEntry(isList: listsKeys))
        // A client that misses its service at the agent registers it again.
        routes.declare(
            readsBeforeWrites: "ConsulAgentService", "ConsulAgentServices", "ConsulAgentChecks", "ConsulAgentHealth")
        routes.declare(Self.scopedOperations.map { "Consul" + $0 }, scopedTokens: .admitted)
        routes.declare(["ConsulTransaction"], scopedTokens: .admittedWithAnyMethod)
        routes.declare("ConsulAgentRegister", registering: .field(["Name"]))
        routes.declare("ConsulAgentRegisterCheck", registering: .field(["ServiceID"]))
        routes.declare("ConsulCatalogRegister", registering: .field(["Service", "Service"]))
        routes.declare(shortWrites: "ConsulAgentRegister", "ConsulCatalogRegister")
        // Unknown `/v1` paths get Consul's error format rather than the listener's.
        ConsulPath.addFallback(to: &routes, dialect: dialect)
    }

    /// - Parameter isCached: Whether `ChangeIndex.cachedResponse` may replace `handle`.
    func add(
        _ method: RequestMethod, _ pattern: String, _ name: String, isCached: Bool = false,
        to routes: inout RouteTable<Operation>, _ handle: @escaping Handler, fastPath: FastPath? = nil
    ) {
        let operation = Operation("Consul\(name)", access: .tenant, dialect: dialect) { invocation in
            agent.members.markInUse()
            let request: ConsulRequest
            do throws(APIError) {
                request = try ConsulRequest(
                    invocation, datacenter: agent.datacenter,
                    peerSites: agent.remoteDatacenters(for: invocation.namespace))
            } catch {
                return .now(.failure(error))
            }
            if let site = request.peerSite, let sites = agent.environment.sites {
                let remote = RemoteCatalog(site: site, sites: sites, index: index, clock: changes.clock)
                return .longPoll {
                    do throws(APIError) {
                        return .success(try await remote.respond(to: request, at: pattern))
                    } catch {
                        return .failure(error)
                    }
                }
            }
            if isCached, let response = index.cachedResponse(to: request) { return .now(.success(response)) }
            if let response = fastPath?(request) { return .now(.success(response)) }
            let work: @Sendable () async -> Operation.Outcome = {
                do throws(APIError) {
                    try writer.checkContent(failing: "The registry is not ready")
                    try await consistentReads?.catchUp(for: request, at: pattern)
                    guard method != .get else { return .success(try await handle(request)) }
                    return .success(try await write(request, by: handle))
                } catch {
                    return .failure(error)
                }
            }
            // A read may block, so it is cancelled when the client disconnects. A write always runs to completion.
            return method == .get ? .longPoll(work) : .later(work)
        }
        routes.add(method, pattern, operation)
    }

    /// Runs a request that may take several writes, and waits for the disk only after the last.
    private func write(_ request: ConsulRequest, by handle: Handler) async throws(APIError) -> HTTPResponse {
        // A registration may have started on an event loop, which must not wait for the inventory.
        if inventory.isBusy { await Task.yield() }
        let commit = DeferredCommit()
        let outcome: Operation.Outcome = await DeferredCommit.$current.withValue(commit) {
            do throws(APIError) {
                return .success(try await handle(request))
            } catch {
                return .failure(error)
            }
        }
        do throws(RegistryError) {
            try await commit.settle()
        } catch {
            throw APIError(ofConsul: error, failing: ConsulChanges.failure)
        }
        return try outcome.get()
    }

    /// The number of active checks that this node runs.
    package var checkCount: Int { checks.count }

    package var counts: ConsulStatistics { index.counts }
}
