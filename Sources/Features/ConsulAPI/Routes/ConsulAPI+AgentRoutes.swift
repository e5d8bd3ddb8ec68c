import APISupport
import HTTPServer
import RegistryStore

extension ConsulAPI {
    func addAgentRoutes(to routes: inout RouteTable<Operation>) {
        func add(
            _ method: RequestMethod, _ pattern: String, _ name: String, _ handle: @escaping Handler,
            fastPath: FastPath? = nil
        ) {
            self.add(method, pattern, name, to: &routes) { request throws(APIError) in
                if method != .get { await recoverBeforeWrite() }
                return try await handle(request)
            } fastPath: {
                fastPath?($0)
            }
        }
        func list(
            _ pattern: String, _ name: String,
            _ evaluate: @escaping @Sendable (ConsulRequest) throws(APIError) -> HTTPResponse
        ) {
            add(.get, pattern, name) { request throws(APIError) in
                try await request.evaluate(items: changes.registry.entryCount(of: request.namespace)) {
                    () throws(APIError) in try evaluate(request)
                }
            }
        }
        list("/v1/agent/services", "AgentServices", agentServices)
        list("/v1/agent/checks", "AgentChecks", agentChecks)
        add(.get, "/v1/agent/service/{id...}", "AgentService") { request throws(APIError) in
            try await agentService(request)
        }
        add(.put, "/v1/agent/service/register", "AgentRegister") { request throws(APIError) in
            try await registerAtAgent(request)
        }
        add(.put, "/v1/agent/service/deregister/{id...}", "AgentDeregister") { request throws(APIError) in
            try await deregisterAtAgent(request)
        }
        add(.put, "/v1/agent/service/maintenance/{id...}", "AgentMaintenance") { request throws(APIError) in
            try await setServiceMaintenance(request)
        }
        add(.put, "/v1/agent/maintenance", "AgentMaintenance") { request throws(APIError) in
            try await setNodeMaintenance(request)
        }
        add(.put, "/v1/agent/check/register", "AgentRegisterCheck") { request throws(APIError) in
            try await registerCheck(request)
        }
        add(.put, "/v1/agent/check/deregister/{id...}", "AgentDeregisterCheck") { request throws(APIError) in
            try await deregisterCheck(request)
        }
        for status in [Check.Status.passing, .warning, .critical] {
            let word = [Check.Status.passing: "pass", .warning: "warn", .critical: "fail"][status] ?? ""
            add(.put, "/v1/agent/check/\(word)/{id...}", "AgentCheck") { request throws(APIError) in
                try await set(status, request.value("note") ?? "", ofCheck: request.name, request)
            } fastPath: {
                tryRepeat(status, $0.value("note") ?? "", $0)
            }
        }
        add(.put, "/v1/agent/check/update/{id...}", "AgentCheck") { request throws(APIError) in
            try await updateCheck(request)
        } fastPath: {
            tryRepeatUpdate($0)
        }
        add(.get, "/v1/agent/health/service/id/{id...}", "AgentHealth") { request throws(APIError) in
            try healthByID(request)
        }
        add(.get, "/v1/agent/health/service/name/{name...}", "AgentHealth") { request throws(APIError) in
            try healthByName(request)
        }
    }

    func addCatalogWriteRoutes(to routes: inout RouteTable<Operation>) {
        add(.put, "/v1/catalog/register", "CatalogRegister", to: &routes) { request throws(APIError) in
            try await register(request)
        }
        add(.put, "/v1/catalog/deregister", "CatalogDeregister", to: &routes) { request throws(APIError) in
            try await deregister(request)
        }
    }
}
