import APISupport
import Basics
import FeatureAPI
import HTTPServer
import HealthChecks
import JSON
import RegistryStore

/// The routes that delete a whole service, and that list the services that are down.
struct ServicesAPI: Sendable {
    let registry: Registry
    let writer: any RegistryWriter
    let monitor: DownServiceMonitor?
    let finder: OutageFinder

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

    private func listDown(in namespace: Namespace) async throws(APIError) -> HTTPResponse {
        try writer.checkContent(failing: "Failed to list services")
        let rows: [ServiceOutage] = try await finder.outages(in: namespace, showing: registry.localHealth.results)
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
}
