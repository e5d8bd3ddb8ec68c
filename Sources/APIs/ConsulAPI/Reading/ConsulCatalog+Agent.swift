import HTTPServer
import JSON
import RegistryStore

/// The services and checks of this agent.
extension ConsulCatalog {
    /// Returns the services registered at this agent.
    func localServices(_ tenant: Namespace) -> AnySequence<ServiceRecord> {
        localServices(among: registry.instances(namespace: tenant))
    }

    func localServices(among entries: [Entry]) -> AnySequence<ServiceRecord> {
        let local = entries.filter {
            $0.instance?.origin == ServiceRecord.origin && ServiceRecord.node(of: $0) == agent.node
        }
        return AnySequence(AnySequence(local).lazy.compactMap { ServiceRecord($0) })
    }

    func agentServices(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try respond(fields: localServices(request.namespace).lazy.map { ($0.id, rendered($0)) }, .agentService, request)
    }

    func agentService(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let storeID = ServiceRecord.storeID(node: agent.node, id: request.name)
        guard let entry = registry.entry(namespace: request.namespace, id: storeID), let record = ServiceRecord(entry)
        else { throw ConsulChanges.unknown(service: request.name) }
        return try .consul(rendered(record), request)
    }

    private func rendered(_ record: ServiceRecord) -> JSONValue {
        record.rendered([("Datacenter", .string(agent.datacenter))])
    }

    func agentChecks(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        let local =
            registry.entry(namespace: request.namespace.with(.consul), key: NodeRecord.key(of: agent.node))
            .flatMap { NodeRecord($0) }?.checks ?? []
        let ofNode = local.map { ($0.id, $0.rendered(node: agent.node, service: nil, [])) }
        let ofServices = localServices(request.namespace).lazy.flatMap { record in
            record.shownChecks.map { ($0.id, $0.rendered(node: agent.node, service: record, [])) }
        }
        return try respond(fields: [AnySequence(ofNode), AnySequence(ofServices)].joined(), .agentCheck, request)
    }

    private func respond(
        fields: some Sequence<(String, JSONValue)>, _ schema: Schema, _ request: ConsulRequest
    ) throws(APIError) -> HTTPResponse {
        let matches = try request.filter(schema)
        return try .consul(fields: fields.lazy.filter { matches($0.1) }, request)
    }
}
