import DNSWire
import HTTPAdmin
import HealthChecks
import JSON
import Logging
import RegdnsTestKit
import RegistryStore
import ServerRuntime
import Testing

@testable import APISupport
@testable import ConsulAPI
@testable import HTTPServer

/// A store on a virtual clock with the Consul API and the HTTP API, called without sockets.
struct ConsulFixture {
    let clock: VirtualClock
    let scheduler = FakeScheduler()
    let registry: Registry
    let api: ConsulAPI
    let router: Router

    init(
        authenticator: any Authenticator = OpenAuthenticator(), requiresTokens: Bool = false,
        limits: RegistryLimits = RegistryLimits(), checkSigner: ConsulAPI.CheckSigner? = nil,
        maxWaiting: Int = 100, origin: UInt64 = 1, node: String = "n1",
        membership: NodeMembership? = nil, clock: VirtualClock = VirtualClock(), registry: Registry? = nil,
        memory: MemoryPlan = .unlimited, writer: ((Registry) -> any RegistryWriter)? = nil
    ) throws {
        self.clock = clock
        let counters = HTTPCounters()
        let dialect = Amalgam8Dialect(clock: clock.registryClock)
        var limits = limits
        limits.apis = [.consul]
        let registry =
            try registry
            ?? Registry(
                layout: KeyLayout(prefix: "skydns", domain: OwnerName("skydns.local")), node: node, origin: origin,
                limits: limits, clock: clock.registryClock)
        self.registry = registry
        var routes = RouteTable<APISupport.Operation>()
        InstancesAPI(
            registry: registry, writer: registry, leases: LeasePolicy(),
            feed: EventFeed(registry: registry, counters: counters)
        ).addRoutes(to: &routes)
        api = ConsulAPI(
            registry: registry, writer: writer?(registry) ?? registry,
            agent: ConsulAgent(node: node, address: "10.0.0.1", version: "1"), dialect: dialect,
            requiresTokens: requiresTokens, maxWaiting: maxWaiting, checkSigner: checkSigner,
            running: RunningChecks(scheduler: scheduler, clock: clock.registryClock), membership: membership,
            clock: clock.registryClock, memory: memory, roundTrips: { ["Far": 900, "mid": 20] })
        api.addRoutes(to: &routes)
        PrometheusAPI(registry: registry, writer: registry, cache: api.index.cache).addRoutes(to: &routes)
        router = Router(
            routes: routes, dialect: dialect, authenticator: authenticator, counters: counters,
            warnings: WarningLimiter(now: { 0 }), logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    func send(
        _ method: RequestMethod, _ target: String, _ body: String? = nil, headers: HTTPFields = [:],
        peer: String? = nil
    ) async -> HTTPResponse {
        await router.respond(
            to: HTTPCall(
                method: method, target: target, headers: headers, body: Array((body ?? "").utf8),
                origin: .init(peer: peer)))
    }

    /// Sends a PUT request that must succeed.
    func put(_ target: String, _ body: String? = nil) async throws {
        let response = await send(.put, target, body)
        try #require(response.status == .ok, "\(target): \(response.text)")
    }

    func register(_ body: String) async throws { try await put("/v1/agent/service/register", body) }

    func json(_ target: String) async throws -> JSONValue {
        let response = await send(.get, target)
        try #require(response.status == .ok, "\(target): \(response.text)")
        return try JSONValue.parse(response.bytes)
    }

    func index(_ target: String) async throws -> Int64 {
        try #require(await send(.get, target).headers[.consulIndex].flatMap { Int64($0) })
    }

    /// Runs the background task for checks and blocking queries for the duration of `body`.
    func following<Value: Sendable>(_ body: @Sendable () async throws -> Value) async throws -> Value {
        let task = Task { await api.follow { Issue.record("\($0)") } }
        defer { task.cancel() }
        return try await body()
    }

    /// Does the agent's pending work on its own services, as `runChecks` would.
    func reconcile() async {
        for _ in 0..<3 {
            api.inventory.refresh()
            await api.reconcileChanged()
        }
    }

    /// Reports a transition of every active check, and lets the agent store it.
    func probe(_ state: HealthState, _ output: String = "probed") async {
        await reconcile()
        scheduler.report(state, output)
        await reconcile()
    }

    func entry(_ id: String = "n1:web") -> Entry? { registry.entry(namespace: .default, id: id) }

    /// Merges the other node's writes into this node's store.
    func merge(from other: ConsulFixture) throws {
        var session = registry.beginSession()
        var source = other.registry.openSync(to: session.context)
        while let page = other.registry.nextPage(of: &source) { try registry.receive(page, in: &session) }
    }

    /// Waits until a condition is true. The test's time limit applies if it never is.
    func until(_ isTrue: () async throws -> Bool) async throws {
        while try await !isTrue() { await Task.yield() }
    }
}

extension HTTPResponse {
    var text: String { String(decoding: bytes, as: UTF8.self) }
}

extension JSONValue {
    /// Returns the value at a space-separated path of field names and indexes.
    func at(_ path: String) -> JSONValue? {
        path.split(separator: " ").reduce(self as JSONValue?) { value, part in
            guard let index = Int(part), let elements = value?.arrayValue else { return value?.member(String(part)) }
            return index < elements.count ? elements[index] : nil
        }
    }

    var count: Int { arrayValue?.count ?? -1 }
}
