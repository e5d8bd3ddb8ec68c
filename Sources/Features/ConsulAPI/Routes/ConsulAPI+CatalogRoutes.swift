import APISupport
import HTTPServer
import JSON
import RegistryStore

extension ConsulAPI {
    /// How many items a request examines, and the data that it depends on.
    private struct Query {
        let items: @Sendable (ConsulRequest) -> Int
        let topics: @Sendable (ConsulRequest) -> [ChangeIndex.Topic]
    }

    func addCatalogRoutes(to routes: inout RouteTable<Operation>) {
        let catalog = catalog
        /// Adds a route that supports blocking queries. `missing` is the error message for an empty name in the path.
        func read(
            _ pattern: String, _ name: String, needing missing: String? = nil, listsMembers: Bool = false,
            _ query: Query, _ evaluate: @escaping @Sendable (ConsulRequest) throws(APIError) -> HTTPResponse
        ) {
            add(.get, pattern, name, isCached: !listsMembers, to: &routes) { request throws(APIError) in
                if let missing, request.name.isEmpty { throw APIError(.badRequest, missing, detail: "") }
                if listsMembers { await memberMonitor.updateForClient() }
                let response = try await index.respond(
                    request, { query.topics(request) + [.members] }, items: { query.items(request) }
                ) { () throws(APIError) in try evaluate(request) }
                return try await nearestFirst(response, to: request, by: evaluate)
            }
        }
        let ofService = Query(items: catalog.itemsOfService) { catalog.topics(ofService: $0.name, $0.namespace) }
        let ofNode = Query(items: catalog.itemsOfNode) {
            if ConsulCatalog.mayBeNodeID($0.name) { return [.everything($0.namespace)] }
            let name = $0.name.lowercased()
            return [.node($0.namespace, name), .instances($0.namespace, onNode: name)]
        }
        let ofServices = Query(items: catalog.itemsOfServices) {
            [.catalog($0.namespace)] + ($0.has("node-meta") || $0.hasFilter ? [.nodes($0.namespace)] : [])
        }
        let ofNodes = Query(items: catalog.itemsOfNodes) { [.nodes($0.namespace), .services($0.namespace)] }
        let ofState = Query(items: catalog.itemsOfState) { [.everything($0.namespace)] }
        read("/v1/catalog/services", "ListServices", ofServices, catalog.services)
        read("/v1/catalog/nodes", "ListNodes", listsMembers: true, ofNodes, catalog.nodes)
        read(
            "/v1/catalog/service/{name...}", "GetService", needing: "Missing service name", ofService, catalog.service)
        read("/v1/catalog/node/{name...}", "GetNode", needing: "Missing node name", ofNode, catalog.node)
        read(
            "/v1/catalog/node-services/{name...}", "GetNode", needing: "Missing node name", ofNode,
            catalog.nodeServices)
        read("/v1/health/service/{name...}", "GetHealth", needing: "Missing service name", ofService, catalog.health)
        routes.declare("ConsulGetService", "ConsulGetHealth", readingService: { $0.parameters[0] })
        read("/v1/health/checks/{name...}", "GetChecks", needing: "Missing service name", ofService, catalog.checks)
        read("/v1/health/node/{name...}", "GetNodeChecks", needing: "Missing node name", ofNode, catalog.nodeChecks)
        read("/v1/health/state/{name...}", "GetState", needing: "Missing check state", ofState, catalog.state)
        add(.get, "/v1/catalog/datacenters", "ListDatacenters", to: &routes) { request throws(APIError) in
            let names: [String] = [agent.datacenter] + agent.remoteDatacenters(for: request.namespace)
            return try .consul(.array(names.map(JSONValue.string)), request)
        }
    }
}
