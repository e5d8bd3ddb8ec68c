import HTTPClient
import NIOHTTP1

/// Definitions say what a service is. They stay until they are deleted, whether it has instances or not.
extension RegdnsClient {
    private func path(_ service: String) -> String { "/api/v1/definitions/\(PathText.part(service))" }

    /// Puts a definition in the place of the one there is; true when there was none.
    @discardableResult
    public func define(_ service: String, as definition: ServiceDefinition) async throws(RegdnsError) -> Bool {
        try await define(service, text: definition.json.serialized())
    }

    /// The same with a text, which the server keeps octet for octet.
    package func define(_ service: String, text: [UInt8]) async throws(RegdnsError) -> Bool {
        let (reply, link) = try await servers.send(.PUT, path(service), json: text)
        return try link.accepted(reply).status == 201
    }

    /// The definition of a service; nil when there is none.
    public func definition(of service: String) async throws(RegdnsError) -> ServiceDefinition? {
        guard let text = try await definitionText(of: service) else { return nil }
        do {
            return ServiceDefinition(try JSONValue.parse(text))
        } catch {
            throw RegdnsError(.refused, servers: [server], why: "the definition of \(service) is not valid JSON")
        }
    }

    /// The definition as its author wrote it; nil when there is none.
    package func definitionText(of service: String) async throws(RegdnsError) -> [UInt8]? {
        let (reply, link) = try await servers.send(.GET, path(service))
        return Self.saysUndefined(reply) ? nil : try link.accepted(reply).body
    }

    /// Deletes a definition; false when there was none.
    @discardableResult
    public func undefine(_ service: String) async throws(RegdnsError) -> Bool {
        let (reply, link) = try await servers.send(.DELETE, path(service))
        if Self.saysUndefined(reply) { return false }
        _ = try link.accepted(reply)
        return true
    }

    /// All definitions, in the server's order.
    public func definitions() async throws(RegdnsError) -> [(service: String, definition: ServiceDefinition)] {
        var definitions: [(service: String, definition: ServiceDefinition)] = []
        var after: String?
        while true {
            let query = after.map { "?after=\(PathText.part($0))" } ?? ""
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

    /// Whether a server says that there is no such definition, and not that it is of a version without any.
    private static func saysUndefined(_ reply: HTTPReply) -> Bool {
        reply.status == 404
            && (try? JSONValue.parse(reply.body))?.member("Error")?.stringValue == "Definition not found"
    }
}
