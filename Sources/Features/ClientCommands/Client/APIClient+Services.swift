import CommandSupport
import HTTPClient
import NIOHTTP1
import RegistryClient
package import Settings

extension APIClient {
    /// Returns the instances that match the filters. Without `status`, instances of every status are included.
    func instances(
        service: String? = nil, tags: [String] = [], status: String? = nil
    ) async throws(UserError) -> [ServiceInstance] {
        let status = status.map { InstanceStatus(rawValue: $0) }
        return try await call { client throws(RegdnsError) in
            try await client.instances(of: service, tags: tags, exactly: status)
        }
    }

    /// Returns the server's status document.
    func status() async throws(UserError) -> JSONValue { try document(await http.send(.GET, "/api/v1/status")) }

    /// Creates or replaces the definition of a service. Returns true if it was created.
    package func define(_ service: String, _ text: [UInt8]) async throws(UserError) -> Bool {
        try await call { client throws(RegdnsError) in try await client.define(service, text: text) }
    }

    /// Returns the original text of a service's definition, or nil if there is none.
    package func definition(of service: String) async throws(UserError) -> [UInt8]? {
        try await call { client throws(RegdnsError) in try await client.definitionText(of: service) }
    }

    /// Deletes a definition. Returns false if there was none.
    package func undefine(_ service: String) async throws(UserError) -> Bool {
        try await call { client throws(RegdnsError) in try await client.undefine(service) }
    }
}
