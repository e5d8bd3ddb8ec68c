import DNSWire
import FeatureAPI
import HealthChecks
import JSON
import Logging
import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import HTTPAdmin
@testable import HTTPServer

/// A registry on a virtual clock with the HTTP APIs in front of it, called without sockets.
struct APIFixture {
    let clock = VirtualClock()
    let registry: Registry
    let counters = HTTPCounters()
    let router: Router

    init(
        limits: RegistryLimits = RegistryLimits(), leases: LeasePolicy = LeasePolicy(),
        feed: EventFeed.Settings = EventFeed.Settings(),
        operations: StatusProviders = StatusProviders(),
        writer: ((Registry) -> any RegistryWriter)? = nil,
        cluster: any ClusterControl = NoCluster(), names: DNSNames? = nil,
        authenticator: any Authenticator = OpenAuthenticator(), rules: RequestRules = RequestRules(),
        maxIndexBytes: Int = 1 << 20
    ) throws {
        let domain = try OwnerName("skydns.local")
        registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: domain), node: "n1", origin: 1, limits: limits,
            clock: clock.registryClock)
        let writer: any RegistryWriter = writer?(registry) ?? registry
        // The service does not run, so no probes are sent.
        let health = HealthService(registry: registry, writer: writer, clock: clock.registryClock)
        var routes = RouteTable<Operation>()
        InstancesAPI(
            registry: registry, writer: writer, leases: leases,
            feed: EventFeed(registry: registry, counters: counters, settings: feed, names: names), names: names,
            health: health, maxIndexBytes: maxIndexBytes
        ).addRoutes(to: &routes)
        HealthAPI(registry: registry, writer: writer, health: health).addRoutes(to: &routes)
        PoliciesAPI(registry: registry, writer: writer, maxPolicies: 3).addRoutes(to: &routes)
        DefinitionsAPI(registry: registry, writer: writer).addRoutes(to: &routes)
        OperationsAPI(
            registry: registry, build: OperationsAPI.Build(version: "1.2.3", revision: "abc"), providers: operations,
            clock: clock.registryClock
        ).addRoutes(to: &routes)
        var settings = ClusterAPI.Settings()
        settings.feed = feed
        ClusterAPI(control: cluster, counters: counters, settings: settings).addRoutes(to: &routes)
        router = TestRouter.make(
            routes, counters: counters, clock: clock.registryClock, authenticator: authenticator, rules: rules)
    }

    /// Sends a request, with an optional JSON body.
    func sendRequest(
        _ method: RequestMethod, _ target: String, _ body: String? = nil, headers: HTTPFields = [:],
        from origin: HTTPCall.Origin = HTTPCall.Origin()
    ) async -> HTTPResponse {
        var headers = headers
        if body != nil, headers[.contentType] == nil { headers[.contentType] = "application/json" }
        headers[.host] = "regdns:8080"
        return await router.respond(
            to: HTTPCall(
                method: method, target: target, headers: headers, body: Array((body ?? "").utf8), origin: origin))
    }

    /// Registers an instance and returns its ID.
    func register(_ service: String, _ value: String, _ more: String = "") async throws -> String {
        let answer = await sendRequest(.post, "/api/v1/instances", Self.body(service, value, more))
        try #require(answer.status == .created, "\(answer.text)")
        return try #require(JSONValue.parse(answer.bytes).member("id")?.stringValue)
    }

    /// Returns a registration body. `more` must start with a comma.
    static func body(_ service: String, _ value: String, _ more: String = "") -> String {
        #"{"service_name":"\#(service)","endpoint":{"type":"tcp","value":"\#(value)"}\#(more)}"#
    }

    /// Lists the instances and returns their sorted IDs.
    func ids(_ query: String = "") async throws -> [String] {
        let answer = await sendRequest(.get, "/api/v1/instances" + query)
        try #require(answer.status == .ok, "\(answer.text)")
        let list = try JSONValue.parse(answer.bytes).member("instances")?.arrayValue ?? []
        return list.compactMap { $0.member("id")?.stringValue }.sorted()
    }

    /// Returns the value at a dot-separated path in the response to a GET request, as JSON text.
    func field(_ path: String, of target: String, headers: HTTPFields = [:]) async throws -> String? {
        let document: JSONValue? = try JSONValue.parse(await sendRequest(.get, target, headers: headers).bytes)
        let value = path.split(separator: ".").reduce(document) { $0?.member(String($1)) }
        return value.map { $0.stringValue ?? String(decoding: $0.serialized(), as: UTF8.self) }
    }

    /// Writes a value as the etcd API would.
    func put(
        _ key: String, _ value: String, lease: LeaseRequest = .permanent, in namespace: Namespace = .default
    ) throws {
        try registry.apply([
            .put(namespace: namespace, key: Array(key.utf8), value: .bytes(Array(value.utf8)), lease: lease)
        ])
    }
}
