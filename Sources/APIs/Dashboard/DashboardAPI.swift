package import APISupport
package import HTTPServer
import JSON
package import RegistryStore

/// The web dashboard under `/ui/`.
///
/// Pages work without JavaScript. They read from the registry and the HTTP API, and all changes go through the API, so
/// a user has the same permissions as their token has there.
package struct DashboardAPI: Sendable {
    /// The number of recent changes shown next to the service list.
    private static let recentChangeRows = 14

    let registry: Registry
    let api: InternalDispatcher
    let statusEditors: [any InstanceStatusEditor]
    private let dialect: DashboardDialect
    private let serviceNames: @Sendable (String, Namespace) -> [String]
    private let times: RevisionTimes
    private let traffic: @Sendable () -> [TrafficSample]
    let externalKeys: @Sendable () async throws(APIError) -> Registry?

    /// - Parameters:
    ///   - api: Calls the HTTP API in process.
    ///   - statusEditors: The compatible APIs whose instances can have their status changed.
    ///   - serviceNames: Returns the DNS names that resolve to all instances of a service.
    ///   - times: Maps revisions to times.
    ///   - traffic: Returns recent DNS traffic samples, newest last.
    ///   - externalKeys: With the etcd store, returns the copy of the cluster's keys outside the SkyDNS prefix.
    package init(
        registry: Registry, api: InternalDispatcher, statusEditors: [any InstanceStatusEditor],
        dialect: DashboardDialect,
        serviceNames: @escaping @Sendable (String, Namespace) -> [String] = { _, _ in [] },
        times: RevisionTimes = RevisionTimes(), traffic: @escaping @Sendable () -> [TrafficSample] = { [] },
        externalKeys: @escaping @Sendable () async throws(APIError) -> Registry? = { nil }
    ) {
        self.registry = registry
        self.api = api
        self.statusEditors = statusEditors
        self.dialect = dialect
        self.serviceNames = serviceNames
        self.times = times
        self.traffic = traffic
        self.externalKeys = externalKeys
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        func open(
            _ method: RequestMethod, _ pattern: String, _ name: String,
            _ answer: @escaping @Sendable (Invocation) throws(APIError) -> HTTPResponse
        ) {
            let operation = Operation(name, access: .open, dialect: dialect) { invocation in
                do throws(APIError) {
                    return .now(.success(try answer(invocation)))
                } catch {
                    return .now(.failure(error))
                }
            }
            routes.add(method, pattern, operation)
        }
        open(.get, "/ui", "Dashboard") { _ in .see(Link.Place.services.rawValue) }
        open(.get, "/ui/assets/{name}", "DashboardAsset") { invocation throws(APIError) in
            guard let asset = Asset.named(invocation.parameters[0]) else {
                throw APIError(.notFound, "File not found", detail: "It may belong to another version of regdns.")
            }
            return asset.answer(to: invocation.call)
        }
        open(.post, Link.Place.signIn.rawValue, "SignIn") { invocation throws(APIError) in
            try SignIn.answer(to: invocation.call)
        }
        open(.post, Link.Place.signOut.rawValue, "SignOut") { invocation throws(APIError) in
            _ = try PostedForm(invocation.call)
            return SignIn.end(for: invocation.call)
        }

        func add(
            _ method: RequestMethod, _ place: Link.Place,
            _ handle: @escaping @Sendable (PageRequest) async throws(APIError) -> HTTPResponse
        ) {
            let requiresTokens = dialect.requiresTokens
            let operation = Operation("Dashboard", access: .tenant, dialect: dialect) { (invocation) throws(APIError) in
                try await handle(PageRequest(invocation, requiresTokens: requiresTokens))
            }
            // These two pages show why the node is not ready.
            let isOperational = place == .cluster || place == .sources
            routes.add(method, place.rawValue, (isOperational ? operation.operational : operation).alsoForOperators)
        }
        add(.get, .services) { visit throws(APIError) in try await services(visit) }
        add(.get, .service) { visit throws(APIError) in try await service(visit) }
        add(.get, .instance) { visit throws(APIError) in try await instance(visit) }
        add(.get, .keys) { visit in await keys(visit) }
        add(.get, .key) { visit throws(APIError) in try await key(visit) }
        add(.get, .changes) { visit in await changes(visit) }
        add(.get, .resolve) { visit throws(APIError) in await resolve(visit) }
        add(.get, .cluster) { visit throws(APIError) in try await cluster(visit) }
        add(.get, .sources) { visit throws(APIError) in try await sources(visit) }
        add(.get, .events) { visit throws(APIError) in try await events(visit) }
        add(.get, .register) { visit throws(APIError) in try await registration(visit) }
        add(.post, .register) { visit throws(APIError) in try await register(visit) }
        add(.get, .change) { visit throws(APIError) in try await question(visit) }
        add(.post, .change) { visit throws(APIError) in try await change(visit) }
    }

    // MARK: Lists

    func page(
        _ visit: PageRequest, _ title: String, _ place: Link.Place, isLive: Bool = true, service: String? = nil
    ) async -> Page {
        let status = visit.seesServer ? try? await api.document("/api/v1/status") : nil
        // An event stream covers one namespace, so operator pages poll instead.
        let events = isLive && visit.visibility != .all ? Link(.events, ["service_name": service]) : nil
        return Page(
            visit: visit, server: .init(node: registry.node, status: status), title: title, place: place,
            events: events, isLive: isLive)
    }

    private func namespaces(_ visit: PageRequest) -> [Namespace] {
        guard visit.visibility == .all, visit.exact("ns").isEmpty else { return [visit.namespace] }
        return registry.namespaces().filter { $0.kind == .registrations }
    }

    /// The namespaces that an operator's namespace field suggests. A tenant gets none.
    func namespaceSuggestions(_ visit: PageRequest) -> [String] {
        guard visit.visibility == .all else { return [] }
        let tenants = Set(
            registry.namespaces().filter { $0.kind == .registrations || $0.kind == .consul }.map(\.tenant))
        return Array(tenants.sortedIgnoringCase().prefix(FilterChoices.limit))
    }

    private func services(_ visit: PageRequest) async throws(APIError) -> HTTPResponse {
        let filter = ListFilter(visit)
        let list = await ServiceList(registry, namespaces(visit), filter)
        let all = visit.visibility == .all && visit.exact("ns").isEmpty
        let content = ServicesPage(
            visit: visit, filter: filter,
            order: ListOrder(visit, default: .health, or: [.name, .instances, .source, .namespace]), list: list,
            namespaces: namespaceSuggestions(visit),
            changes: ShownChange.latest(registry, times, all ? nil : visit.namespace, Self.recentChangeRows),
            traffic: visit.seesServer ? traffic() : [],
            members: visit.seesServer ? try? await api.document("/api/v1/cluster/members").elements("members") : nil,
            sources: visit.seesServer ? try? await api.document("/api/v1/sources").elements("sources") : nil)
        return await page(visit, "Services", .services).answer { content.write(into: &$0) }
    }

    private func service(_ visit: PageRequest) async throws(APIError) -> HTTPResponse {
        let name = visit.exact("name")
        let filter = ListFilter(visit)
        let order = ListOrder(visit, default: .id, or: [.endpoint, .status, .source])
        let list = await InstanceList(registry, visit.namespace, service: name, filter)
        let part = ListPart(list.matching.count, page: visit.page)
        var instances: [ShownInstance] = []
        for id in list.ids(part, order) {
            if let instance = try await ShownInstance(id, in: visit.namespace, dashboard: self) {
                instances.append(instance)
            }
        }
        let content = ServicePage(
            visit: visit, service: name, filter: filter, order: order, names: serviceNames(name, visit.namespace),
            list: list, part: part, instances: instances)
        return await page(visit, name, .services, service: name).answer { content.write(into: &$0) }
    }

    private func changes(_ visit: PageRequest) async -> HTTPResponse {
        let all = visit.visibility == .all && visit.exact("ns").isEmpty
        let content = ChangesPage(
            visit: visit, changes: ShownChange.latest(registry, times, all ? nil : visit.namespace, ChangesPage.rows))
        return await page(visit, "Changes", .changes).answer { content.write(into: &$0) }
    }

    /// Serves the API's event stream, authenticated by the dashboard's cookie.
    private func events(_ visit: PageRequest) async throws(APIError) -> HTTPResponse {
        guard visit.visibility != .all else {
            throw APIError(.notFound, "No event stream", detail: "Pages opened with the operator token use polling.")
        }
        let query = visit.call.query.map { "?" + $0 } ?? ""
        var headers: HTTPFields = [:]
        headers[.lastEventID] = visit.call.headers[.lastEventID]
        return try await api.send(.get, "/api/v1/events" + query, in: visit.namespace, headers: headers)
    }

    // MARK: The server

    private func requireServerAccess(_ visit: PageRequest) throws(APIError) {
        if !visit.seesServer { throw dialect.error(for: .operatorsOnly(hasToken: true)) }
    }

    private func cluster(_ visit: PageRequest) async throws(APIError) -> HTTPResponse {
        try requireServerAccess(visit)
        var members: [JSONValue]?
        var problem = ""
        do throws(APIError) {
            members = try await api.document("/api/v1/cluster/members").elements("members")
        } catch {
            problem = error.message
        }
        let page = await page(visit, "Cluster", .cluster)
        let content = ClusterPage(members: members, problem: problem, status: page.server.status)
        return page.answer { content.write(into: &$0) }
    }

    private func sources(_ visit: PageRequest) async throws(APIError) -> HTTPResponse {
        try requireServerAccess(visit)
        let content = SourcesPage(sources: try await api.document("/api/v1/sources").elements("sources"))
        return await page(visit, "Sources", .sources).answer { content.write(into: &$0) }
    }

    private func resolve(_ visit: PageRequest) async -> HTTPResponse {
        let name = visit["name"]
        let type = visit["type"]
        var answer: JSONValue?
        var problem = ""
        if !name.isEmpty {
            let query = Link(.resolve, ["name": name, "type": type]).query
            do throws(APIError) {
                answer = try await api.document(
                    "/api/v1/lookup" + query, in: visit.namespace, from: visit.call.origin)
            } catch {
                problem = "\(error.message): \(error.detail)"
            }
        }
        let content = ResolvePage(visit: visit, name: name, type: type, answer: answer, problem: problem)
        let title = name.isEmpty ? "Resolve" : type.isEmpty ? name : "\(name) \(type)"
        // Do not refresh: each lookup counts as a query and returns its records in a different order.
        return await page(visit, title, .resolve, isLive: false).answer { content.write(into: &$0) }
    }
}
