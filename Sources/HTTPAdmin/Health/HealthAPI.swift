package import APISupport
import Basics
import HTTPServer
package import HealthChecks
import JSON
package import RegistryStore

/// The routes that report TTL checks, and that drain instances and hosts. They accept instances from any API or source.
package struct HealthAPI: Sendable {
    private let registry: Registry
    private let writer: any RegistryWriter
    private let health: HealthService
    private let caches: CacheLifetimes?

    /// - Parameters:
    ///   - writer: The target of writes: the registry, or the external store that it mirrors.
    ///   - caches: If nil, responses omit `cache_seconds`.
    package init(registry: Registry, writer: any RegistryWriter, health: HealthService, caches: CacheLifetimes? = nil) {
        self.caches = caches
        self.registry = registry
        self.writer = writer
        self.health = health
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        func add(
            _ method: RequestMethod, _ pattern: String, _ name: String,
            _ handle: @escaping @Sendable (Invocation) async throws(APIError) -> HTTPResponse
        ) {
            routes.add(method, pattern, Operation(name, access: .tenant, handle: handle))
        }
        let reporting = Operation("ReportCheck", access: .tenant) { invocation throws(APIError) in
            try tryRepeatReport(invocation)
        } handle: { invocation throws(APIError) in
            try await report(invocation)
        }
        routes.add(.put, "/api/v1/instances/{id}/checks/{check}", reporting)
        add(.put, "/api/v1/instances/{id}/drain", "DrainInstance") { invocation throws(APIError) in
            try await drain(.instance(id: invocation.parameters[0]), invocation)
        }
        add(.delete, "/api/v1/instances/{id}/drain", "UndrainInstance") { invocation throws(APIError) in
            try await undrain(.instance(id: invocation.parameters[0]), in: invocation.namespace)
        }
        add(.put, "/api/v1/hosts/{address}/drain", "DrainHost") { invocation throws(APIError) in
            try await drain(.host(ServiceHost(drained: invocation.parameters[0], field: "address")), invocation)
        }
        add(.delete, "/api/v1/hosts/{address}/drain", "UndrainHost") { invocation throws(APIError) in
            try await undrain(
                .host(ServiceHost(drained: invocation.parameters[0], field: "address")), in: invocation.namespace)
        }
        add(.get, "/api/v1/drains", "ListDrains") { invocation throws(APIError) in try list(invocation.namespace) }
        routes.declare(["ReportCheck", "DrainInstance", "UndrainInstance", "ListDrains"], scopedTokens: .admitted)
    }

    private static let reportFailure: String = "Failed to report the check"
    /// A larger report is not parsed on the event loop.
    private static let maxRepeatedReportBytes: Int = 4_096

    private typealias Report = (state: HealthState, output: String, warnings: [String])

    private static func reported(in invocation: Invocation) throws(APIError) -> Report {
        let body = try optionalBody(of: invocation, failing: reportFailure)
        let output = try body?.string("output") ?? ""
        // Consul's reports name this field `status`. Clients that send other values in it must keep working.
        let status: JSONValue? = body?.any("state") == nil ? body?.any("status") : nil
        let implied: HealthState? = [.passing, .warning, .critical].first { $0.rawValue == status?.stringValue }
        let text = try body?.string("state") ?? (implied ?? .passing).rawValue
        guard let state = HealthState(rawValue: text), state != .maintenance else {
            throw APIError(
                .badRequest, reportFailure,
                detail: "state: \"\(text.prefix(64))\", expected passing, warning or critical")
        }
        guard let status, implied == nil else { return (state, output, []) }
        return (state, output, [IgnoredInput.warning("status", status, expected: "passing, warning or critical")])
    }

    /// The fast path for a report that changes nothing. Returns nil for any other.
    private func tryRepeatReport(_ invocation: Invocation) throws(APIError) -> HTTPResponse? {
        guard invocation.call.body.count <= Self.maxRepeatedReportBytes else { return nil }
        let (state, output, warnings): Report = try Self.reported(in: invocation)
        let isDone: Bool = health.tryRepeatReport(
            check: invocation.parameters[1], of: invocation.parameters[0], in: invocation.namespace, state: state,
            output: output, if: { ScopedAccess.current?.scope.includes($0) != false })
        return isDone ? .done(warnings: warnings) : nil
    }

    private func report(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let failure: String = Self.reportFailure
        let (state, output, warnings): Report = try Self.reported(in: invocation)
        try writer.checkContent(failing: failure)
        do throws(RegistryError) {
            // A report does not always pass through the writer.
            try ScopedAccess.current?.check(instanceID: invocation.parameters[0])
            try await health.report(
                check: invocation.parameters[1], of: invocation.parameters[0], in: invocation.namespace, state: state,
                output: output)
        } catch {
            let response = APIError(error, failing: failure)
            if case .invalid("check", _, _) = error { throw APIError(.notFound, failure, detail: response.detail) }
            throw response
        }
        return .done(warnings: warnings)
    }

    private func drain(_ target: DrainRecord.Target, _ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let failure = "Failed to drain"
        let reason = try Self.optionalBody(of: invocation, failing: failure)?.string("reason") ?? ""
        try writer.checkContent(failing: failure)
        var json = JSONWriter()
        do throws(RegistryError) {
            let record: DrainRecord = try await health.drain(target, reason: reason, in: invocation.namespace)
            json.write(record, cacheSeconds: cacheSeconds(after: record, in: invocation.namespace))
        } catch {
            throw APIError(error, failing: failure)
        }
        return .json(.ok, json)
    }

    /// Returns how much longer DNS caches may hold responses from before a drain.
    private func cacheSeconds(after record: DrainRecord, in namespace: Namespace) -> Int64? {
        guard let caches else { return nil }
        let entries: [Entry]
        var former: Int64 = 0
        switch record.target {
        case .instance(let id): entries = registry.entry(namespace: namespace, id: id).map { [$0] } ?? []
        case .host(let host):
            former = caches.formerSeconds(of: host, in: namespace)
            let key: [UInt8] = record.target.key
            entries = registry.instances(namespace: namespace).filter {
                DrainRecord.Target.host($0.host ?? .none).key == key
            }
        }
        return entries.map { entry in
            let lease: Int64? = registry.leaseInfo(of: entry)?.lengthMilliseconds
            return caches.seconds(of: entry, leaseMilliseconds: lease, drainedAt: record.drain.since)
        }.reduce(former, max)
    }

    private func undrain(_ target: DrainRecord.Target, in namespace: Namespace) async throws(APIError) -> HTTPResponse {
        let failure = "Failed to undrain"
        try writer.checkContent(failing: failure)
        let wasDrained: Bool
        do throws(RegistryError) {
            wasDrained = try await health.undrain(target, in: namespace)
        } catch {
            throw APIError(error, failing: failure)
        }
        if !wasDrained, case .instance(let id) = target {
            if registry.entry(namespace: namespace, id: id) == nil {
                try await writer.fetchMissing([id], in: namespace, failing: failure)
            }
            guard let entry = registry.entry(namespace: namespace, id: id) else {
                throw APIError(.gone, failure, detail: APIError.unknownInstanceDetail)
            }
            if let host = registry.drain(for: entry)?.host {
                throw APIError(
                    .conflict, failure, detail: "the instance is drained because its host is; undrain the host \(host)")
            }
        }
        return .json(.ok) { $0.member("was_drained", json: .bool(wasDrained)) }
    }

    private func list(_ namespace: Namespace) throws(APIError) -> HTTPResponse {
        try writer.checkContent(failing: "Failed to list drains")
        let drains = health.drains(in: namespace)
        return HTTPResponse.json(.ok) { json in
            json.name("drains")
            json.beginArray()
            for record in drains { json.write(record) }
            json.endArray()
        }.listing(isEmpty: drains.isEmpty)
    }

    private static func optionalBody(
        of invocation: Invocation, failing message: String
    ) throws(APIError) -> JSONMembers? {
        if invocation.call.body.isEmpty { return nil }
        return try JSONMembers(
            parsing: invocation.call.body, failure: APIError(.badRequest, message, detail: "body: expected an object"))
    }
}
