import JSON
import NIOHTTP1
import RegistryStore

/// Publishes services to a Consul agent, or to the catalog if they have their own node.
package struct ConsulTarget: RegistryTarget {
    private let server: TargetServer

    package init(_ server: TargetServer) { self.server = server }

    package var hasGlobalIDs: Bool { true }

    package func checkConnection() async throws(TargetError) { _ = try await server.send(.GET, "/v1/status/leader") }

    package func register(_ service: PublishedService) async throws(TargetError) -> Int? {
        var fields: [(String, JSONValue)] = [
            ("ID", .string(service.key.id)), (service.node == nil ? "Name" : "Service", .string(service.key.service)),
            ("Port", .number("\(service.port)")), ("Address", .string(service.address)),
        ]
        if !service.tags.isEmpty { fields.append(("Tags", .array(service.tags.map(JSONValue.string)))) }
        if !service.attributes.isEmpty {
            let sorted = service.attributes.sorted { $0.key < $1.key }
            fields.append(("Meta", .object(sorted.map { ($0.key, .string($0.value)) })))
        }
        if let node = service.node {
            _ = try await server.send(.PUT, "/v1/catalog/register", .json(entry(service, node, .object(fields))))
        } else {
            if let check = service.check { fields.append(("Check", check.json)) }
            _ = try await server.send(.PUT, "/v1/agent/service/register", .json(.object(fields)))
        }
        return nil
    }

    /// Returns a catalog registration. The catalog runs no checks, so the status stays as it was written.
    private func entry(_ service: PublishedService, _ node: PublishedService.Node, _ own: JSONValue) -> JSONValue {
        let check: [(String, JSONValue)] = [
            ("Node", .string(node.name)), ("CheckID", .string("service:\(service.key.id)")),
            ("Name", .string("Service '\(service.key.service)' check")),
            ("Status", .string("passing")),
            ("ServiceID", .string(service.key.id)), ("ServiceName", .string(service.key.service)),
        ]
        return Self.catalogBody(
            node, [("Address", .string(node.address)), ("Service", own), ("Check", .object(check))])
    }

    private static func catalogBody(_ node: PublishedService.Node, _ more: [(String, JSONValue)]) -> JSONValue {
        let datacenter = node.datacenter.isEmpty ? [] : [("Datacenter", JSONValue.string(node.datacenter))]
        return .object([("Node", .string(node.name))] + datacenter + more)
    }

    package func refresh(_ service: PublishedService) async throws(TargetError) {}

    package func deregister(
        _ key: PublishedService.Key, on node: PublishedService.Node?
    ) async throws(TargetError) {
        if let node {
            let body = Self.catalogBody(node, [("ServiceID", .string(key.id))])
            _ = try await server.send(.PUT, "/v1/catalog/deregister", .json(body))
        } else {
            // Consul responds with 200 or 404 for an unknown service.
            _ = try await server.send(
                .PUT, "/v1/agent/service/deregister/\(TargetServer.part(key.id))", accepting: [404])
        }
    }

    package func registered() async throws(TargetError) -> [PublishedService.Key] {
        Self.keys(try await server.getJSON("/v1/agent/services"))
    }

    /// Returns the services registered on a catalog node.
    package func registered(onNode name: String) async throws(TargetError) -> [PublishedService.Key] {
        Self.keys(
            try await server.getJSON("/v1/catalog/node/\(TargetServer.part(name))", accepting: [404])?
                .member("Services"))
    }

    private static func keys(_ services: JSONValue?) -> [PublishedService.Key] {
        guard case .object(let fields)? = services else { return [] }
        return fields.compactMap { id, service in
            service.member("Service")?.stringValue.map { PublishedService.Key(service: $0, id: id) }
        }
    }
}

/// Publishes services to Consul KV: `PATH/SERVICE/ID` is set to `ADDRESS:PORT`.
package struct ConsulKeyTarget: RegistryTarget {
    private let server: TargetServer
    private let path: String

    /// - Parameter path: The key prefix. Leading and trailing slashes are ignored.
    package init(_ server: TargetServer, path: String) {
        self.server = server
        self.path = path
    }

    package func checkConnection() async throws(TargetError) { _ = try await server.send(.GET, "/v1/status/leader") }

    package func register(_ service: PublishedService) async throws(TargetError) -> Int? {
        _ = try await server.send(.PUT, keyPath(service.key), .text(service.endpoint))
        return nil
    }

    package func refresh(_ service: PublishedService) async throws(TargetError) {}

    package func deregister(
        _ key: PublishedService.Key, on node: PublishedService.Node?
    ) async throws(TargetError) {
        _ = try await server.send(.DELETE, keyPath(key), accepting: [404])
    }

    package func registered() async throws(TargetError) -> [PublishedService.Key] {
        let folder = TargetServer.path([path])
        let list = try await server.getJSON("/v1/kv\(folder)/?keys", accepting: [404])
        return (list?.arrayValue ?? []).compactMap { $0.stringValue.flatMap { PublishedService.Key($0, below: path) } }
    }

    private func keyPath(_ key: PublishedService.Key) -> String {
        "/v1/kv" + TargetServer.path([path, key.service, key.id])
    }
}
