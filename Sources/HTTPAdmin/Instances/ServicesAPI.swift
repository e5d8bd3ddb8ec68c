import APISupport
import Basics
import HTTPServer
import HealthChecks
import JSON
import RegistryStore

/// The routes that delete a whole service, and that list the services that are down.
struct ServicesAPI: Sendable {
    let registry: Registry
    let writer: any RegistryWriter
    let monitor: DownServiceMonitor?
    let unhealthyServices: LazyIndex<UnhealthyServices>

    func addRoutes(to routes: inout RouteTable<Operation>) {
        let deletion = Operation("DeleteService", access: .tenant) { invocation async throws(APIError) in
            try await delete(invocation.parameters[0], in: invocation.namespace, query: invocation.call.query)
        }
        let list = Operation("ListDownServices", access: .tenant) { invocation async throws(APIError) in
            try await listDown(in: invocation.namespace)
        }
        routes.add(.delete, "/api/v1/services/{name}", deletion.alsoForScopedTokens)
        routes.add(.get, "/api/v1/down-services", list.cancelOnDisconnect.alsoForScopedTokens)
        // An incomplete node would miss instances.
        routes.declare("DeleteService", reading: .list)
    }

    // MARK: Deleting

    private func delete(_ service: String, in namespace: Namespace, query: String?) async throws(APIError)
        -> HTTPResponse
    {
        let failure: String = "Failed to delete service"
        // Ignoring a filter such as `healthy=false` would delete more than the client intended.
        if let query, !query.isEmpty {
            throw APIError(.badRequest, failure, detail: "query: \(PlainText.quoted(query)), expected no parameters")
        }
        try writer.checkContent(failing: failure)
        let all: [Entry] = registry.instances(namespace: namespace, service: service)
        let wasDown: Bool = registry.downService(service, in: namespace) != nil
        guard wasDown || !all.isEmpty else {
            throw APIError(.notFound, failure, detail: "service \(PlainText.quoted(service)) has no instances")
        }
        let entries: [Entry] = all.filter { !$0.isFromSource }
        if entries.isEmpty, let origin = all.first?.sourceOrigin {
            throw APIError(.conflict, failure, detail: "the source \(origin.source) manages it; remove it there")
        }
        let deletes: [Intent] = entries.map { .delete(namespace: namespace, key: $0.key) }
        do throws(RegistryError) {
            try ScopedAccess.current?.check(deletes)
            try await apply(deletes[...])
            if entries.count == all.count { try await monitor?.clear(service, in: namespace) }
        } catch {
            throw APIError(error, failing: failure)
        }
        return HTTPResponse.json(.ok) { json in
            json.member("deleted", entries.compactMap(\.indexedID))
            json.member("remaining", Int64(all.count - entries.count))
            json.member("was_down", json: .bool(wasDown))
        }.withHistoryID
    }

    /// Applies the deletes in one batch, or in several if the store's transactions are too small for that.
    private func apply(_ deletes: ArraySlice<Intent>) async throws(RegistryError) {
        var remaining: ArraySlice<Intent> = deletes
        var size: Int = deletes.count
        while !remaining.isEmpty {
            do throws(RegistryError) {
                try await writer.apply(Array(remaining.prefix(size)))
                remaining = remaining.dropFirst(size)
            } catch {
                guard case .limitExceeded("intents", let count, let bound) = error, size > 1 else { throw error }
                size = max(1, min(size - 1, size * bound / max(1, count)))
            }
        }
    }

    // MARK: Listing

    private struct Row {
        let service: String
        let cause: String
        let reason: String
        /// In Unix milliseconds, or 0 if unknown.
        let since: Int64
        let instanceID: String
        let endpoint: String
    }

    /// Lists the services whose number of healthy instances is 0 in the metrics.
    private func listDown(in namespace: Namespace) async throws(APIError) -> HTTPResponse {
        try writer.checkContent(failing: "Failed to list services")
        var rows: [Row] = registry.downServices(in: namespace).map {
            Row(
                service: $0.service, cause: $0.cause.rawValue, reason: $0.reason, since: $0.since,
                instanceID: $0.instanceID, endpoint: $0.endpoint)
        }
        for (index, service) in try await possiblyUnhealthy(in: namespace).enumerated() {
            if InstanceLists.shouldYield(index) { await Task.yield() }
            if let row = unhealthy(service, in: namespace) { rows.append(row) }
        }
        var json = JSONWriter()
        var meter = ResponseMeter()
        json.beginObject()
        json.name("services")
        json.beginArray()
        for row in rows.sorted(by: { $0.service < $1.service }) {
            json.object { json in
                json.member("service_name", row.service)
                json.member("cause", row.cause)
                json.member("reason", row.reason)
                if row.since > 0 { json.member("since", CivilTime(unixMilliseconds: row.since).rfc3339) }
                json.member("instance_id", row.instanceID)
                json.member("endpoint", row.endpoint)
            }
            try meter.collect(json.count) { json.takeBytes() }
        }
        json.endArray()
        json.endObject()
        return try meter.finish(.json(.ok, json))
    }

    /// Returns the services that are unhealthy in the store, and those with check results that only this node has.
    private func possiblyUnhealthy(in namespace: Namespace) async throws(APIError) -> [String] {
        guard var names = try await unhealthyServices.read(namespace, \.names) else {
            return registry.serviceNames(namespace: namespace)
        }
        for id in (registry.localHealth.results.byInstance[namespace] ?? [:]).keys {
            if let service = registry.entry(namespace: namespace, id: id)?.indexedService {
                names.insert(Array(service.utf8))
            }
        }
        return names.map { String(decoding: $0, as: UTF8.self) }
    }

    /// Describes a service by the instance that became unhealthy last. Returns nil if any is healthy.
    private func unhealthy(_ service: String, in namespace: Namespace) -> Row? {
        func failure(of entry: Entry) -> InstanceHealth? { entry.health.flatMap { $0.state.isHealthy ? nil : $0 } }
        let entries: [Entry] = registry.localHealth.results.shown(
            registry.instances(namespace: namespace, service: service))
        guard !entries.contains(where: \.isHealthy),
            let last = entries.max(by: { failure(of: $0)?.since ?? 0 < failure(of: $1)?.since ?? 0 })
        else { return nil }
        let health: InstanceHealth? = failure(of: last)
        return Row(
            service: service, cause: "unhealthy",
            reason: "no instance is healthy (\(health?.reason ?? "status \(last.status)"))", since: health?.since ?? 0,
            instanceID: last.indexedID ?? "", endpoint: last.endpointText)
    }
}
