import HTTPServer
import JSON
import RegistryStore

/// The `agent/health/service` endpoints. They also report health in the HTTP status, for load balancers that check
/// nothing else.
extension ConsulAPI {
    private struct Health {
        /// The aggregated status: `maintenance`, or the worst status among the checks.
        let word: String
        let status: HTTPStatus
        /// Built on demand, because it repeats the checks of the node for each service.
        let rendered: () -> JSONValue

        /// - Parameter node: The node's checks, which apply to all of its services.
        init(_ record: ServiceRecord, _ node: [Check], on name: String) {
            let checks = node + record.shownChecks
            word = checks.contains(where: \.isMaintenance) ? "maintenance" : checks.status.rawValue
            status =
                switch checks.status {
                case .passing: .ok
                case .warning: .tooManyRequests
                case .critical: .serviceUnavailable
                }
            rendered = { [word] in
                let shownChecks =
                    node.map { $0.rendered(node: name, service: nil, []) }
                    + record.shownChecks.map { $0.rendered(node: name, service: record, []) }
                return .object([
                    ("AggregatedStatus", .string(word)), ("Service", record.rendered([])),
                    ("Checks", .array(shownChecks)),
                ])
            }
        }
    }

    private func health(of entries: [Entry], _ tenant: Namespace) -> some Sequence<Health> {
        let node = changes.node(agent.node, in: tenant)?.checks ?? []
        return catalog.localServices(among: entries).lazy.map { Health($0, node, on: agent.node) }
    }

    func healthByID(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let id = ServiceRecord.storeID(node: agent.node, id: request.name)
        let entry = changes.registry.entry(namespace: request.namespace, id: id)
        let found = health(of: [entry].compactMap { $0 }, request.namespace).first { _ in true }
        let unknown = JSONValue.object([
            ("AggregatedStatus", .string(Check.Status.critical.rawValue)), ("Service", .null), ("Checks", .null),
        ])
        return respond(found, try .consul(found?.rendered() ?? unknown, request), request)
    }

    func healthByName(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let entries = changes.registry.instances(namespace: request.namespace, ofServiceInAnyCase: request.name)
        let found = health(of: entries, request.namespace)
        let worst = found.max { $0.status.code < $1.status.code }
        return respond(worst, try .consul(list: found.lazy.map { $0.rendered() }, request), request)
    }

    private func respond(_ worst: Health?, _ json: HTTPResponse, _ request: ConsulRequest) -> HTTPResponse {
        var response = json
        if request.value("format") == "text" {
            let word = worst?.word ?? "Service \"\(request.name)\" not found"
            response = HTTPResponse(
                status: .ok, headers: [.contentType: "text/plain; charset=utf-8"], body: .bytes(Array(word.utf8)))
        }
        // The worst health has the highest status code: 200, 429, 503.
        response.status = worst?.status ?? .notFound
        return response
    }
}
