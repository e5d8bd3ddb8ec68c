import Basics
import HTTPServer
import JSON
import RegistryStore

/// The agent endpoints that list its own services and checks.
extension ConsulAPI {
    func agentServices(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let services = localServices(in: request.namespace).lazy.map { [agent] record -> (String, Rendering) in
            (record.id, { record.writeAtAgent(["Datacenter": agent.datacenter], into: &$0) })
        }
        return try request.withFilter(.agentService) { matches throws(APIError) in
            try .consul(fields: services.filter { matches($0.1) }, request)
        }
    }

    /// Responds with one service. With `?hash=`, it blocks until the service's definition changes.
    func agentService(_ request: ConsulRequest) async throws(APIError) -> HTTPResponse {
        let storeID = ServiceRecord.storeID(node: agent.node, id: request.name)
        let topic = ChangeIndex.Topic.instances(request.namespace, onNode: agent.node.lowercased())
        return try await index.respond(request, hashing: [topic]) { () throws(APIError) in
            let entry = changes.registry.entry(namespace: request.namespace, id: storeID)
            guard let record = entry.flatMap({ ServiceRecord($0) })?.asDefinedAtAgent else {
                throw APIError(
                    .notFound, "unknown service ID: \(request.name)",
                    detail: ConsulChanges.unknown(service: request.name).detail)
            }
            let hash = String(FNV1a(Array(record.definitionText.utf8)).value, radix: 16)
            var json = JSONWriter()
            record.writeAtAgent(["ContentHash": hash, "Datacenter": agent.datacenter], into: &json)
            return (try .consul(text: json.bytes, request), hash)
        }
    }

    func agentChecks(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let nodeChecks = changes.node(agent.node, in: request.namespace)?.checks ?? []
        func field(_ check: Check, of service: ServiceRecord?) -> (String, Rendering) {
            (check.id, { check.write(node: agent.node, service: service, .atAgent, into: &$0) })
        }
        let ofNode = nodeChecks.map { field($0, of: nil) }
        let ofServices = localServices(in: request.namespace).lazy.flatMap { record in
            record.shownChecks.map { field($0, of: record) }
        }
        let checks = [AnySequence(ofNode), AnySequence(ofServices)].joined()
        return try request.withFilter(.agentCheck) { matches throws(APIError) in
            try .consul(fields: checks.lazy.filter { matches($0.1) }, request)
        }
    }

    /// Returns the entries that are services of this agent. They are parsed lazily.
    func localServices(among entries: [Entry]) -> AnySequence<ServiceRecord> {
        let local = entries.filter {
            $0.instance?.origin == ServiceRecord.origin && ServiceRecord.node(of: $0) == agent.node
        }
        let results: LocalResults = changes.registry.localHealth.results
        return AnySequence(AnySequence(local).lazy.compactMap { ServiceRecord($0, showing: results)?.asDefinedAtAgent })
    }

    private func localServices(in namespace: Namespace) -> AnySequence<ServiceRecord> {
        let entries: [Entry] = ServiceRecord.entries(onNode: agent.node, of: namespace, in: changes.registry)
        return localServices(among: Entry.sortedByService(entries))
    }
}
