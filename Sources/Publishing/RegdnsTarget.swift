import Basics
import HTTPClient
import JSON
import NIOHTTP1
import RegistryStore

/// Publishes services to regdns through its HTTP API (Amalgam8's), with heartbeats.
package struct RegdnsTarget: RegistryTarget {
    private let server: TargetServer

    package init(_ server: TargetServer) { self.server = server }

    package var knowsByIDAlone: Bool { true }
    package var knowsOutOfService: Bool { true }
    package var usualLease: Int? { 60 }

    package func greet() async throws(TargetFault) { _ = try await server.ask(.GET, "/uptime") }

    package func register(_ service: PublishedService) async throws(TargetFault) -> Int? {
        let attributes = service.attributes.sorted { $0.key < $1.key }
        var members: [(String, JSONValue)] = [
            ("service_name", .string(service.key.service)), ("instance_id", .string(service.key.id)),
            (
                "endpoint",
                .object([("type", .string(service.transport)), ("value", .string(service.endpoint))])
            ),
            ("status", .string(service.isOutOfService ? "OUT_OF_SERVICE" : "UP")),
            ("tags", .array(service.tags.map(JSONValue.string))),
        ]
        if !attributes.isEmpty {
            members.append(("metadata", .object(attributes.map { ($0.key, .string($0.value)) })))
        }
        let lease = service.lease ?? usualLease
        if let lease { members.append(("ttl", .number("\(lease)"))) }
        let reply = try await server.ask(.POST, "/api/v1/instances", .json(.object(members)))
        let given = (try? JSONValue.parse(reply.body))?.member("ttl")?.int64Value.map { Int($0) }
        return given == lease ? nil : given
    }

    package func refresh(_ service: PublishedService) async throws(TargetFault) {
        let reply = try await server.ask(.PUT, place(service.key) + "/heartbeat", accepting: [404, 410])
        if reply.status >= 400 { _ = try await register(service) }
    }

    package func refreshTogether(_ services: [PublishedService]) async throws(TargetFault) -> [PublishedService] {
        var left: [PublishedService] = []
        for start in stride(from: 0, to: services.count, by: Self.togetherMax) {
            let part = services[start..<min(start + Self.togetherMax, services.count)]
            let ids = JSONValue.array(part.map { .string($0.key.id) })
            let body = TargetServer.Body.json(.object([("ids", ids)]))
            let reply = try await server.ask(.POST, "/api/v1/heartbeats", body, accepting: [404])
            // Older servers do not support batched heartbeats.
            if let gone = (try? JSONValue.parse(reply.body))?.member("gone")?.arrayValue {
                let lost = Set(gone.compactMap(\.stringValue))
                left += part.filter { lost.contains($0.key.id) }
            } else {
                left += part
            }
        }
        return left
    }

    /// The most IDs that a server accepts in one batch.
    private static let togetherMax = 1000

    package func deregister(
        _ key: PublishedService.Key, on node: PublishedService.Node?
    ) async throws(TargetFault) {
        _ = try await server.ask(.DELETE, place(key), accepting: [404, 410])
    }

    package func registered() async throws(TargetFault) -> [PublishedService.Key] {
        let list = try await server.askJSON("/api/v1/instances?status=ALL&fields=service_name")
        return (list?.member("instances")?.arrayValue ?? []).compactMap { one in
            guard let id = one.member("id")?.stringValue, let service = one.member("service_name")?.stringValue else {
                return nil
            }
            return PublishedService.Key(service: service, id: id)
        }
    }

    private func place(_ key: PublishedService.Key) -> String { "/api/v1/instances/\(TargetServer.part(key.id))" }
}
