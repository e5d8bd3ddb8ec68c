import HTTPServer

/// Limits the work of evaluating one filter on a whole list.
///
/// The limits on a filter's size are not enough, because the costs of `any`, `all`, patterns and the data multiply, and
/// an evaluation occupies its thread until it ends.
final class FilterBudget {
    /// A step is one simple pattern instruction for one character, or one compared byte. This many take a few
    /// seconds.
    static let maxSteps = 250_000_000
    /// The steps that it takes to look up a field or to visit a list element.
    static let stepsPerValue = 8

    private let limit: Int
    var remainingSteps: Int

    init(limit: Int = maxSteps) { (self.limit, remainingSteps) = (limit, limit) }

    /// Once this is true, the filter's results are meaningless.
    var isExhausted: Bool { remainingSteps < 0 }

    func spend(_ count: Int) { remainingSteps -= count }

    func check() throws(APIError) {
        guard isExhausted else { return }
        throw APIError(
            .internalServerError, "Failed to evaluate the filter",
            detail: "it takes more than \(limit) steps; simplify the filter or query a shorter list")
    }
}
