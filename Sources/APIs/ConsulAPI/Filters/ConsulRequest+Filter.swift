import HTTPServer
import JSON

extension ConsulRequest {
    /// Whether the request has a filter. An empty `?filter=` is not one.
    var hasFilter: Bool { value("filter")?.isEmpty == false }

    /// Returns the predicate of `?filter=` for values of type `schema`. Without a filter, it accepts every value.
    func filter(_ schema: Schema) throws(APIError) -> (JSONValue) -> Bool {
        guard let text = value("filter"), !text.isEmpty else { return { _ in true } }
        do {
            return try FilterCompiler.compile(text, for: schema).matches
        } catch {
            throw error.apiError
        }
    }
}
