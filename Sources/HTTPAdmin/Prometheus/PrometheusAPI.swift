package import APISupport
import HTTPServer
import JSON
package import RegistryStore

/// Lists instances as scrape targets, in the format of Prometheus's `http_sd_configs`.
package struct PrometheusAPI: Sendable {
    private let registry: Registry
    private let writer: any RegistryWriter
    private let cache: ResponseCache

    /// - Parameter writer: Reports whether an external store has been loaded.
    package init(registry: Registry, writer: any RegistryWriter, cache: ResponseCache) {
        self.registry = registry
        self.writer = writer
        self.cache = cache
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        let list = Operation("ListPrometheusTargets", access: .tenant) { invocation async throws(APIError) in
            try await listTargets(invocation)
        }.alsoForScopedTokens
        // Prometheus retains its targets after an error, but silently stops monitoring those that a list omits.
        routes.add(.get, "/api/v1/prometheus/targets", list.cancelOnDisconnect.reading(.snapshot))
    }

    private func listTargets(_ invocation: Invocation) async throws(APIError) -> HTTPResponse {
        let filter = try TargetFilter(query: invocation.call.query)
        try writer.checkContent(failing: "Failed to list targets")
        if !["true", Completeness.Gap.unreadSource.name].contains(invocation.call.headers[IncompleteHeader.allow]) {
            try registry.checkSources(of: nil, in: invocation.namespace)
            for service in filter.services { try registry.checkSources(of: service, in: invocation.namespace) }
        }
        let gap: Completeness.Gap? = registry.completeness.gap
        let key = ResponseKey([invocation.call.target], of: invocation.call, in: invocation.namespace)
        var response: HTTPResponse = try await cache.respond(to: key) { sources throws(APIError) in
            if filter.services.isEmpty { sources.add(.namespace(invocation.namespace)) }
            for service in filter.services { sources.add(.service(invocation.namespace, service.lowercased())) }
            return try await encodeTargets(in: invocation.namespace, matching: filter)
        }
        response.headers[IncompleteHeader.gap] = gap?.name
        return response
    }

    private func encodeTargets(
        in namespace: Namespace, matching filter: TargetFilter
    ) async throws(APIError) -> HTTPResponse {
        let entries: [Entry] =
            filter.services.isEmpty
            ? registry.instances(namespace: namespace)
            : filter.services.sorted().flatMap { registry.instances(namespace: namespace, service: $0) }
        return try await LargeListLimiter.shared.write(of: entries.count, for: namespace) {
            () async throws(APIError) in
            try await ResponseMeter.respond(items: entries.count, contentType: HTTPResponse.jsonType) {
                meter throws(APIError) in
                var json = JSONWriter()
                var isEmpty: Bool = true
                json.beginArray()
                for entry in registry.localHealth.results.shown(entries) {
                    guard let target = ScrapeTarget(entry, in: registry), filter.matches(target) else { continue }
                    isEmpty = false
                    target.write(into: &json)
                    try await meter.flush(json.count) { json.takeBytes() }
                }
                json.endArray()
                return HTTPResponse.json(.ok, json).listing(isEmpty: isEmpty)
            }
        }
    }
}

/// The query parameters of the target list.
private struct TargetFilter {
    /// A target belongs to one of these. Empty for all services.
    private(set) var services: Set<String> = []
    /// A target has all of these.
    private var tags: [String] = []
    private var isHealthyOnly: Bool = false

    init(query: String?) throws(APIError) {
        guard let items = URLText.queryItems(query ?? "") else {
            throw Self.invalid("query: \(URLText.invalidEncodingDetail)")
        }
        for item in items {
            switch (item.name, item.value) {
            case ("service", ""), ("tag", ""): throw Self.invalid("\(item.name): the value is empty; expected a name")
            case ("service", let name): services.insert(name)
            case ("tag", let name): tags.append(name)
            case ("healthy", "true"), ("healthy", "false"): isHealthyOnly = item.value == "true"
            case ("healthy", let value): throw Self.invalid("healthy: \"\(value)\" is not true or false")
            default: throw Self.invalid("unknown parameter \"\(item.name)\"; expected service, tag or healthy")
            }
        }
    }

    func matches(_ target: ScrapeTarget) -> Bool {
        (target.isHealthy || !isHealthyOnly) && tags.allSatisfy { tag in target.tags.contains { $0.isExactly(tag) } }
    }

    private static func invalid(_ detail: String) -> APIError {
        APIError(.badRequest, "Invalid target filter", detail: detail)
    }
}
