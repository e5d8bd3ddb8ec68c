package import APISupport
import Basics
import HTTPServer
package import HealthChecks
import JSON
package import RegistryStore

/// The native HTTP API for instances and services. It is the v1 API of the Amalgam8 registry, which regdns can replace,
/// with extensions.
package struct InstancesAPI: Sendable {
    private let registry: Registry
    private let writer: any RegistryWriter
    private let registrar: InstanceRegistrar
    private let leases: LeasePolicy
    private let feed: EventFeed
    private let names: DNSNames?
    private let health: HealthService?
    private let cache: ResponseCache
    let indexMemory: IndexMemory
    let outageFinder: OutageFinder

    /// - Parameters:
    ///   - writer: The target of writes: the registry, or the external store that it mirrors.
    ///   - feed: Serves `/api/v1/events`.
    ///   - names: Looks up DNS names. If nil, responses omit them.
    ///   - health: Runs health checks. If nil, registrations with checks are rejected.
    ///   - cache: The server's cache. Without it, the API has one of its own.
    package init(
        registry: Registry, writer: any RegistryWriter, leases: LeasePolicy, feed: EventFeed, names: DNSNames? = nil,
        health: HealthService? = nil, cache: ResponseCache? = nil, maxIndexBytes: Int = 4 << 20
    ) {
        indexMemory = IndexMemory(limit: maxIndexBytes, metricPrefix: "regdns_api_", of: "HTTP API")
        outageFinder = OutageFinder(registry, indexMemory: indexMemory)
        self.registry = registry
        self.writer = writer
        registrar = InstanceRegistrar(registry: registry, writer: writer)
        self.leases = leases
        self.feed = feed
        self.names = names
        self.health = health
        self.cache = cache ?? ResponseCache(registry: registry)
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        func add(
            _ method: RequestMethod, _ pattern: String, _ name: String,
            _ handle: @escaping @Sendable (Invocation) async throws(APIError) -> HTTPResponse
        ) {
            routes.add(method, pattern, Operation(name, access: .tenant, handle: handle).alsoForScopedTokens)
        }
        add(.post, "/api/v1/instances", "Register") { invocation throws(APIError) in try await register(invocation) }
        InstanceLists(registry: registry, writer: writer, names: names, cache: cache).addRoutes(to: &routes)
        ServicesAPI(registry: registry, writer: writer, monitor: health?.downServices, finder: outageFinder)
            .addRoutes(to: &routes)
        add(.get, "/api/v1/instances/{id}", "GetInstance") { invocation throws(APIError) in
            try await get(invocation)
        }
        add(.put, "/api/v1/instances/{id}", "Update") { invocation throws(APIError) in try await update(invocation) }
        add(.patch, "/api/v1/instances/{id}", "Patch") { invocation throws(APIError) in try await patch(invocation) }
        add(.delete, "/api/v1/instances/{id}", "Deregister") { invocation throws(APIError) in
            try await deregister(invocation)
        }
        let renewal = Operation("Renew", access: .tenant) { invocation throws(APIError) in
            try tryRenew(invocation)
        } handle: { invocation throws(APIError) in
            try await renew(invocation)
        }.alsoForScopedTokens
        routes.add(.put, "/api/v1/instances/{id}/heartbeat", renewal.withScopedFastPath { tryRenew($0, in: $1) })
        let heartbeats = BatchHeartbeatHandler(writer: writer, registrar: registrar)
        add(.post, "/api/v1/heartbeats", "RenewMany") { invocation throws(APIError) in
            try await heartbeats.handle(invocation)
        }
        add(.get, "/api/v1/events", "Events") { invocation throws(APIError) in try feed.handle(invocation) }
        routes.declare("Events", readingService: InstanceLists.queriedService)
        add(.get, "/api/v1/skipped", "ListSkipped") { invocation in listSkipped(invocation.namespace) }
        let namespaces = Operation("ListNamespaces", access: .tenant) { _ async throws(APIError) in
            try await listNamespaces()
        }
        routes.add(.get, "/api/v1/namespaces", namespaces.forOperators.cancelOnDisconnect)
        routes.declare("GetInstance", reading: .oneEntry())
        routes.declare("Register", "Update", registering: .field(["service_name"]))
        routes.declare(shortWrites: "Register", "Update")
    }

    // MARK: Writing

    private func register(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let body = try RegistrationBody(parsing: invocation.call.body)
        let id = body.id
        let lease = leases.milliseconds(for: body)
        let registration = try admit(body, id: id, for: invocation, failing: RegistrationBody.failed.message)
        let grant = try await registrar.register(registration, body, lease: lease, in: invocation.namespace)
        let links = links(to: id, for: invocation)
        var response = registrationResponse(to: body, id: id, grant, links: links, status: .created)
        response.headers[.location] = links.instanceURL
        return response
    }

    /// Replaces an existing instance.
    private func update(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let body = try RegistrationBody(parsing: invocation.call.body)
        let id = invocation.parameters[0]
        if let bodyID = body.instanceID, bodyID != id {
            throw RegistrationBody.failed.with(
                detail: "instance_id: \"\(bodyID)\" does not match \"\(id)\" in the path")
        }
        let failure = "Failed to update instance"
        guard let entry = try await find(id, in: invocation.namespace, failing: failure) else {
            throw APIError(.gone, failure, detail: APIError.unknownInstanceDetail)
        }
        if let reason = entry.readOnlyReason { throw APIError(.conflict, failure, detail: reason) }
        let lease = leases.milliseconds(for: body)
        let key = registry.layout.primaryKey(service: body.service, id: id)
        var intents = [Intent]()
        if key != entry.key {
            // The service name changed, so move the entry to its new key in one revision.
            intents.append(.delete(namespace: invocation.namespace, key: entry.key, preconditions: [.exists]))
        }
        let preconditions: [Precondition] = key == entry.key ? [.exists] : []
        var registration = try admit(body, id: id, replacing: entry, for: invocation, failing: failure)
        if entry.isCopied(by: body) { registration.instance?.holders = entry.holders }
        intents.append(
            .put(
                namespace: invocation.namespace, key: key, value: .registration(registration),
                lease: body.leaseRequest(milliseconds: lease), preconditions: preconditions))
        try await writer.apply(intents, failing: failure)
        let isSameService: Bool = entry.identity?.service.isExactly(body.service) ?? true
        let grant = InstanceRegistrar.Grant(lease: lease, replaced: isSameService ? nil : entry)
        return registrationResponse(to: body, id: id, grant, links: links(to: id, for: invocation), status: .ok)
    }

    private func patch(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let id: String = invocation.parameters[0]
        let patch = try InstancePatch(parsing: invocation.call.body)
        try await registrar.apply(patch, to: id, in: invocation.namespace) { health?.ttl(for: $0) ?? 0 }
        guard let entry = registry.entry(namespace: invocation.namespace, id: id),
            let instance = InstanceView(entry, in: registry, names: names, showing: registry.localHealth.results)
        else { throw APIError(.gone, InstancePatch.failure, detail: APIError.unknownInstanceDetail) }
        var json = JSONWriter()
        instance.write(.standard, into: &json)
        return .json(.ok, json)
    }

    private func deregister(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let failure = "Failed to deregister instance"
        let (exitStatus, warnings): (UInt8, [String]) = Self.exitStatus(of: invocation)
        if exitStatus != 0 { WriteAuthor.current?.reportCrash(exitStatus: exitStatus) }
        if let holder = try Self.holder(of: invocation, failing: failure) {
            let others: [String]
            do throws(RegistryError) {
                others = try await registrar.release(
                    invocation.parameters[0], holder: holder, exitStatus: exitStatus, in: invocation.namespace
                ) {
                    await reportExit(of: $0, status: exitStatus)
                }
            } catch {
                throw APIError(error, failing: failure)
            }
            return .json(.ok) { json in
                json.member("holders", others)
                if !warnings.isEmpty { json.member("warnings", warnings) }
            }
        }
        guard let entry = try await find(invocation.parameters[0], in: invocation.namespace, failing: failure) else {
            throw APIError(.gone, failure, detail: APIError.unknownInstanceDetail)
        }
        // As in Amalgam8, instances discovered from a source are read-only.
        if let origin = entry.sourceOrigin {
            throw APIError(.gone, failure, detail: APIError.managedInstanceDetail(origin: origin))
        }
        if await registrar.retainIfCrashed(entry, exitStatus: exitStatus) {
            return HTTPResponse(status: .ok).withHistoryID
        }
        let intent = Intent.delete(namespace: invocation.namespace, key: entry.key, preconditions: [.exists])
        try await writer.apply([intent], failing: failure)
        await reportExit(of: entry, status: exitStatus)
        return HTTPResponse.done(warnings: warnings).withHistoryID
    }

    private func reportExit(of entry: Entry, status: UInt8) async {
        if status != 0 { await health?.downServices.recordCrash(of: entry, detail: "exit status \(status)") }
    }

    private func renew(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let holder: String? = try Self.holder(of: invocation, failing: Self.renewalFailure)
        do throws(RegistryError) {
            if let holder {
                try await registrar.renew(invocation.parameters[0], holder: holder, in: invocation.namespace)
            } else {
                try await writer.renew(namespace: invocation.namespace, id: invocation.parameters[0])
            }
        } catch {
            throw APIError(error, failing: Self.renewalFailure)
        }
        return HTTPResponse(status: .ok)
    }

    /// The fast path for heartbeats, which usually find the store unlocked. Returns nil if the renewal would have to
    /// wait.
    private func tryRenew(_ invocation: Invocation) throws(APIError) -> HTTPResponse? {
        if let holder = try Self.holder(of: invocation, failing: Self.renewalFailure) {
            let isDone: Bool = registrar.tryRenew(invocation.parameters[0], holder: holder, in: invocation.namespace)
            return isDone ? HTTPResponse(status: .ok) : nil
        }
        do throws(RegistryError) {
            let isDone = try writer.tryRenew(namespace: invocation.namespace, id: invocation.parameters[0])
            return isDone ? HTTPResponse(status: .ok) : nil
        } catch {
            throw APIError(error, failing: Self.renewalFailure)
        }
    }

    /// The same for a scoped token, with one lookup. Returns nil on any failure, which the other paths then report.
    private func tryRenew(_ invocation: Invocation, in scope: TokenScope) -> HTTPResponse? {
        guard invocation.call.query == nil else { return nil }
        let isDone: Bool = registry.tryRenew(namespace: invocation.namespace, id: invocation.parameters[0]) {
            scope.includes($0)
        }
        return isDone ? HTTPResponse(status: .ok) : nil
    }

    private static let renewalFailure = "Failed to renew instance registration"

    private static func holder(of invocation: Invocation, failing message: String) throws(APIError) -> String? {
        try RegistrationBody.holder(parameter("holder=", of: invocation), failing: message)
    }

    private static func exitStatus(of invocation: Invocation) -> (status: UInt8, warnings: [String]) {
        let text: String = parameter("exit_status=", of: invocation) ?? "0"
        if let status = UInt8(text) { return (status, []) }
        return (0, [IgnoredInput.warning("exit_status", .string(text), expected: "0 to 255")])
    }

    /// Returns the value of one parameter. Others are ignored even if they are malformed, as in Amalgam8.
    private static func parameter(_ prefix: String, of invocation: Invocation) -> String? {
        let parameters: [Substring] = invocation.call.query?.split(separator: "&") ?? []
        guard let parameter = parameters.first(where: { $0.hasPrefix(prefix) }) else { return nil }
        return URLText.queryItems(String(parameter))?.first?.value ?? String(parameter)
    }

    /// Returns the registration with its checks. Throws if the client may not have their targets probed.
    ///
    /// - Parameter entry: The instance that an update replaces. Any client may retain the checks that a local client
    ///   registered for it, as long as they and the address stay the same.
    private func admit(
        _ body: RegistrationBody, id: String, replacing entry: Entry? = nil, for invocation: Invocation,
        failing message: String
    ) throws(APIError) -> Registration {
        let registration = body.registration(id: id).withDefault(
            region: registry.region, over: registry.entry(namespace: invocation.namespace, id: id))
        if body.checks.isEmpty { return registration }
        guard let health else {
            throw APIError(.badRequest, message, detail: "checks: this server does not run health checks")
        }
        let isLocal = invocation.call.isFromLocalProgram
        let stored = entry?.health
        let retainsChecks =
            !isLocal && stored?.localRegistrant != nil && stored?.checks == body.checks
            && entry?.instance?.endpoint == body.endpoint && entry?.registration?.host == registration.host
            && entry?.registration?.port == registration.port
        do throws(RegistryError) {
            let admitted = try health.admit(
                body.checks, for: registration, in: invocation.namespace, isLocalClient: isLocal || retainsChecks)
            // Retained checks stay on their node with their original proof, so the client gains no new permission.
            return retainsChecks ? admitted.withHealth(stored) : admitted
        } catch {
            throw APIError(error, failing: message)
        }
    }

    /// Returns the entry for an ID. On a miss it asks the writer to look for it remotely, because another node may have
    /// just registered it.
    private func find(_ id: String, in namespace: Namespace, failing message: String) async throws(APIError) -> Entry? {
        if let entry = registry.entry(namespace: namespace, id: id) { return entry }
        try await writer.fetchMissing([id], in: namespace, failing: message)
        return registry.entry(namespace: namespace, id: id)
    }

    // MARK: Reading

    private func get(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let filter = try InstanceFilter(query: invocation.call.query)
        let failure = "Instance not found"
        guard let entry = try await find(invocation.parameters[0], in: invocation.namespace, failing: failure),
            var instance = InstanceView(entry, in: registry, names: names, showing: registry.localHealth.results)
        else { throw APIError(.notFound, failure, detail: APIError.unknownInstanceDetail) }
        if filter.fields.needsPolicyEffects { instance.policyEffects = names?.policyEffects(entry) }
        var (json, tag) = (JSONWriter(), EntityTag())
        tag.add(writingTo: &json) { instance.write(filter.fields, into: &$0) }
        return tag.response(json).conditional(on: invocation.call)
    }

    /// Lists the default tenant and every tenant that has entries of any kind.
    private func listNamespaces() async throws(APIError) -> HTTPResponse {
        try writer.checkContent(failing: "Failed to list namespaces")
        let tenants: [Namespace] = Set(registry.namespaces().map { $0.with(.registrations) } + [.default]).sorted()
        var json = JSONWriter()
        json.beginObject()
        json.name("namespaces")
        json.beginArray()
        var meter = ResponseMeter()
        for (index, tenant) in tenants.enumerated() {
            if InstanceLists.shouldYield(index) { await Task.yield() }
            let services = registry.serviceSizes(namespace: tenant, limit: .max)
            json.beginObject()
            json.member("name", tenant.tenant)
            json.member("services", Int64(services.count))
            json.member("instances", Int64(services.reduce(0) { $0 + $1.instances }))
            json.endObject()
            try meter.collect(json.count) { json.takeBytes() }
        }
        json.endArray()
        json.endObject()
        return try meter.finish(.json(.ok, json))
    }

    /// Lists the tenant's keys whose values are not valid service records, to help debug a name that does not resolve.
    private func listSkipped(_ namespace: Namespace) -> HTTPResponse {
        .json(.ok) { json in
            json.name("skipped")
            json.beginArray()
            for value in registry.skippedValues(in: namespace) {
                json.beginObject()
                json.member("key", String(decoding: value.key, as: UTF8.self))
                json.member("reason", value.reason)
                json.endObject()
            }
            json.endArray()
        }
    }

    // MARK: Links

    private struct Links {
        let instanceURL: String
        let heartbeat: String
        /// The registered instance, used to report its DNS names and health.
        let instance: InstanceView?
    }

    private func links(to id: String, for invocation: Invocation) -> Links {
        let call = invocation.call
        let instanceURL =
            "\(call.claimsHTTPS ? "https" : "http")://\(call.authority)/api/v1/instances/"
            + URLText.encodePathSegment(id)
        let entry = registry.entry(namespace: invocation.namespace, id: id)
        return Links(
            instanceURL: instanceURL, heartbeat: instanceURL + "/heartbeat",
            instance: entry.flatMap { InstanceView($0, in: registry, names: names) })
    }

    /// Returns the response to a registration or an update, with the granted lease converted to seconds.
    private func registrationResponse(
        to body: RegistrationBody, id: String, _ grant: InstanceRegistrar.Grant, links: Links, status: HTTPStatus
    ) -> HTTPResponse {
        .json(status) { json in
            json.member("id", id)
            if let lease = grant.lease { json.member("ttl", LeasePolicy.displaySeconds(lease)) }
            json.name("links")
            json.beginObject()
            json.member("self", links.instanceURL)
            json.member("heartbeat", links.heartbeat)
            json.endObject()
            links.instance?.writeRegistrationExtensions(into: &json)
            if !grant.holders.isEmpty { json.member("holders", grant.holders) }
            var warnings = body.warnings(id: id)
            if let problem = links.instance?.host.listenAddressProblem {
                warnings.append("endpoint.value: \(problem); register an address that clients can reach")
            }
            if !warnings.isEmpty { json.member("warnings", warnings) }
            guard let replaced = grant.replaced else { return }
            json.name("replaced")
            json.object { json in
                json.member("service_name", replaced.identity?.service ?? "")
                json.member("endpoint", replaced.endpointText)
            }
        }
    }
}
