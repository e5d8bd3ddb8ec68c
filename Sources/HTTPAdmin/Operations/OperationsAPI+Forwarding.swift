package import HTTPServer
import JSON

extension OperationsAPI {
    /// The status of one upstream DNS server.
    package struct Upstream: Sendable {
        let address: String
        let zones: [String]
        let state: String
        let latencyMilliseconds: Double?
        let queries: Int
        let errors: [(kind: String, count: Int)]
        let lastError: String?

        /// - Parameters:
        ///   - zones: The domains that are forwarded to the server. `.` stands for all other external names.
        ///   - state: `healthy`, `unresponsive`, `refusing` or `looping`.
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

        func write(into json: inout JSONWriter) {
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

    package typealias FlushError = APIError

    /// Removes the cached responses for a name, as the client wrote it, and for all names below it. Returns the name in
    /// canonical form and the number of responses removed.
    package typealias FlushCache = @Sendable (_ name: String) throws(FlushError) -> (name: String, count: Int)

    /// The error message for a failed cache flush.
    package static let flushFailure = "Failed to flush the cache"

    /// `DELETE /api/v1/cache`.
    func flushCache(_ call: HTTPCall) throws(APIError) -> HTTPResponse {
        let flushed = try providers.flushCache(Self.nameToFlush(call.query))
        return .json(.ok) { json in
            json.member("node", nodeName)
            json.member("name", flushed.name)
            json.member("flushed", Int64(flushed.count))
        }
    }

    /// Rejects misspelled and empty parameters, which would otherwise flush the whole cache.
    private static func nameToFlush(_ query: String?) throws(APIError) -> String {
        func badRequest(_ detail: String) -> APIError { APIError(.badRequest, flushFailure, detail: detail) }
        guard let items = URLText.queryItems(query ?? "") else {
            throw badRequest("query: \(URLText.invalidEncodingDetail)")
        }
        if let unknown = items.first(where: { $0.name != "name" }) {
            throw badRequest("unknown parameter \"\(unknown.name)\"; expected name")
        }
        guard let item = items.first else { return "." }
        guard items.count == 1 else { throw badRequest("name: specified more than once") }
        guard !item.value.isEmpty else {
            throw badRequest("name: expected a name like example.com; omit the parameter to flush all names")
        }
        return item.value
    }
}
