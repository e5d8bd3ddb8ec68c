package import APISupport
package import HTTPServer
import JSON
package import Metrics
import RegistryService
package import RegistryStore
import ServerRuntime

/// Serves health and readiness to everyone, and metrics and status to operators.
package struct OperationsAPI: Sendable {
    /// Build information, shown by `/uptime` and `/api/v1/status`.
    package struct Build: Sendable {
        package var version: String
        package var revision: String
        package var date: String
        package var compiler: String

        package init(version: String, revision: String = "", date: String = "", compiler: String = "") {
            self.version = version
            self.revision = revision
            self.date = date
            self.compiler = compiler
        }
    }

    private let registry: Registry
    private let build: Build
    let providers: StatusProviders
    private let clock: RegistryClock
    private let startedAt: Int64

    package init(registry: Registry, build: Build, providers: StatusProviders, clock: RegistryClock = .system) {
        self.registry = registry
        self.build = build
        self.providers = providers
        self.clock = clock
        startedAt = clock.monotonicMilliseconds()
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        func add(
            _ pattern: String, _ name: String, head: Bool, forOperators: Bool = false,
            _ handler: @escaping @Sendable () -> HTTPResponse
        ) {
            var operation = Operation(name, access: .open) { _ in handler() }
            if forOperators { operation = operation.forOperators }
            routes.add(.get, pattern, operation)
            // Load balancers probe with HEAD. As in Amalgam8, `/` and `/uptime` reject it.
            if head { routes.add(.head, pattern, operation) }
        }
        routes.add(.get, "/", Operation("Root", access: .open) { .now(.success(Self.root($0.call))) })
        add("/uptime", "Uptime", head: false) { uptime() }
        add("/healthz", "Health", head: true) { health() }
        add("/readyz", "Ready", head: true) { readiness() }
        add("/metrics", "Metrics", head: true, forOperators: true) { metrics() }
        let statusPage = Operation("Status", access: .tenant) { _ in status() }
        let sourcesPage = Operation("Sources", access: .tenant) { _ in sources() }
        routes.add(.get, "/api/v1/status", statusPage.forOperators.operational)
        routes.add(.get, "/api/v1/sources", sourcesPage.forOperators.operational)
        let flush = Operation("FlushCache", access: .tenant) { invocation async throws(APIError) in
            try flushCache(invocation.call)
        }
        routes.add(.delete, "/api/v1/cache", flush.forOperators.operational)
    }

    /// Returns an empty 200 as Amalgam8 does, but redirects browsers to the dashboard.
    private static func root(_ call: HTTPCall) -> HTTPResponse {
        let isBrowser = call.headers[.accept]?.lowercased().contains("text/html") == true
        return isBrowser ? .redirect(to: "/ui/") : HTTPResponse(status: .ok)
    }

    /// Returns Amalgam8's health page.
    private func uptime() -> HTTPResponse {
        let loads = providers.loadAverages?() ?? LoadAverage.read()
        return .json(.ok) { json in
            json.name("UPTIME")
            json.beginObject()
            json.name("healthy")
            json.bool(providers.livenessFailures().isEmpty)
            json.name("properties")
            json.beginObject()
            json.member("uptime", GoText.duration(milliseconds: uptimeMilliseconds))
            for (index, name) in ["load_1m", "load_5m", "load_15m"].enumerated() {
                json.name(name)
                json.number(index < loads.count ? loads[index] : 0)
            }
            json.member("build_version", build.version)
            json.member("build_revision", build.revision)
            json.member("build_date", build.date)
            // Amalgam8's field name; it holds the Swift compiler version.
            json.member("build_goversion", build.compiler)
            json.endObject()
            json.endObject()
        }
    }

    /// Returns 200 with informational facts while all components are alive, and 503 otherwise.
    private func health() -> HTTPResponse {
        if let response = hangResponse() { return response }
        return .json(.ok) { json in
            json.member("status", "alive")
            json.member("node", registry.node)
            for field in providers.statusFields() { json.member(field.name, field.value) }
        }
    }

    /// The fallback response that the listener sends for status requests when their handlers hang.
    package var hangReport: HangReport {
        HangReport(paths: ["/healthz", "/readyz", "/uptime", "/metrics", "/api/v1/status"]) { hangResponse() }
    }

    /// Returns a 503 that lists the hung components, or nil if all are alive. Never blocks.
    private func hangResponse() -> HTTPResponse? {
        let reasons = providers.livenessFailures()
        if reasons.isEmpty { return nil }
        return .json(.serviceUnavailable) { json in
            json.member("status", "hanging")
            json.member("node", registry.node)
            json.member("reasons", reasons)
            // The standard error fields, for clients that display only those.
            json.member("Error", reasons.joined(separator: "; "))
            json.member("detail", reasons.joined(separator: "; "))
        }
    }

    private func readiness() -> HTTPResponse {
        let reasons = providers.notReady()
        return .json(reasons.isEmpty ? .ok : .serviceUnavailable) { json in
            json.name("ready")
            json.bool(reasons.isEmpty)
            json.member("reasons", reasons)
            let degradations = publicDegradations()
            if !degradations.isEmpty { json.member("degraded", degradations) }
        }
    }

    /// The degradations as a client without a token may see them.
    private func publicDegradations() -> [String] {
        var hidden: Set<String> = []
        return providers.degradations().compactMap { degradation in
            let what: String = degradation.what
            guard degradation.isForOperators, registry.limits.hasTenants else { return "\(what): \(degradation.why)" }
            return hidden.insert(what).inserted ? "\(what): run 'regdns status' as the operator for details" : nil
        }
    }

    private func metrics() -> HTTPResponse { Self.page(providers.metrics.flatMap { $0() }) }

    /// Returns the metrics in the Prometheus text format.
    package static func page(_ families: [MetricFamily]) -> HTTPResponse {
        HTTPResponse(
            status: .ok, headers: [.contentType: MetricText.contentType], body: .bytes(MetricText.render(families)))
    }

    /// Everything the CLI's `status` shows on one screen.
    private func status() -> HTTPResponse {
        let reasons = providers.notReady()
        let degradations = providers.degradations()
        return .json(.ok) { json in
            json.member("node", registry.node)
            json.member("version", build.version)
            json.name("ready")
            json.bool(reasons.isEmpty)
            json.member("not_ready", reasons)
            json.member("uptime_seconds", uptimeMilliseconds / 1000)
            json.member("revision", registry.revision)
            json.name("facts")
            json.beginObject()
            for field in providers.statusFields() { json.member(field.name, field.value) }
            json.endObject()
            json.name("counts")
            json.beginObject()
            for (name, value) in RegistryMetrics.statistics(registry.counts()) { json.member(name, Int64(value)) }
            json.endObject()
            json.name("figures")
            json.beginObject()
            for statistic in providers.statistics() {
                json.name(statistic.name)
                json.number(statistic.value)
            }
            json.endObject()
            json.name("degraded")
            json.beginArray()
            for degradation in degradations {
                json.beginObject()
                json.member("what", degradation.what)
                json.member("why", degradation.why)
                if let code = degradation.code { json.member("code", code.rawValue) }
                json.endObject()
            }
            json.endArray()
            json.member("warnings", providers.warnings())
            json.name("upstreams")
            json.beginArray()
            for upstream in providers.upstreams() { upstream.write(into: &json) }
            json.endArray()
            let sites: [JSONValue] = providers.peerSites()
            if !sites.isEmpty { json.member("peer_sites", json: .array(sites)) }
            let credentials: [JSONValue] = providers.expiringCredentials()
            if !credentials.isEmpty { json.member("expiring_credentials", json: .array(credentials)) }
        }
    }

    var nodeName: String { registry.node }
    private var uptimeMilliseconds: Int64 { clock.monotonicMilliseconds() - startedAt }
}
