import APISupport
import HTTPServer
import JSON

extension OperationsAPI {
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
        func badRequest(_ detail: String) -> APIError {
            APIError(.badRequest, StatusProviders.flushFailure, detail: detail)
        }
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
