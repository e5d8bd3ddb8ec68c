package import APISupport
import HTTPServer
import JSON
package import RegistryStore

/// `/api/v1/definitions`: service definitions, which describe a service independently of its instances. Each is a JSON
/// object stored byte for byte under the service's name until it is deleted.
package struct DefinitionsAPI: Sendable {
    private let registry: Registry
    private let writer: any RegistryWriter

    /// The error message for a service without a definition.
    package static let unknown = "Definition not found"

    /// The page size of a list, in definitions and in bytes.
    static let maxListCount = 1000
    static let maxListBytes = 4 << 20

    /// - Parameter writer: The target of writes: the registry, or the external store that it mirrors.
    package init(registry: Registry, writer: any RegistryWriter) {
        self.registry = registry
        self.writer = writer
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        func add(
            _ method: RequestMethod, _ pattern: String, _ name: String,
            _ handle: @escaping @Sendable (Invocation) async throws(APIError) -> HTTPResponse
        ) {
            routes.add(method, pattern, Operation(name, access: .tenant, handle: handle).alsoForScopedTokens)
        }
        add(.get, "/api/v1/definitions", "ListDefinitions") { invocation throws(APIError) in try list(invocation) }
        add(.get, "/api/v1/definitions/{service}", "GetDefinition") { invocation throws(APIError) in
            try await get(invocation)
        }
        add(.put, "/api/v1/definitions/{service}", "Define") { invocation throws(APIError) in
            try await define(invocation)
        }
        add(.delete, "/api/v1/definitions/{service}", "Undefine") { invocation throws(APIError) in
            try await undefine(invocation)
        }
        routes.declare("GetDefinition", reading: .oneEntry())
        routes.declare(readsBeforeWrites: "GetDefinition")
    }

    /// Returns the namespace and key of a service's definition.
    private static func storageKey(
        of service: String, for invocation: Invocation
    ) -> (namespace: Namespace, key: [UInt8]) {
        (invocation.namespace.with(.definitions), KeyLayout.definitionKey(of: service))
    }

    // MARK: Writing

    private func define(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let service = invocation.parameters[0]
        let body = invocation.call.body
        try DefinitionBody.check(service: service)
        try DefinitionBody.check(body)
        let (namespace, key) = Self.storageKey(of: service, for: invocation)
        let put = Intent.put(namespace: namespace, key: key, value: .bytes(body), lease: .permanent)
        var isReplaced = registry.entry(namespace: namespace, key: key) != nil
        do throws(RegistryError) {
            // An external store may report no change if the value is identical.
            if let change = try await writer.apply([put]).changes.first { isReplaced = change.previous != nil }
        } catch {
            throw APIError(error, failing: DefinitionBody.failed.message)
        }
        return .json(isReplaced ? .ok : .created) { $0.member("service_name", service) }
    }

    private func undefine(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let service = invocation.parameters[0]
        let failure = "Failed to delete the definition"
        guard try await find(service, for: invocation, failing: failure) != nil else {
            throw Self.notFound(of: service)
        }
        let (namespace, key) = Self.storageKey(of: service, for: invocation)
        do throws(RegistryError) {
            try await writer.apply([.delete(namespace: namespace, key: key, preconditions: [.exists])])
        } catch .preconditionFailed {
            throw Self.notFound(of: service)
        } catch {
            throw APIError(error, failing: failure)
        }
        return HTTPResponse(status: .ok)
    }

    private static func notFound(of service: String) -> APIError {
        APIError(.notFound, unknown, detail: "service \"\(service)\" has no definition")
    }

    // MARK: Reading

    /// Returns a service's definition. On a miss it checks upstream, because another node may have just stored it.
    private func find(
        _ service: String, for invocation: Invocation, failing message: String
    ) async throws(APIError) -> Entry? {
        let (namespace, key) = Self.storageKey(of: service, for: invocation)
        if let entry = registry.entry(namespace: namespace, key: key) { return entry }
        guard !key.isEmpty else { return nil }
        try await writer.fetchMissing([String(decoding: key, as: UTF8.self)], in: namespace, failing: message)
        return registry.entry(namespace: namespace, key: key)
    }

    private func get(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let service = invocation.parameters[0]
        guard let entry = try await find(service, for: invocation, failing: Self.unknown) else {
            throw Self.notFound(of: service)
        }
        return HTTPResponse(
            status: .ok, headers: [.contentType: HTTPResponse.jsonType], body: .bytes(registry.value(of: entry)))
    }

    /// Lists the tenant's definitions in key order. If there is another page, `next` holds the name to pass as
    /// `?after=`.
    private func list(_ invocation: Invocation) throws(APIError) -> HTTPResponse {
        let after = try Self.after(invocation.call.query)
        try writer.checkContent(failing: "Failed to list definitions")
        let (namespace, key) = Self.storageKey(of: after ?? "", for: invocation)
        let found = registry.range(
            namespace: namespace, lower: after == nil ? [] : key + [0], upper: nil, limit: Self.maxListCount)
        var json = JSONWriter()
        json.beginObject()
        json.name("definitions")
        json.beginObject()
        var (listed, byteCount, last) = (0, 0, "")
        for entry in found.entries where byteCount < Self.maxListBytes {
            let value = registry.value(of: entry)
            // Under a memory limit, a full page may not fit into a response.
            if listed > 0, json.count + value.count > ResponseLimit.bytes / 2 { break }
            last = KeyLayout.decode(entry.key)
            listed += 1
            // A value written directly to an external store may be invalid.
            guard let text = DefinitionBody.object(in: value) else { continue }
            json.name(last)
            json.raw(text)
            byteCount += text.count
        }
        json.endObject()
        if listed < found.totalCount { json.member("next", last) }
        json.endObject()
        return HTTPResponse.json(.ok, json).listing(isEmpty: listed == 0)
    }

    private static func after(_ query: String?) throws(APIError) -> String? {
        guard let query, !query.isEmpty else { return nil }
        let items = URLText.queryItems(query)
        guard let items, items.allSatisfy({ $0.name == "after" }) else {
            throw APIError(
                .badRequest, "Failed to list definitions",
                detail:
                    "query: \(items == nil ? URLText.invalidEncodingDetail : "the only supported parameter is after")")
        }
        return items.last?.value
    }
}
