import DNSWire
import HTTPAdmin
import HealthChecks
import JSON
import Logging
import Metrics
import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import EurekaAPI
@testable import HTTPServer

/// A store on a virtual clock with the Eureka API and the HTTP API, called without sockets.
struct EurekaFixture {
    let clock = VirtualClock()
    let registry: Registry
    let router: Router
    private let api: EurekaAPI
    /// A second API on the same store, without memory for caches or indexes.
    private var uncached: (api: EurekaAPI, router: Router)?

    /// - Parameter writer: Creates the writer that the Eureka API uses; nil writes to the registry directly.
    init(
        limits: RegistryLimits = RegistryLimits(), authenticator: any Authenticator = OpenAuthenticator(),
        writer: ((Registry) -> any RegistryWriter)? = nil, hasUncachedAPI: Bool = false
    ) throws {
        let counters = HTTPCounters()
        let dialect = Amalgam8Dialect(clock: clock.registryClock)
        registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "n1", origin: 1,
            limits: limits, clock: clock.registryClock)
        // The service does not run, so no probes are sent.
        let health = HealthService(registry: registry, writer: registry, clock: clock.registryClock)
        var routes = RouteTable<APISupport.Operation>()
        InstancesAPI(
            registry: registry, writer: registry, leases: LeasePolicy(),
            feed: EventFeed(registry: registry, counters: counters), health: health
        ).addRoutes(to: &routes)
        HealthAPI(registry: registry, writer: registry, health: health).addRoutes(to: &routes)
        func makeRouter(_ api: EurekaAPI) -> Router {
            var routes = routes
            api.addRoutes(to: &routes)
            return Router(
                routes: routes, dialect: dialect, authenticator: authenticator, counters: counters,
                warnings: WarningLimiter(now: { 0 }), logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        }
        api = EurekaAPI(
            registry: registry, writer: writer?(registry) ?? registry, leases: LeasePolicy(), dialect: dialect,
            clock: clock.registryClock)
        router = makeRouter(api)
        guard hasUncachedAPI else { return }
        let lists = EurekaLists(
            registry: registry, clock: clock.registryClock, responses: ResponseCache(registry: registry, maxBytes: 0),
            maxBytes: 0, maxDeltaBytes: DeltaLog.maxBytes)
        let second = EurekaAPI(
            InstanceChanges(registry: registry, writer: registry, leases: LeasePolicy()), lists, dialect: dialect)
        uncached = (second, makeRouter(second))
    }

    func metric(_ name: String, isCached: Bool = true) -> Double {
        (isCached ? api : uncached?.api)?.metrics().first { $0.name == name }?.samples.first?.value ?? .nan
    }

    func send(
        _ method: RequestMethod, _ target: String, _ body: String? = nil, headers: HTTPFields = [:],
        isCached: Bool = true
    ) async -> HTTPResponse {
        var headers = headers
        if body != nil, headers[.contentType] == nil { headers[.contentType] = "application/json" }
        headers[.host] = "regdns:8080"
        return await (isCached ? router : uncached?.router ?? router).respond(
            to: HTTPCall(method: method, target: target, headers: headers, body: Array((body ?? "").utf8)))
    }

    /// Registers an instance as JSON. `more` holds extra fields and starts with a comma.
    func register(_ app: String, _ id: String, _ more: String = "", at prefix: String = "/eureka") async throws {
        let response = await send(.post, "\(prefix)/apps/\(app)", Self.body(app, id, more))
        try #require(response.status == .noContent, "\(response.text)")
    }

    static func body(_ app: String, _ id: String, _ more: String = "") -> String {
        #"{"instance":{"instanceId":"\#(id)","hostName":"h1.example","app":"\#(app)","ipAddr":"10.1.0.1","#
            + #""vipAddress":"vip1,vip2","port":{"$":8080,"@enabled":"true"},"#
            + #""dataCenterInfo":{"name":"MyOwn"}\#(more)}}"#
    }

    /// Sends a GET request and parses the JSON response.
    func json(_ target: String) async throws -> JSONValue {
        let response = await send(.get, target, headers: [.accept: "application/json"])
        try #require(response.status == .ok, "\(response.text)")
        return try JSONValue.parse(response.bytes)
    }

    /// Returns an instance as Netflix clients see it; nil if it does not exist.
    func instance(_ app: String, _ id: String) async throws -> JSONValue? {
        let response = await send(.get, "/eureka/apps/\(app)/\(id)", headers: [.accept: "application/json"])
        return response.status == .ok ? try JSONValue.parse(response.bytes).member("instance") : nil
    }

    func status(_ app: String, _ id: String) async throws -> String? {
        try await instance(app, id)?.member("status")?.stringValue
    }
}

extension HTTPResponse {
    var text: String { String(decoding: bytes, as: UTF8.self) }

    var decompressed: [UInt8] {
        guard headers[.contentEncoding] == "gzip" else { return bytes }
        var (input, text): (ArraySlice<UInt8>, [UInt8]) = (bytes[...], [])
        let stream = Gzip.Stream(compressing: false)
        while let piece = stream.next(from: &input, isLast: true) { text += piece }
        return text
    }
}

extension JSONValue {
    /// Returns the value at a dot-separated path of field names and indexes.
    func at(_ path: String) -> JSONValue? {
        path.split(separator: ".").reduce(self as JSONValue?) { value, part in
            guard let index = Int(part) else { return value?.member(String(part)) }
            let elements = value?.arrayValue ?? []
            return index < elements.count ? elements[index] : nil
        }
    }
}
