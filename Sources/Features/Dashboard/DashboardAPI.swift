package import APISupport
package import DNSServer
package import FeatureAPI
package import HTTPServer
package import History
import JSON
package import RegistryStore

/// The web dashboard under `/ui/`.
///
/// Pages work without JavaScript. They read from the registry and the HTTP API, and all changes go through the API, so
/// a user has the same permissions as their token has there.
package struct DashboardAPI: Sendable {
    package typealias Failure = APIError

    /// The number of recent changes shown next to the service list.
    private static let recentChangeRows = 14

    /// The pages that are open to scoped tokens (see `Operation.ScopedTokens`).
    private static let scopedPages: Set<Link.Destination> = [
        .services, .service, .instance, .instances, .hosts, .host, .drains, .keys, .key, .records, .changes, .resolve,
        .cluster, .sources, .events, .register, .change, .undo, .traffic,
    ]

    let registry: Registry
    let api: InternalDispatcher
    let statusEditors: [any InstanceStatusEditor]
    private let dialect: DashboardDialect
    let serviceNames: @Sendable (String, Namespace) -> [String]
    let routingSource: ServiceRouting.Source
    let shares: @Sendable (Entry) -> [[UInt8]: Double]
    /// Locates instances. Without it, the service page does not group them.
    var served: ServedNames?
    /// Pages show instances as this node's DNS sees them, with the failures that it cannot store.
    let withheld: @Sendable () -> WithheldInstances
    let history: ChangeHistory?
    private let serviceIndex: LazyIndex<ServiceIndex>
    /// Exports the metrics of `serviceIndex`.
    let indexMemory: IndexMemory
    private let traffic: @Sendable () -> [QueryRate.Traffic]
    let externalKeys: @Sendable () async throws(Failure) -> Registry?

    /// - Parameters:
    ///   - api: Calls the HTTP API in process.
    ///   - statusEditors: The compatible APIs whose instances can have their status changed.
    ///   - serviceNames: Returns the DNS names that resolve to all instances of a service.
    ///   - routing: Returns which of a service's instances DNS returns, or nil if their namespace has no domain.
    ///   - shares: Returns the `PolicyEffects.shares` of an instance's service.
    ///   - traffic: Returns recent DNS traffic samples, newest last.
    ///   - externalKeys: With the etcd store, returns the copy of the cluster's keys outside the SkyDNS prefix.
    ///   - maxIndexBytes: The limit on the memory for the summaries of services.
    package init(
        registry: Registry, api: InternalDispatcher, statusEditors: [any InstanceStatusEditor],
        dialect: DashboardDialect,
        serviceNames: @escaping @Sendable (String, Namespace) -> [String] = { _, _ in [] },
        routing: @escaping @Sendable ([Entry]) -> [InstanceRouting]? = { _ in nil },
        shares: @escaping @Sendable (Entry) -> [[UInt8]: Double] = { _ in [:] },
        withheld: @escaping @Sendable () -> WithheldInstances = WithheldInstances.init,
        history: ChangeHistory? = nil, traffic: @escaping @Sendable () -> [QueryRate.Traffic] = { [] },
        externalKeys: @escaping @Sendable () async throws(Failure) -> Registry? = { nil },
        maxIndexBytes: Int = .max
    ) {
        self.registry = registry
        self.api = api
        self.statusEditors = statusEditors
        self.dialect = dialect
        self.serviceNames = serviceNames
        routingSource = routing
        self.shares = shares
        self.withheld = withheld
        self.history = history
        indexMemory = IndexMemory(limit: maxIndexBytes, metricPrefix: "regdns_dashboard_", of: "dashboard")
        serviceIndex = LazyIndex(ServiceIndex(registry), of: registry, in: indexMemory)
        self.traffic = traffic
        self.externalKeys = externalKeys
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        addOpenRoutes(to: &routes)
        addPages(to: &routes)
    }

    private func addOpenRoutes(to routes: inout RouteTable<Operation>) {
        func open(
            _ method: RequestMethod, _ pattern: String, _ name: String,
            _ handler: @escaping @Sendable (Invocation) throws(APIError) -> HTTPResponse
        ) {
            let operation = Operation(name, access: .open, dialect: dialect) { invocation in
                do throws(APIError) {
                    return .now(.success(try handler(invocation)))
                } catch {
                    return .now(.failure(error))
                }
            }
            routes.add(method, pattern, operation)
        }
        open(.get, "/ui", "Dashboard") { _ in .redirect(to: Link.Destination.services.rawValue) }
        open(.get, "/ui/assets/{name}", "DashboardAsset") { invocation throws(APIError) in
            guard let asset = Asset.named(invocation.parameters[0]) else {
                throw APIError(.notFound, "File not found", detail: "It may belong to another version of regdns.")
            }
            return asset.response(to: invocation.call)
        }
        open(.post, Link.Destination.signIn.rawValue, "SignIn") { invocation throws(APIError) in
            try SignIn.response(to: invocation.call)
        }
        open(.post, Link.Destination.signOut.rawValue, "SignOut") { invocation throws(APIError) in
            _ = try PostedForm(invocation.call)
            return SignIn.signOut(for: invocation.call)
        }
    }

    private func addPages(to routes: inout RouteTable<Operation>) {
        func add(
            _ method: RequestMethod, _ destination: Link.Destination,
            _ handle: @escaping @Sendable (PageRequest) async throws(APIError) -> HTTPResponse
        ) {
            let requiresTokens = dialect.requiresTokens
            let operation = Operation("Dashboard", access: .tenant, dialect: dialect) { (invocation) throws(APIError) in
                try ScopedAccess.require { _ throws(RegistryError) in
                    guard Self.scopedPages.contains(destination) else { throw .needsUnscopedToken("this page") }
                }
                return try await handle(PageRequest(invocation, requiresTokens: requiresTokens))
            }.alsoForScopedTokens
            // These two pages show why the node is not ready.
            let isOperational = destination == .cluster || destination == .sources
            routes.add(
                method, destination.rawValue, (isOperational ? operation.operational : operation).alsoForOperators)
        }
        add(.get, .services) { pageRequest throws(APIError) in try await services(pageRequest) }
        add(.get, .service) { pageRequest throws(APIError) in try await service(pageRequest) }
        add(.get, .instance) { pageRequest throws(APIError) in try await instance(pageRequest) }
        add(.get, .instances) { pageRequest throws(APIError) in try await instances(pageRequest) }
        add(.get, .hosts) { pageRequest in await hosts(pageRequest) }
        add(.get, .host) { pageRequest throws(APIError) in try await host(pageRequest) }
        add(.get, .drains) { pageRequest in await drains(pageRequest) }
        add(.get, .drain) { pageRequest throws(APIError) in try await drainConfirmation(pageRequest) }
        add(.post, .drain) { pageRequest throws(APIError) in try await drainHost(pageRequest) }
        add(.get, .undrain) { pageRequest throws(APIError) in try await undrainConfirmation(pageRequest) }
        add(.post, .undrain) { pageRequest throws(APIError) in try await undrain(pageRequest) }
        add(.get, .keys) { pageRequest in await keys(pageRequest) }
        add(.get, .key) { pageRequest throws(APIError) in try await key(pageRequest) }
        add(.get, .records) { pageRequest in await records(pageRequest) }
        add(.get, .changes) { pageRequest throws(APIError) in try await changes(pageRequest) }
        add(.get, .undo) { pageRequest throws(APIError) in try await undoConfirmation(pageRequest) }
        add(.post, .undo) { pageRequest throws(APIError) in try await undo(pageRequest) }
        add(.get, .resolve) { pageRequest throws(APIError) in await resolve(pageRequest) }
        add(.get, .traffic) { pageRequest in await trafficPage(pageRequest) }
        add(.get, .cluster) { pageRequest throws(APIError) in try await cluster(pageRequest) }
        add(.get, .sources) { pageRequest throws(APIError) in try await sources(pageRequest) }
        add(.get, .events) { pageRequest throws(APIError) in try await events(pageRequest) }
        add(.get, .register) { pageRequest throws(APIError) in try await registration(pageRequest) }
        add(.post, .register) { pageRequest throws(APIError) in try await register(pageRequest) }
        add(.get, .change) { pageRequest throws(APIError) in try await confirmation(pageRequest) }
        add(.post, .change) { pageRequest throws(APIError) in try await change(pageRequest) }
    }

    // MARK: Lists

    /// Returns the layout around a page's content. A page that `isLive` refreshes automatically, and `service` limits
    /// its event stream to one service.
    func page(
        _ pageRequest: PageRequest, _ title: String, _ destination: Link.Destination, isLive: Bool = true,
        service: String? = nil
    ) async -> Page {
        let status = pageRequest.canSeeServerData ? try? await api.document("/api/v1/status") : nil
        // An event stream covers one namespace, so operator pages poll instead.
        let events = isLive && pageRequest.visibility != .all ? Link(.events, ["service_name": service]) : nil
        return Page(
            pageRequest: pageRequest, server: .init(node: registry.node, status: status), title: title,
            destination: destination,
            events: events, isLive: isLive)
    }

    /// The namespaces to list: all of them for an operator who has not selected one, and otherwise the request's.
    func namespaces(_ pageRequest: PageRequest, of kind: Namespace.Kind = .registrations) -> [Namespace] {
        guard pageRequest.visibility == .all, pageRequest.untrimmed("ns").isEmpty else {
            return [pageRequest.namespace.with(kind)]
        }
        return kind == .registrations ? registry.serviceNamespaces() : registry.namespaces().filter { $0.kind == kind }
    }

    /// The namespaces that an operator's namespace field suggests. A tenant gets none.
    func namespaceSuggestions(_ pageRequest: PageRequest) -> [String] {
        guard pageRequest.visibility == .all else { return [] }
        let tenants = Set(
            registry.namespaces().filter { [.registrations, .consul, .records, .health].contains($0.kind) }
                .map(\.tenant))
        return Array(tenants.sortedIgnoringCase().prefix(FilterChoices.limit))
    }

    private func services(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        let filter = ListFilter(pageRequest)
        let list = try await ServiceList(registry, serviceIndex, namespaces(pageRequest), filter, withheld())
        // This page refreshes often, and must not wait for a peer that is failing.
        let changes: ChangeList = try await changeList(
            [("limit", "\(Self.recentChangeRows)")], in: pageRequest.listedNamespace, pageRequest, asksPeers: false)
        let page: Page = await page(pageRequest, "Services", .services)
        let store: String? = page.server.status?.member("facts")?.member("store")?.stringValue
        let content = ServicesPage(
            pageRequest: pageRequest, filter: filter,
            order: ListOrder(pageRequest, default: .health, or: [.name, .instances, .source, .namespace]), list: list,
            namespaces: namespaceSuggestions(pageRequest),
            changes: changes,
            traffic: pageRequest.canSeeServerData ? traffic() : [],
            members: pageRequest.canSeeServerData
                ? try? await api.document("/api/v1/cluster/members").elements("members") : nil,
            sources: pageRequest.canSeeServerData
                ? try? await api.document("/api/v1/sources").elements("sources") : nil,
            hasExternalStore: store != nil && store != "memory")
        return page.render { content.write(into: &$0) }
    }

    /// Serves the API's event stream, authenticated by the dashboard's cookie.
    private func events(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        guard pageRequest.visibility != .all else {
            throw APIError(.notFound, "No event stream", detail: "Pages opened with the operator token use polling.")
        }
        let query = pageRequest.call.query.map { "?" + $0 } ?? ""
        var headers: HTTPFields = [:]
        headers[.lastEventID] = pageRequest.call.headers[.lastEventID]
        return try await api.send(.get, "/api/v1/events" + query, in: pageRequest.namespace, headers: headers)
    }

    // MARK: The server

    private func requireServerAccess(_ pageRequest: PageRequest) throws(APIError) {
        if !pageRequest.canSeeServerData { throw dialect.error(for: .operatorsOnly(hasToken: true)) }
    }

    private func cluster(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        try requireServerAccess(pageRequest)
        let members: [JSONValue]? = try? await api.document("/api/v1/cluster/members").elements("members")
        let peers: [JSONValue]? = try? await api.document("/api/v1/cluster/sync").elements("peers")
        let page = await page(pageRequest, "Cluster", .cluster)
        let content = ClusterPage(members: members, peers: peers ?? [], status: page.server.status ?? .null)
        return page.render { content.write(into: &$0) }
    }

    private func sources(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        try requireServerAccess(pageRequest)
        let content = SourcesPage(sources: try await api.document("/api/v1/sources").elements("sources"))
        return await page(pageRequest, "Sources", .sources).render { content.write(into: &$0) }
    }

    private func trafficPage(_ pageRequest: PageRequest) async -> HTTPResponse {
        let target: String = "/api/v1/traffic" + Link(.traffic, ["ns": pageRequest.selectedNamespace]).query
        let response: HTTPResponse? = try? await api.send(
            .get, target, in: pageRequest.namespace, visibility: pageRequest.visibility)
        let content = TrafficPage(
            pageRequest: pageRequest, report: response.flatMap { try? JSONValue.parse($0.bytes) },
            samples: pageRequest.canSeeServerData ? traffic() : nil)
        return await page(pageRequest, "Traffic", .traffic).render { content.write(into: &$0) }
    }

    private func resolve(_ pageRequest: PageRequest) async -> HTTPResponse {
        let name = pageRequest["name"]
        let type = pageRequest["type"]
        var response: JSONValue?
        var problem = ""
        if !name.isEmpty {
            let query = Link(.resolve, ["name": name, "type": type]).query
            do throws(APIError) {
                response = try await api.document(
                    "/api/v1/lookup" + query, in: pageRequest.namespace, from: pageRequest.call.origin)
            } catch {
                problem = "\(error.message): \(error.detail)"
            }
        }
        let content = ResolvePage(
            pageRequest: pageRequest, name: name, type: type, response: response, problem: problem)
        let title = name.isEmpty ? "Resolve" : type.isEmpty ? name : "\(name) \(type)"
        // Do not refresh: each lookup counts as a query and returns its records in a different order.
        return await page(pageRequest, title, .resolve, isLive: false).render { content.write(into: &$0) }
    }
}
