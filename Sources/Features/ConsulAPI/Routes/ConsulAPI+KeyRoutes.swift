import APISupport
import HTTPServer

extension ConsulAPI {
    func addKeyRoutes(to routes: inout RouteTable<Operation>) {
        let confirmation = LockConfirmation(keys: keys)
        addSettled(.get, "/v1/kv/{key...}", "GetKey", to: &routes) { request throws(APIError) in
            let verb: KeyOperation.Verb = KeyValues.isListing(request) ? .getTree : .get
            try keys.checkScope(of: [KeyOperation(verbText: verb.rawValue, key: request.name)], in: request.namespace)
            try keys.checkPath(request, isPrefix: KeyValues.isListing(request))
            return try await confirmation.respond(to: request) { () throws(APIError) in
                try await index.respond(request, { keys.topics(request) }) { () throws(APIError) in
                    try keys.respond(request)
                }
            }
        }
        addSettled(.put, "/v1/kv/{key...}", "PutKey", to: &routes) { request throws(APIError) in
            try await keys.put(request)
        }
        addSettled(.delete, "/v1/kv/{key...}", "DeleteKey", to: &routes) { request throws(APIError) in
            try await keys.delete(request)
        }
        addSettled(.put, "/v1/txn", "Transaction", to: &routes) { request throws(APIError) in
            try await keys.transaction(request)
        }
        addSessionRoutes(to: &routes)
    }

    private func addSessionRoutes(to routes: inout RouteTable<Operation>) {
        add(.put, "/v1/session/create", "CreateSession", to: &routes) { request throws(APIError) in
            try await keys.createSession(request, agent: agent)
        }
        add(.put, "/v1/session/renew/{id...}", "RenewSession", to: &routes) { request throws(APIError) in
            await sessions.settle()
            return try await keys.renewSession(request)
        } fastPath: {
            sessions.isKnownToBeSettled ? keys.tryRenewSession($0) : nil
        }
        add(.put, "/v1/session/destroy/{id...}", "DestroySession", to: &routes) { request throws(APIError) in
            try await keys.destroySession(request)
            await sessions.settle()
            return .boolean(true)
        }
        addSessionQuery("/v1/session/info/{id...}", "GetSession", to: &routes) { request throws(APIError) in
            try keys.sessionInfo(request)
        }
        addSessionQuery("/v1/session/node/{node...}", "ListSessions", to: &routes) { request throws(APIError) in
            try keys.sessions(request, ofNode: request.name)
        }
        addSessionQuery("/v1/session/list", "ListSessions", to: &routes) { request throws(APIError) in
            try keys.sessions(request, ofNode: nil)
        }
    }

    private func addSessionQuery(
        _ pattern: String, _ name: String, to routes: inout RouteTable<Operation>,
        _ evaluate: @escaping @Sendable (ConsulRequest) throws(APIError) -> HTTPResponse
    ) {
        addSettled(.get, pattern, name, to: &routes) { request throws(APIError) in
            try await index.respond(request, { [.sessions(request.namespace)] }) { () throws(APIError) in
                try evaluate(request)
            }
        }
    }

    /// Adds a route whose requests never see a session with a failed check, or a lock whose session has ended.
    private func addSettled(
        _ method: RequestMethod, _ pattern: String, _ name: String, to routes: inout RouteTable<Operation>,
        _ handle: @escaping Handler
    ) {
        add(method, pattern, name, to: &routes) { request throws(APIError) in
            await sessions.settle()
            return try await handle(request)
        }
    }
}
