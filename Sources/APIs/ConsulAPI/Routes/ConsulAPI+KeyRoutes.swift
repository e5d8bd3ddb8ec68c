import APISupport
import HTTPServer

extension ConsulAPI {
    func addKeyRoutes(to routes: inout RouteTable<Operation>) {
        let keys = keys
        add(.get, "/v1/kv/{key...}", "GetKey", to: &routes) { request throws(APIError) in
            try await index.respond(request, { keys.topics(request) }) { () throws(APIError) in
                try keys.respond(request)
            }
        }
        add(.put, "/v1/kv/{key...}", "PutKey", to: &routes) { request throws(APIError) in try await keys.put(request) }
        add(.delete, "/v1/kv/{key...}", "DeleteKey", to: &routes) { request throws(APIError) in
            try await keys.delete(request)
        }
        let node = agent.node
        add(.put, "/v1/session/create", "CreateSession", to: &routes) { request throws(APIError) in
            try await keys.create(request, node: node)
        }
        add(.put, "/v1/session/renew/{id...}", "RenewSession", to: &routes) { request throws(APIError) in
            try await keys.renew(request)
        }
        add(.put, "/v1/session/destroy/{id...}", "DestroySession", to: &routes) { request throws(APIError) in
            try await keys.destroy(request)
        }
        add(.get, "/v1/session/info/{id...}", "GetSession", to: &routes) { request throws(APIError) in
            try keys.sessions(request) { $0.id == request.name }
        }
        add(.get, "/v1/session/node/{node...}", "ListSessions", to: &routes) { request throws(APIError) in
            try keys.sessions(request) { $0.node == request.name }
        }
        add(.get, "/v1/session/list", "ListSessions", to: &routes) { request throws(APIError) in
            try keys.sessions(request) { _ in true }
        }
    }
}
