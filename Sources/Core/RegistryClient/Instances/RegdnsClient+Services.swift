import HTTPClient
import NIOHTTP1

/// The calls of the CLI that concern whole services.
extension RegdnsClient {
    package struct ServiceDeletion: Sendable {
        package let deleted: [String]
        /// The number of instances that stay because a source manages them.
        package let remaining: Int64
        package let wasDown: Bool
        package let historyID: String?
    }

    static let historyHeader: String = "X-Regdns-History-Id"

    /// Deletes all instances of a service, and ends its down state.
    ///
    /// - Returns: Nil if there was nothing that a client can delete, or the server is too old to have the route.
    package func deleteService(_ service: String) async throws(RegdnsError) -> ServiceDeletion? {
        let (reply, link) = try await servers.send(.DELETE, "/api/v1/services/\(PercentEncoding.part(service))")
        if [404, 405, 409].contains(reply.status) { return nil }
        let json: JSONValue = try link.document(reply)
        return ServiceDeletion(
            deleted: json.strings("deleted"), remaining: json.member("remaining")?.int64Value ?? 0,
            wasDown: json.member("was_down")?.boolValue ?? false,
            historyID: reply.headers.first(name: Self.historyHeader))
    }

    /// Returns the server's JSON for each service that has no healthy instance.
    package func downServices() async throws(RegdnsError) -> [JSONValue] {
        let (reply, link) = try await servers.send(.GET, "/api/v1/down-services")
        guard reply.status != 404 else {
            throw Self.unsupported(
                "does not track the services that are down, because it runs an earlier release", link, status: 404)
        }
        return try link.document(reply).elements("services")
    }
}
