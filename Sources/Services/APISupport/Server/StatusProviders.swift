import Basics
package import HTTPServer
package import JSON
package import Metrics
package import ServerRuntime

/// The server state that the status routes report. The closures are called per request, from any thread.
package struct StatusProviders: Sendable {
    package typealias FlushError = APIError

    /// Removes the cached responses for a name, as the client wrote it, and for all names below it. Returns the name in
    /// canonical form and the number of responses removed.
    package typealias FlushCache = @Sendable (_ name: String) throws(FlushError) -> (name: String, count: Int)

    /// The error message for a failed cache flush.
    package static let flushFailure = "Failed to flush the cache"

    /// Why the node is not ready; empty when it is.
    package var notReady: @Sendable () -> [String] = { [] }
    /// Returns the components that have hung or exited and need a restart, or an empty array. Must not block on
    /// anything that could hang.
    package var livenessFailures: @Sendable () -> [String] = { [] }
    /// Facts for `/healthz`, in order: `store`, `sync`, ….
    package var statusFields: @Sendable () -> [(name: String, value: String)] = { [] }
    /// Returns the problems that `/readyz` and `/api/v1/status` report as `degraded`, without affecting readiness.
    package var degradations: @Sendable () -> [Degradation] = { [] }
    /// Returns warnings about settings that are permissive or ineffective and may be unintended.
    package var warnings: @Sendable () -> [String] = { [] }
    /// Returns additional statistics for `/api/v1/status` in display order, such as queries per second and members.
    package var statistics: @Sendable () -> [(name: String, value: Double)] = { [] }
    /// Returns the 1, 5 and 15 minute load averages. Nil reads the system's.
    package var loadAverages: (@Sendable () -> [Double])?
    /// Returns the status of the discovery sources, for `/api/v1/sources`.
    package var sources: @Sendable () -> [SourceSummary] = { [] }
    /// Returns the status of the upstream DNS servers, for `/api/v1/status`.
    package var upstreams: @Sendable () -> [UpstreamSummary] = { [] }
    /// Returns the status of the sites that this node follows, for `/api/v1/status`.
    package var peerSites: @Sendable () -> [JSONValue] = { [] }
    /// Returns the certificates and tokens that expire soon, for `/api/v1/status`.
    package var expiringCredentials: @Sendable () -> [JSONValue] = { [] }
    /// Returns the settings that differ from this node's, by the name of the peer, for `/api/v1/cluster/members`.
    package var differingSettings: @Sendable () -> [String: [String]] = { [:] }
    /// Flushes the forwarding cache, for `/api/v1/cache`.
    package var flushCache: FlushCache = { ($0, 0) }
    package var metrics: [MetricProvider] = []
    package init() {}
}

extension ServerParts {
    /// Returns closures that supply the aggregated status to the HTTP endpoints.
    package func providers(warnings: @escaping @Sendable () -> [String]) -> StatusProviders {
        var providers = StatusProviders()
        providers.notReady = { self.notReady }
        providers.livenessFailures = { self.livenessFailures }
        providers.statusFields = { self.statusFields }
        providers.degradations = { self.degradations }
        providers.warnings = { warnings() + self.statusWarnings }
        providers.statistics = { self.statistics }
        providers.metrics = [{ self.metrics() }]
        return providers
    }
}

/// The status of a source that regdns discovers services from, such as Docker.
package struct SourceSummary: Sendable {
    let source: String
    let location: String
    let state: String
    let problem: String
    let isWriter: Bool
    let listedAt: Int64?
    let objectCount: Int
    let registrations: Int
    let entries: Int
    let warnings: [String]
    let counters: [(name: String, value: Int)]

    /// - Parameters:
    ///   - state: `connecting`, `connected` or `lost`.
    ///   - isWriter: Whether this node is the one that writes the source's instances.
    ///   - listedAt: The time of the last listing in Unix milliseconds, or nil before the first.
    ///   - objectCount: The number of items that the source lists, such as files or containers.
    ///   - registrations: The number of registrations derived from those items.
    ///   - entries: The number of registry entries that this node sees in the source.
    package init(
        source: String, location: String, state: String, problem: String, isWriter: Bool, listedAt: Int64?,
        objectCount: Int, registrations: Int, entries: Int, warnings: [String],
        counters: [(name: String, value: Int)]
    ) {
        self.source = source
        self.location = location
        self.state = state
        self.problem = problem
        self.isWriter = isWriter
        self.listedAt = listedAt
        self.objectCount = objectCount
        self.registrations = registrations
        self.entries = entries
        self.warnings = warnings
        self.counters = counters
    }

    package func write(into json: inout JSONWriter) {
        json.beginObject()
        json.member("source", source)
        json.member("place", location)
        json.member("state", state)
        if !problem.isEmpty { json.member("problem", problem) }
        json.name("writer")
        json.bool(isWriter)
        if let listedAt { json.member("last_list", CivilTime(unixMilliseconds: listedAt).rfc3339) }
        json.member("things", Int64(objectCount))
        json.member("registrations", Int64(registrations))
        json.member("entries", Int64(entries))
        json.member("complaints", warnings)
        json.name("counts")
        json.beginObject()
        for counter in counters { json.member(counter.name, Int64(counter.value)) }
        json.endObject()
        json.endObject()
    }
}

/// The status of one upstream DNS server.
package struct UpstreamSummary: Sendable {
    let address: String
    let zones: [String]
    let state: String
    let latencyMilliseconds: Double?
    let queries: Int
    let errors: [(kind: String, count: Int)]
    let lastError: String?

    /// - Parameters:
    ///   - zones: The domains that are forwarded to the server. `.` stands for all other external names.
    ///   - state: `healthy`, `unresponsive`, `refusing`, `failing` or `looping`.
    ///   - latencyMilliseconds: The smoothed response time, or nil before the first response.
    package init(
        address: String, zones: [String], state: String, latencyMilliseconds: Double?, queries: Int,
        errors: [(kind: String, count: Int)], lastError: String?
    ) {
        self.address = address
        self.zones = zones
        self.state = state
        self.latencyMilliseconds = latencyMilliseconds
        self.queries = queries
        self.errors = errors
        self.lastError = lastError
    }

    package func write(into json: inout JSONWriter) {
        json.beginObject()
        json.member("address", address)
        json.member("zones", zones)
        json.member("state", state)
        if let latencyMilliseconds {
            json.name("latency_ms")
            json.number(latencyMilliseconds)
        }
        json.member("queries", Int64(queries))
        json.name("errors")
        json.beginObject()
        for error in errors { json.member(error.kind, Int64(error.count)) }
        json.endObject()
        if let lastError { json.member("last_error", lastError) }
        json.endObject()
    }
}
