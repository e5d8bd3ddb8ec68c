package import APISupport
package import HTTPServer
package import Metrics
package import RegistryStore
package import ServerRuntime

/// The Eureka API on top of the store, in two dialects: Netflix's server (`/eureka`, `/eureka/v2`) and Amalgam8's
/// registry (`/api/eureka/{token}/v2`).
package struct EurekaAPI: Sendable {
    private static let notReady = "The registry is not ready"

    private let changes: InstanceChanges
    private let lists: EurekaLists
    private let baseDialect: any APIDialect

    /// - Parameters:
    ///   - writer: Applies writes: the registry, or the external store that it mirrors.
    ///   - dialect: The dialect of the Amalgam8 API.
    ///   - responses: The cache that the APIs share; nil creates one for this API.
    package init(
        registry: Registry, writer: any RegistryWriter, leases: LeasePolicy, dialect: any APIDialect,
        clock: RegistryClock = .system, memory: MemoryPlan = .unlimited, responses: ResponseCache? = nil
    ) {
        let lists: EurekaLists = EurekaLists(
            registry: registry, clock: clock, responses: responses ?? ResponseCache(registry: registry),
            maxBytes: memory.bytes(for: .eurekaLists),
            maxDeltaBytes: memory.scaled(DeltaLog.maxBytes, like: .eurekaLists))
        self.init(InstanceChanges(registry: registry, writer: writer, leases: leases), lists, dialect: dialect)
    }

    init(_ changes: InstanceChanges, _ lists: EurekaLists, dialect: any APIDialect) {
        self.changes = changes
        self.lists = lists
        baseDialect = dialect
    }

    /// The metrics of the change log behind `apps/delta`, of the cache behind `apps`, and of the indexes.
    package func metrics() -> [MetricFamily] { lists.metrics() }

    var vips: VIPDirectory { lists.vipOwners }

    /// The path prefix of a dialect's routes.
    private struct Mount {
        let prefix: String
        let dialect: Dialect
        let httpDialect: any APIDialect
        /// The number of path parameters in the prefix.
        var prefixParameterCount = 0
    }

    private typealias Handler = @Sendable (EurekaRequest) async throws(APIError) -> HTTPResponse

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        let netflix = NetflixDialect(base: baseDialect)
        let mounts = [
            Mount(prefix: "/eureka", dialect: .netflix, httpDialect: netflix),
            Mount(prefix: "/eureka/v2", dialect: .netflix, httpDialect: netflix),
            Mount(
                prefix: "/api/eureka/{token}/v2", dialect: .amalgam8,
                httpDialect: TokenPathDialect(base: baseDialect, hasToken: true), prefixParameterCount: 1),
            // An empty token segment means no token.
            Mount(
                prefix: "/api/eureka//v2", dialect: .amalgam8,
                httpDialect: TokenPathDialect(base: baseDialect, hasToken: false)),
        ]
        for mount in mounts {
            addCommonRoutes(mount, to: &routes)
            if mount.dialect == .netflix { addNetflixRoutes(mount, to: &routes) }
        }
        routes.declare("EurekaGetInstance", "EurekaFindInstance", reading: .oneEntry())
        // The name is the last parameter, which in one mount follows the token.
        let name: Operation.ReadService = { $0.parameters[$0.parameters[1].isEmpty ? 0 : 1] }
        routes.declare("EurekaGetApplication", readingService: name)
        routes.declare("EurekaListVIP", "EurekaListSecureVIP", readingService: name, isAlias: true)
        routes.declare("EurekaRegister", registering: .lastPathSegment)
    }

    /// - Parameters:
    ///   - cached: The kind of the operation's responses in the response cache, if they are cached.
    ///   - fastPath: Responds on the event loop without waiting for a lock, or returns nil to let `handle` run.
    private func add(
        _ method: RequestMethod, _ path: String, _ name: String, _ mount: Mount,
        isList: Bool = false, cached: EurekaRequest.CachedList? = nil, to routes: inout RouteTable<Operation>,
        _ handle: @escaping Handler, fastPath: (@Sendable (EurekaRequest) -> HTTPResponse?)? = nil
    ) {
        let (dialect, prefixParameterCount) = (mount.dialect, mount.prefixParameterCount)
        let operation = Operation("Eureka\(name)", access: .tenant, dialect: mount.httpDialect) { invocation in
            let request = EurekaRequest(invocation, dialect, skipping: prefixParameterCount)
            if let cached, let response = lists.immediateResponse(cached, request) { return .now(.success(response)) }
            if let response = fastPath?(request) { return .now(.success(response)) }
            return .later {
                do throws(APIError) {
                    try changes.writer.checkContent(failing: Self.notReady)
                    return .success(try await handle(request))
                } catch {
                    return .failure(error)
                }
            }
        }.alsoForScopedTokens
        // Netflix's server is built on JAX-RS, which ignores a trailing slash. Amalgam8 allows one only on /apps.
        for suffix in dialect == .netflix || path == "/apps" ? ["", "/"] : [""] {
            routes.add(method, mount.prefix + path + suffix, isList ? operation.cancelOnDisconnect : operation)
        }
    }

    private func addCommonRoutes(_ mount: Mount, to routes: inout RouteTable<Operation>) {
        add(.post, "/apps/{app}", "Register", mount, to: &routes) { request throws(APIError) in
            try await register(request, with: changes)
            return HTTPResponse(status: .noContent)
        }
        add(.get, "/apps", "ListApplications", mount, isList: true, to: &routes) { request throws(APIError) in
            try await lists.all(request)
        }
        add(.get, "/apps/{app}", "GetApplication", mount, isList: true, cached: .application, to: &routes) {
            request throws(APIError) in
            try await lists.application(request) { changes.services(request) }
        }
        add(.get, "/apps/{app}/{id}", "GetInstance", mount, to: &routes) { request throws(APIError) in
            let view = try await changes.findOrFetch(request, failing: "Failed to look up the instance")
            guard let view else { throw InstanceChanges.unknown(.notFound) }
            return lists.instance(request, view)
        }
        add(.put, "/apps/{app}/{id}", "Renew", mount, to: &routes) { request throws(APIError) in
            try await changes.renew(request)
            return HTTPResponse(status: .ok)
        } fastPath: {
            changes.tryRenew($0) ? HTTPResponse(status: .ok) : nil
        }
        add(.delete, "/apps/{app}/{id}", "Deregister", mount, to: &routes) { request throws(APIError) in
            try await changes.cancel(request)
            return HTTPResponse(status: .ok)
        }
        add(.put, "/apps/{app}/{id}/status", "SetStatus", mount, to: &routes) { request throws(APIError) in
            try await changes.setStatus(request)
            return HTTPResponse(status: .ok)
        }
        add(.get, "/instances/{id}", "FindInstance", mount, to: &routes) { request throws(APIError) in
            guard let view = try await lists.findInstance(request) else { throw InstanceChanges.unknown(.notFound) }
            return lists.instance(request, view)
        }
        add(.get, "/vips/{vip}", "ListVIP", mount, isList: true, cached: .vip, to: &routes) {
            request throws(APIError) in
            try await lists.vip(request, isSecure: false)
        }
    }

    private func addNetflixRoutes(_ mount: Mount, to routes: inout RouteTable<Operation>) {
        add(.get, "/apps/delta", "ListChanges", mount, to: &routes) { request throws(APIError) in
            try await lists.changes(request)
        }
        add(.get, "/svips/{vip}", "ListSecureVIP", mount, isList: true, cached: .secureVIP, to: &routes) {
            request throws(APIError) in
            try await lists.vip(request, isSecure: true)
        }
        add(.delete, "/apps/{app}/{id}/status", "RemoveStatus", mount, to: &routes) { request throws(APIError) in
            try await changes.removeStatus(request)
            return HTTPResponse(status: .ok)
        }
        add(.put, "/apps/{app}/{id}/metadata", "SetMetadata", mount, to: &routes) { request throws(APIError) in
            try await changes.setMetadata(request)
            return HTTPResponse(status: .ok)
        }
    }
}

extension EurekaAPI: InstanceStatusEditor {
    package var instanceOrigin: String { EurekaInstance.origin }

    package var selectableStatuses: [String] { EurekaInstance.statuses.filter { $0 != "UNKNOWN" } }

    /// Sets a status override, as `PUT /eureka/apps/{app}/{id}/status` does.
    package func setStatus(
        _ status: String, service: String, id: String, in namespace: Namespace
    ) async throws(APIError) {
        try changes.writer.checkContent(failing: Self.notReady)
        let call = HTTPCall(method: .put, target: "/?value=\(URLText.encodePathSegment(status))")
        let invocation = Invocation(call: call, namespace: namespace, parameters: PathParameters([service, id]))
        try await changes.setStatus(EurekaRequest(invocation, .netflix, skipping: 0))
    }
}
