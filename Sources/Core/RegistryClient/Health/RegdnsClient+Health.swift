import HTTPClient
import NIOHTTP1

/// TTL reports, drains and routing policies. Every call throws `refused` if the server is too old to have them.
extension RegdnsClient {
    // MARK: Checks

    /// Reports the state of a TTL check. The report is valid for the check's TTL, and renews the instance's lease.
    ///
    /// - Parameters:
    ///   - check: The ID of the check, which is `ttl` unless it was given another.
    ///   - id: The ID of the instance.
    ///   - state: `passing`, `warning` or `critical`.
    ///   - output: A description of the state, which appears in the instance's health.
    /// - Throws: `gone` if the instance or the check does not exist.
    public func reportCheck(
        _ check: String = "ttl", of id: String, state: ServiceHealth.State = .passing, output: String = ""
    ) async throws(RegdnsError) {
        let path = "/api/v1/instances/\(PercentEncoding.part(id))/checks/\(PercentEncoding.part(check))"
        let (reply, link) = try await sendHealthRequest(
            .PUT, path, body: ["state": .string(state.rawValue), "output": .string(output)])
        _ = try link.accepted(reply)
    }

    /// Throws if the server that registered an instance ignored its checks, as earlier releases do.
    ///
    /// - Parameter deregistersOnFailure: Whether to remove the instance then, so that it does not resolve unchecked.
    func confirmChecks(
        of id: String, reply: HTTPReply, link: ServerLink, deregistersOnFailure: Bool
    ) async throws(RegdnsError) {
        if try link.document(reply).member("health") != nil { return }
        let path = "/api/v1/instances/\(PercentEncoding.part(id))"
        let stored = try await link.send(.GET, path)
        guard !Self.isGone(stored), try link.document(stored).member("checks") == nil else { return }
        var why = "ignored the health checks, because it runs an earlier release"
        if deregistersOnFailure {
            do throws(RegdnsError) {
                _ = try link.accepted(await link.send(.DELETE, path))
                why += ", so the instance was deregistered"
            } catch {
                why += ", and instance \(id) could not be deregistered: \(error.why)"
            }
        }
        throw Self.unsupported(why, link, status: reply.status)
    }

    // MARK: Drains

    /// Takes an instance or a host out of service until ``undrain(_:)``. The drain survives re-registration. That of an
    /// instance expires 24 hours after the instance disappears.
    ///
    /// - Throws: `gone` if the instance does not exist.
    public func drain(_ target: ServiceDrain.Target, reason: String = "") async throws(RegdnsError) {
        _ = try await drainReturningCacheTime(target, reason: reason)
    }

    /// Drains a target, and returns how long DNS caches may still hold it. Nil if the server is too old to report that.
    package func drainReturningCacheTime(
        _ target: ServiceDrain.Target, reason: String
    ) async throws(RegdnsError) -> Duration? {
        let (reply, link) = try await sendHealthRequest(.PUT, Self.path(target), body: ["reason": .string(reason)])
        _ = try link.accepted(reply)
        return (try? JSONValue.parse(reply.body))?.member("cache_seconds")?.int64Value.map { .seconds($0) }
    }

    /// Removes a drain, even if its instance no longer exists. Returns false if there was none.
    ///
    /// An instance stays out of service while its host is drained.
    @discardableResult
    public func undrain(_ target: ServiceDrain.Target) async throws(RegdnsError) -> Bool {
        let (reply, link) = try await sendHealthRequest(.DELETE, Self.path(target))
        // 409 means that only the instance's host is drained.
        if Self.isGone(reply) || reply.status == 409 { return false }
        return try link.document(reply).member("was_drained")?.boolValue ?? true
    }

    /// All drains in the namespace.
    public func drains() async throws(RegdnsError) -> [ServiceDrain] {
        try await list("drains").compactMap { ServiceDrain($0) }
    }

    private static func path(_ target: ServiceDrain.Target) -> String {
        switch target {
        case .instance(let id): "/api/v1/instances/\(PercentEncoding.part(id))/drain"
        case .host(let host): "/api/v1/hosts/\(PercentEncoding.part(host))/drain"
        }
    }

    // MARK: Policies

    /// Creates or replaces the routing policy of a service, which need not have instances.
    public func setPolicy(_ policy: ServicePolicy, of service: String) async throws(RegdnsError) {
        let (reply, link) = try await sendHealthRequest(.PUT, Self.policyPath(service), body: .object(policy.fields))
        _ = try link.accepted(reply)
    }

    /// Returns the routing policy of a service, or nil if it has none.
    public func policy(of service: String) async throws(RegdnsError) -> ServicePolicy? {
        let (reply, link) = try await sendHealthRequest(.GET, Self.policyPath(service))
        return Self.isGone(reply) ? nil : ServicePolicy(try link.document(reply))
    }

    /// Deletes the routing policy of a service. Returns false if there was none.
    @discardableResult
    public func deletePolicy(of service: String) async throws(RegdnsError) -> Bool {
        let (reply, link) = try await sendHealthRequest(.DELETE, Self.policyPath(service))
        if Self.isGone(reply) { return false }
        _ = try link.accepted(reply)
        return true
    }

    /// All routing policies in the namespace, in the server's order.
    public func policies() async throws(RegdnsError) -> [(service: String, policy: ServicePolicy)] {
        try await list("policies").map { ($0.text("service"), ServicePolicy($0)) }
    }

    /// Returns the server's JSON for the policy of a service, or for all policies, with `failover_site` and `warnings`.
    /// Earlier releases omit those.
    package func explainedPolicies(of service: String?) async throws(RegdnsError) -> [JSONValue] {
        let path: String = service.map(Self.policyPath) ?? "/api/v1/policies"
        let (reply, link) = try await servers.send(.GET, path + "?explain=true")
        guard reply.status != 404 else { return [] }
        return service == nil ? try link.document(reply).elements("policies") : [try link.document(reply)]
    }

    private static func policyPath(_ service: String) -> String { "/api/v1/policies/\(PercentEncoding.part(service))" }

    // MARK: Requests

    /// Returns the array `name` from the route of the same name.
    private func list(_ name: String) async throws(RegdnsError) -> [JSONValue] {
        let (reply, link) = try await sendHealthRequest(.GET, "/api/v1/\(name)")
        guard let items = try link.document(reply).member(name)?.arrayValue else {
            throw link.unexpected(reply, "has no \"\(name)\" field")
        }
        return items
    }

    /// Sends a request, and throws if its 404 means that the server lacks the route.
    private func sendHealthRequest(
        _ method: HTTPMethod, _ path: String, body: JSONValue? = nil
    ) async throws(RegdnsError) -> (reply: HTTPReply, link: ServerLink) {
        let (reply, link) = try await servers.send(method, path, json: body?.serialized())
        guard reply.status == 404, try await Self.lacksHealthRoutes(link) else { return (reply, link) }
        throw Self.unsupported(
            "has no health checks, drains or routing policies, because it runs an earlier release", link, status: 404)
    }

    /// Returns whether a server predates the health routes. On any other server, the list of drains always exists.
    private static func lacksHealthRoutes(_ link: ServerLink) async throws(RegdnsError) -> Bool {
        try await link.send(.GET, "/api/v1/drains").status == 404
    }

    /// Returns the error for a server that runs an earlier release.
    static func unsupported(_ why: String, _ link: ServerLink, status: Int) -> RegdnsError {
        var error = link.failure(.refused, why, status: status)
        error.needsServerUpgrade = true
        return error
    }
}
