import HTTPClient
import NIOHTTP1

/// Service definitions describe a service. They stay until they are deleted, whether or not the service has instances.
extension RegdnsClient {
    private func path(_ service: String) -> String { "/api/v1/definitions/\(PercentEncoding.part(service))" }

    /// Creates or replaces a service's definition. Returns true if it was created.
    @discardableResult
    public func define(_ service: String, as definition: ServiceDefinition) async throws(RegdnsError) -> Bool {
        try await define(service, text: definition.json.serialized())
    }

    /// Creates or replaces a definition from raw JSON, which the server stores byte for byte.
    package func define(_ service: String, text: [UInt8]) async throws(RegdnsError) -> Bool {
        let (reply, link) = try await servers.send(.PUT, path(service), json: text)
        return try link.accepted(reply).status == 201
    }

    /// Returns a service's definition, or nil if it has none.
    public func definition(of service: String) async throws(RegdnsError) -> ServiceDefinition? {
        guard let text = try await definitionText(of: service) else { return nil }
        do {
            return ServiceDefinition(try JSONValue.parse(text))
        } catch {
            throw RegdnsError(.refused, servers: [server], why: "the definition of \(service) is not valid JSON")
        }
    }

    /// Returns a service's definition as raw JSON, or nil if it has none.
    package func definitionText(of service: String) async throws(RegdnsError) -> [UInt8]? {
        let (reply, link) = try await servers.send(.GET, path(service))
        return Self.isDefinitionNotFound(reply) ? nil : try link.accepted(reply).body
    }

    /// Deletes a definition. Returns false if there was none.
    @discardableResult
    public func undefine(_ service: String) async throws(RegdnsError) -> Bool {
        let (reply, link) = try await servers.send(.DELETE, path(service))
        if Self.isDefinitionNotFound(reply) { return false }
        _ = try link.accepted(reply)
        return true
    }

    /// All definitions, in the server's order.
    public func definitions() async throws(RegdnsError) -> [(service: String, definition: ServiceDefinition)] {
        var definitions: [(service: String, definition: ServiceDefinition)] = []
        var after: String?
        while true {
            let query = after.map { "?after=\(PercentEncoding.part($0))" } ?? ""
            let (reply, link) = try await servers.send(.GET, "/api/v1/definitions" + query)
            let list = try link.document(reply)
            guard case .object(let part)? = list.member("definitions") else {
                throw link.unexpected(reply, "has no \"definitions\" field")
            }
            definitions += part.map { ($0.0, ServiceDefinition($0.1)) }
            guard let next = list.member("next")?.stringValue, next != after else { return definitions }
            after = next
        }
    }

    /// Distinguishes a missing definition from the 404 of an older server that lacks the route.
    private static func isDefinitionNotFound(_ reply: HTTPReply) -> Bool {
        reply.status == 404
            && (try? JSONValue.parse(reply.body))?.member("Error")?.stringValue == "Definition not found"
    }
}
