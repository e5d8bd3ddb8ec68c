import APISupport
import HTTPServer
import JSON

extension ConsulRequest {
    /// Whether the request has a filter. An empty `?filter=` is not one.
    var hasFilter: Bool { value("filter")?.isEmpty == false }

    /// Runs the evaluation of a list on a thread of `LargeListLimiter` if the list is large or has a filter.
    ///
    /// - Parameter count: An estimate of the items that `body` examines.
    nonisolated(nonsending) func evaluate<Value>(
        items count: Int, _ body: () throws(APIError) -> Value
    ) async throws(APIError) -> Value {
        try await LargeListLimiter.shared.write(of: hasFilter ? .max : count, for: namespace, body)
    }

    /// Calls `body` with the predicate of `?filter=` for values of type `schema`. Without a filter, the predicate
    /// accepts every value. Throws if the filter is invalid or exceeds its `FilterBudget`. Call it within `evaluate`.
    func withFilter<Value>(
        _ schema: Schema, _ body: (_ matches: @escaping (Rendering) -> Bool) throws(APIError) -> Value
    ) throws(APIError) -> Value {
        guard let text = value("filter"), !text.isEmpty else { return try body { _ in true } }
        let filter: Filter
        do {
            filter = try FilterCompiler.compile(text, for: schema)
        } catch {
            throw error.apiError
        }
        let budget = FilterBudget()
        let result = try body {
            !budget.isExhausted && filter.matches(.written(by: $0), budget: budget) && !budget.isExhausted
        }
        try budget.check()
        return result
    }
}
