package import APISupport
package import DNSServer
import HTTPServer
import JSON
package import RegistryStore

/// `/api/v1/policies`: the routing policy of each service. A policy stays until it is deleted, whether or not the
/// service has instances.
package struct PoliciesAPI: Sendable {
    private let registry: Registry
    private let writer: any RegistryWriter
    private let served: ServedNames?
    private let maxPolicies: Int

    private static let failed: APIError = RoutingPolicy.rejected
    private static let unknown = "Policy not found"
    /// The fields that only responses have. A request may repeat them, so that a client can send a response back.
    private static let responseFields: Set<String> = ["service", "managed_by", "failover_site", "warnings"]

    /// - Parameters:
    ///   - writer: The target of writes: the registry, or the external store that it mirrors.
    ///   - served: The source of the state that `?explain=true` adds.
    ///   - maxPolicies: The most policies in one namespace, unless `--namespace-capacity` is lower.
    package init(
        registry: Registry, writer: any RegistryWriter, served: ServedNames? = nil,
        maxPolicies: Int = RoutingPolicy.maxPerNamespace
    ) {
        self.registry = registry
        self.writer = writer
        self.served = served
        self.maxPolicies = maxPolicies
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        func add(
            _ method: RequestMethod, _ pattern: String, _ name: String,
            _ handle: @escaping @Sendable (Invocation) async throws(APIError) -> HTTPResponse
        ) {
            routes.add(method, pattern, Operation(name, access: .tenant, handle: handle).alsoForScopedTokens)
        }
        add(.get, "/api/v1/policies", "ListPolicies") { invocation throws(APIError) in try list(invocation) }
        let pattern = "/api/v1/policies/{service}"
        add(.get, pattern, "GetPolicy") { invocation throws(APIError) in try await get(invocation) }
        routes.declare(readsBeforeWrites: "GetPolicy")
        add(.put, pattern, "SetPolicy") { invocation throws(APIError) in try await set(invocation) }
        add(.delete, pattern, "DeletePolicy") { invocation throws(APIError) in try await delete(invocation) }
    }

    // MARK: Writing

    private func set(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let service = invocation.parameters[0]
        var policy = try Self.policy(in: invocation.call.body, of: service)
        try RoutingPolicy.check(service: service)
        guard policy.failoverSites.isEmpty || invocation.namespace == .default else {
            throw APIError(
                .badRequest, Self.failed.message,
                detail: "site_failover: only the default namespace can use other sites"
            )
        }
        try await fetchMissingParts(invocation, failing: Self.failed.message)
        policy.managedBy = registry.policy(of: service, in: invocation.namespace)?.managedBy
        let intents = try policy.put(of: service, in: invocation.namespace, registry, limit: maxPolicies)
        try await writer.apply(intents, failing: Self.failed.message)
        return .json(.ok, Self.json(policy, of: service))
    }

    private static func policy(in body: [UInt8], of service: String) throws(APIError) -> RoutingPolicy {
        if let named = try JSONMembers(parsing: body, failure: failed).string("service"),
            named.lowercased() != service.lowercased()
        {
            throw failed.with(detail: "service: \"\(named)\" does not match \"\(service)\" in the path")
        }
        guard let text = DefinitionBody.object(in: body), case .object(let fields)? = try? JSONValue.parse(text) else {
            throw failed.with(detail: "body: expected an object, got null")
        }
        do throws(RegistryError) {
            return try RoutingPolicy(.object(fields.filter { !responseFields.contains($0.0) }))
        } catch {
            throw APIError(error, failing: failed.message)
        }
    }

    private func delete(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let failure = "Failed to delete the policy"
        try await fetchMissingParts(invocation, failing: failure)
        let entries: [Entry] = registry.policyEntries(of: invocation.parameters[0], in: invocation.namespace)
        guard !entries.isEmpty else { throw Self.notFound(invocation) }
        // The mirror of an external store may still show a policy that another node has deleted.
        let required: Entry? = entries.count == 1 ? entries.first : nil
        do throws(RegistryError) {
            try await writer.apply(
                RoutingPolicy.delete(of: invocation.parameters[0], in: invocation.namespace, requiring: required))
        } catch .preconditionFailed {
            throw Self.notFound(invocation)
        } catch {
            throw APIError(error, failing: failure)
        }
        return HTTPResponse(status: .ok)
    }

    // MARK: Reading

    /// Checks the external store for the parts of the policy that another node may just have written.
    private func fetchMissingParts(_ invocation: Invocation, failing message: String) async throws(APIError) {
        let namespace: Namespace = invocation.namespace.with(.policies)
        for part in RoutingPolicy.Part.allCases {
            let key: [UInt8] = RoutingPolicy.key(of: invocation.parameters[0], part: part)
            guard registry.entry(namespace: namespace, key: key) == nil else { continue }
            try await writer.fetchMissing([String(decoding: key, as: UTF8.self)], in: namespace, failing: message)
        }
    }

    private func get(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let service: String = invocation.parameters[0]
        // A known policy stays readable while the external store is down.
        if registry.policyEntries(of: service, in: invocation.namespace).isEmpty {
            try await fetchMissingParts(invocation, failing: Self.unknown)
        }
        guard let policy = registry.policy(of: service, in: invocation.namespace) else {
            throw Self.notFound(invocation)
        }
        return .json(.ok, json(policy, of: service, for: invocation))
    }

    private func list(_ invocation: Invocation) throws(APIError) -> HTTPResponse {
        try writer.checkContent(failing: "Failed to list policies")
        let entries = registry.range(namespace: invocation.namespace.with(.policies), lower: [], upper: nil).entries
        let policies = RoutingPolicy.list(entries).map { json($0.policy, of: $0.service, for: invocation) }
        return HTTPResponse.json(.ok) { $0.member("policies", json: .array(policies)) }.listing(
            isEmpty: policies.isEmpty)
    }

    /// Adds the policy's state if the request has `explain=true`. Earlier releases ignore the query, so no value fails.
    private func json(_ policy: RoutingPolicy, of service: String, for invocation: Invocation) -> JSONValue {
        let explains: Bool = invocation.call.query?.split(separator: "&").contains("explain=true") == true
        let state: PolicyState? =
            explains ? served?.state(of: policy, service: service, in: invocation.namespace, registry) : nil
        return Self.json(policy, of: service, state: state ?? PolicyState())
    }

    private static func json(
        _ policy: RoutingPolicy, of service: String, state: PolicyState = PolicyState()
    ) -> JSONValue {
        var fields: [(String, JSONValue)] = [("service", .string(service.lowercased()))]
        if case .object(let options) = policy.json { fields += options }
        if let name = policy.managedBy { fields.append(("managed_by", .string(name))) }
        if let site = state.failoverSite { fields.append(("failover_site", .string(site))) }
        if !state.warnings.isEmpty { fields.append(("warnings", .array(state.warnings.map(JSONValue.string)))) }
        return .object(fields)
    }

    private static func notFound(_ invocation: Invocation) -> APIError {
        APIError(.notFound, unknown, detail: "service \"\(invocation.parameters[0])\" has no policy")
    }
}
