import Basics
import HTTPClient
import JSON
import NIOHTTP1
import RegistryStore

/// Publishes services to regdns through its HTTP API (Amalgam8's), with heartbeats.
package struct RegdnsTarget: RegistryTarget {
    private let server: TargetServer

    package init(_ server: TargetServer) { self.server = server }

    package var hasGlobalIDs: Bool { true }
    package var supportsOutOfService: Bool { true }
    package var defaultLease: Int? { 60 }

    package func checkConnection() async throws(TargetError) { _ = try await server.send(.GET, "/uptime") }

    package func register(_ service: PublishedService) async throws(TargetError) -> Int? {
        let attributes = service.attributes.sorted { $0.key < $1.key }
        var fields: [(String, JSONValue)] = [
            ("service_name", .string(service.key.service)), ("instance_id", .string(service.key.id)),
            (
                "endpoint",
                .object([("type", .string(service.transport)), ("value", .string(service.endpoint))])
            ),
            ("status", .string(service.isOutOfService ? "OUT_OF_SERVICE" : "UP")),
            ("tags", .array(service.tags.map(JSONValue.string))),
        ]
        if !attributes.isEmpty {
            fields.append(("metadata", .object(attributes.map { ($0.key, .string($0.value)) })))
        }
        let lease = service.lease ?? defaultLease
        if let lease { fields.append(("ttl", .number("\(lease)"))) }
        let reply = try await server.send(.POST, "/api/v1/instances", .json(.object(fields)))
        let grantedLease = (try? JSONValue.parse(reply.body))?.member("ttl")?.int64Value.map { Int($0) }
        return grantedLease == lease ? nil : grantedLease
    }

    package func refresh(_ service: PublishedService) async throws(TargetError) {
        let reply = try await server.send(.PUT, requestPath(service.key) + "/heartbeat", accepting: [404, 410])
        if reply.status >= 400 { _ = try await register(service) }
    }

    package func refreshBatch(_ services: [PublishedService]) async throws(TargetError) -> [PublishedService] {
        var remaining: [PublishedService] = []
        for start in stride(from: 0, to: services.count, by: Self.maxBatchSize) {
            let part = services[start..<min(start + Self.maxBatchSize, services.count)]
            let ids = JSONValue.array(part.map { .string($0.key.id) })
            let body = TargetServer.Body.json(.object([("ids", ids)]))
            let reply = try await server.send(.POST, "/api/v1/heartbeats", body, accepting: [404])
            // Older servers do not support batched heartbeats.
            if let gone = (try? JSONValue.parse(reply.body))?.member("gone")?.arrayValue {
                let lost = Set(gone.compactMap(\.stringValue))
                remaining += part.filter { lost.contains($0.key.id) }
            } else {
                remaining += part
            }
        }
        return remaining
    }

    /// The most IDs that a server accepts in one batch.
    private static let maxBatchSize = 1000

    package func deregister(
        _ key: PublishedService.Key, on node: PublishedService.Node?
    ) async throws(TargetError) {
        _ = try await server.send(.DELETE, requestPath(key), accepting: [404, 410])
    }

    package func registered() async throws(TargetError) -> [PublishedService.Key] {
        let list = try await server.getJSON("/api/v1/instances?status=ALL&fields=service_name")
        return (list?.member("instances")?.arrayValue ?? []).compactMap { instance in
            guard let id = instance.member("id")?.stringValue,
                let service = instance.member("service_name")?.stringValue
            else {
                return nil
            }
            return PublishedService.Key(service: service, id: id)
        }
    }

    private func requestPath(_ key: PublishedService.Key) -> String { "/api/v1/instances/\(TargetServer.part(key.id))" }
}
