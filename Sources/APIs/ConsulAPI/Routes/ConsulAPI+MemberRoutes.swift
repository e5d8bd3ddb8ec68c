import APISupport
import HTTPServer
import JSON

extension ConsulAPI {
    func addMemberRoutes(to routes: inout RouteTable<Operation>) {
        func add(_ method: RequestMethod, _ pattern: String, _ name: String, _ handle: @escaping Handler) {
            self.add(method, pattern, name, to: &routes, handle)
        }
        add(.get, "/v1/agent/self", "AgentSelf") { request throws(APIError) in try .consul(agent.described, request) }
        add(.get, "/v1/agent/members", "AgentMembers") { request throws(APIError) in
            try .consul(.array([agent.member]), request)
        }
        let leader = JSONValue.string(agent.serverAddress)
        add(.get, "/v1/status/leader", "Leader") { request throws(APIError) in try .consul(leader, request) }
        add(.get, "/v1/status/peers", "Peers") { request throws(APIError) in try .consul(.array([leader]), request) }
    }
}
