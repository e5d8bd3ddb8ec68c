import APISupport
import HTTPServer
import JSON
import RegistryStore

extension ConsulAPI {
    func addCatalogRoutes(to routes: inout RouteTable<Operation>) {
        typealias Topic = ChangeIndex.Topic
        let catalog = catalog
        /// Adds a route that supports blocking queries. `missing` is the error message for an empty name in the path.
        func read(
            _ pattern: String, _ name: String, needing missing: String? = nil, listsMembers: Bool = false,
            _ topics: @escaping @Sendable (ConsulRequest) -> [Topic],
            _ evaluate: @escaping @Sendable (ConsulRequest) throws(APIError) -> HTTPResponse
        ) {
            add(.get, pattern, name, to: &routes) { request throws(APIError) in
                if let missing, request.name.isEmpty { throw APIError(.badRequest, missing, detail: "") }
                if listsMembers { await memberMonitor.updateForClient() }
                let response = try await index.respond(request, { topics(request) + [.members] }) {
                    () throws(APIError) in
                    try evaluate(request)
                }
                return try await nearestFirst(response, to: request, by: evaluate)
            }
        }
        let ofService: @Sendable (ConsulRequest) -> [Topic] = { catalog.topics(ofService: $0.name, $0.namespace) }
        let ofNode: @Sendable (ConsulRequest) -> [Topic] = {
            if ConsulCatalog.mayBeNodeID($0.name) { return [.everything($0.namespace)] }
            let name = $0.name.lowercased()
            return [.node($0.namespace, name), .instances($0.namespace, onNode: name)]
        }
        read(
            "/v1/catalog/services", "ListServices",
            { [.catalog($0.namespace)] + ($0.has("node-meta") || $0.hasFilter ? [.nodes($0.namespace)] : []) },
            catalog.services)
        read(
            "/v1/catalog/nodes", "ListNodes", listsMembers: true, { [.nodes($0.namespace), .services($0.namespace)] },
            catalog.nodes)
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
    }
}
