import APISupport
import HTTPServer
import JSON
import RegistryStore

extension ConsulAPI {
    func addMemberRoutes(to routes: inout RouteTable<Operation>) {
        func read(_ pattern: String, _ name: String, _ handle: @escaping Handler) {
            add(.get, pattern, name, to: &routes, handle)
        }
        read("/v1/agent/self", "AgentSelf") { request throws(APIError) in
            try .consul(describeAgent(in: request.namespace), request)
        }
        read("/v1/status/leader", "Leader") { request throws(APIError) in
            try .consul(.string(agent.members.leader.serverAddress), request)
        }
        read("/v1/status/peers", "Peers") { request throws(APIError) in
            await memberMonitor.updateForClient()
            return try .consul(list: agent.members.servers.map { .string($0.serverAddress) }, request)
        }
        read("/v1/operator/raft/configuration", "RaftConfiguration") { request throws(APIError) in
            await memberMonitor.updateForClient()
            return try .consul(agent.raftConfiguration, request)
        }
        addControlRoutes(to: &routes)
        addCoordinateRoutes(to: &routes)
    }

    /// The routes that write affect all tenants, so a multi-tenant server restricts them to operators. A node that
    /// waits for its cluster's data can list its members, join and leave, as it can through the HTTP API.
    private func addControlRoutes(to routes: inout RouteTable<Operation>) {
        var (withoutState, withState) = (RouteTable<Operation>(), RouteTable<Operation>())
        add(.get, "/v1/agent/members", "AgentMembers", to: &withoutState) { request throws(APIError) in
            try await listMembers(request)
        }
        add(.put, "/v1/agent/join/{address...}", "AgentJoin", to: &withoutState) { request throws(APIError) in
            try await join(request)
            return HTTPResponse(status: .ok)
        }
        add(.put, "/v1/agent/leave", "AgentLeave", to: &withoutState) { _ throws(APIError) in
            try await leave()
            return HTTPResponse(status: .ok)
        }
        add(.put, "/v1/agent/force-leave/{node...}", "AgentForceLeave", to: &withState) { request throws(APIError) in
            try await forceLeave(request)
            return HTTPResponse(status: .ok)
        }
        add(.put, "/v1/agent/reload", "AgentReload", to: &withState) { request throws(APIError) in
            try await reloader.reload(request)
        }
        let operational = withoutState.routes.map { ($0.method, $0.pattern, $0.target.operational) }
        for (method, pattern, operation) in operational + withState.routes.map({ ($0.method, $0.pattern, $0.target) }) {
            routes.add(method, pattern, method == .get ? operation : operation.forOperators)
        }
    }

    /// regdns has no network coordinates, so these respond as Consul does before it has computed any.
    private func addCoordinateRoutes(to routes: inout RouteTable<Operation>) {
        let remedy = "regdns does not compute network coordinates; `regdns members` shows round-trip times"
        add(.get, "/v1/coordinate/nodes", "Coordinates", to: &routes) { request throws(APIError) in
            try await index.respond(request, { [.members] }) { () throws(APIError) in try .consul(.array([]), request) }
        }
        add(.get, "/v1/coordinate/node/{node...}", "Coordinates", to: &routes) { request throws(APIError) in
            throw APIError(.notFound, "Node \"\(request.name)\" has no coordinate", detail: remedy)
        }
        add(.put, "/v1/coordinate/update", "UpdateCoordinate", to: &routes) { _ throws(APIError) in
            throw APIError(.notImplemented, "Coordinate support disabled", detail: remedy)
        }
        add(.get, "/v1/coordinate/datacenters", "Coordinates", to: &routes) { request throws(APIError) in
            let datacenter = JSONValue.object([
                ("Datacenter", .string(agent.datacenter)), ("AreaID", .string("wan")), ("Coordinates", .array([])),
            ])
            return try .consul(.array([datacenter]), request)
        }
    }
}
