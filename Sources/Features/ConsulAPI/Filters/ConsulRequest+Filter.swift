import HTTPServer
import JSON

extension ConsulRequest {
    /// Whether the request has a filter. An empty `?filter=` is not one.
    var hasFilter: Bool { value("filter")?.isEmpty == false }

    /// Calls `body` with the predicate of `?filter=` for values of type `schema`. Without a filter, the predicate
    /// accepts every value. Throws if the filter is invalid or exceeds its `FilterBudget`.
    func withFilter<Value>(
        _ schema: Schema, _ body: (_ matches: @escaping (JSONValue) -> Bool) throws(APIError) -> Value
    ) throws(APIError) -> Value {
        guard let text = value("filter"), !text.isEmpty else { return try body { _ in true } }
        let filter: Filter
        do {
            filter = try FilterCompiler.compile(text, for: schema)
        } catch {
            throw error.apiError
        }
        let budget = FilterBudget()
        let result = try body { filter.matches($0, budget: budget) && !budget.isExhausted }
        try budget.check()
        return result
    }
}
