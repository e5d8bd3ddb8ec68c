import Basics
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
        let rendered: Rendering

        /// Orders the statuses: passing, warning, critical, maintenance.
        var severity: Int { word == Check.maintenanceType ? .max : Int(status.code) }

        /// - Parameter node: The node's checks, which apply to all of its services.
        init(_ record: ServiceRecord, _ node: [Check], on name: String) {
            let checks = node + record.shownChecks
            word = checks.contains(where: \.isMaintenance) ? Check.maintenanceType : checks.status.rawValue
            status =
                switch checks.status {
                case .passing: .ok
                case .warning: .tooManyRequests
                case .critical: .serviceUnavailable
                }
            rendered = { [word] json in
                json.beginObject()
                json.member("AggregatedStatus", word)
                json.name("Service")
                record.writeAtAgent(into: &json)
                json.name("Checks")
                json.beginArray()
                for check in record.shownChecks { check.write(node: name, service: record, .atAgent, into: &json) }
                for check in node { check.write(node: name, service: nil, .atAgent, into: &json) }
                json.endArray()
                json.endObject()
            }
        }
    }

    private func health(of entries: [Entry], _ tenant: Namespace) -> some Sequence<Health> {
        let node = changes.node(agent.node, in: tenant)?.checks ?? []
        return localServices(among: entries).lazy.map { Health($0, node, on: agent.node) }
    }

    func healthByID(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        guard !request.name.isEmpty else { throw APIError(.badRequest, "Missing serviceID", detail: "") }
        let id = ServiceRecord.storeID(node: agent.node, id: request.name)
        let entry = changes.registry.entry(namespace: request.namespace, id: id)
        let found = health(of: [entry].compactMap { $0 }, request.namespace).first { _ in true }
        let unknown = JSONValue.object([
            ("AggregatedStatus", .string(Check.Status.critical.rawValue)), ("Service", .null), ("Checks", .null),
        ])
        let json = try HTTPResponse.consul(request) { json, _ in
            if let found { found.rendered(&json) } else { json.write(unknown) }
        }
        return respond(found, json, ifMissing: "ServiceId \(request.name) not found", request)
    }

    func healthByName(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        guard !request.name.isEmpty else { throw APIError(.badRequest, "Missing service Name", detail: "") }
        let entries = changes.registry.instances(namespace: request.namespace, ofServiceInAnyCase: request.name)
        let found = health(of: entries, request.namespace)
        let worst = found.max { $0.severity < $1.severity }
        let json = try HTTPResponse.consul(request) { json, meter throws(APIError) in
            try json.write(list: found.lazy.map(\.rendered), &meter)
        }
        return respond(worst, json, ifMissing: "ServiceName \(request.name) Not Found", request)
    }

    private func respond(
        _ worst: Health?, _ json: HTTPResponse, ifMissing missing: String, _ request: ConsulRequest
    ) -> HTTPResponse {
        var response = json
        let reason = worst?.word ?? PlainText.oneLine(missing)
        if request.value("format").map({ $0 == "text" }) ?? request.prefersPlainText {
            response = HTTPResponse(
                status: .ok, headers: [.contentType: "text/plain"], body: .bytes(Array(reason.utf8)))
        }
        response.status = worst?.status ?? .notFound
        response.headers[HeaderName("X-Consul-Reason")] = reason
        return response
    }
}
