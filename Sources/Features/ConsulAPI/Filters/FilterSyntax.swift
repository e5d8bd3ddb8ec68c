import HTTPServer

/// A parsed filter expression that has not been checked against a `Schema` yet.
indirect enum FilterSyntax {
    case and([FilterSyntax])
    case or([FilterSyntax])
    case not(FilterSyntax)
    case comparison(Selector, Operator, isNegated: Bool, literal: String)
    /// `any SELECTOR as NAMES { BODY }`, or the same with `all`.
    case quantifier(requiresAll: Bool, Selector, Variables, body: FilterSyntax)

    /// The path to a value, such as `Service.Meta["v"]` or `"/Service/Tags/0"`.
    struct Selector {
        var names: [String]
        /// Whether a number can select a list element. Consul rejects `Tags["0"]`, so only `Tags.0` and JSON pointers
        /// do.
        var allowsIndexes = false

        var text: String { names.joined(separator: ".") }
    }

    /// The raw value is the operator's name in Consul's error messages.
    enum Operator: String {
        case equal = "Equal"
        case contains = "In"
        case isEmpty = "Is Empty"
        case matches = "Matches"

        func name(isNegated: Bool) -> String {
            guard isNegated else { return rawValue }
            return self == .isEmpty ? "Is Not Empty" : "Not \(rawValue)"
        }
    }

    /// The variables that a quantifier declares.
    enum Variables {
        /// Names each element of a list, or each key of a map.
        case single(String)
        /// Names the index or key, and the value. `_` is nil.
        case pair(key: String?, value: String?)
    }
}

/// An invalid filter expression.
struct FilterError: Error {
    let message: String

    init(_ message: String) { self.message = message }

    /// Consul reports an invalid filter as a server error.
    var apiError: APIError {
        APIError(.internalServerError, "Failed to create boolean expression evaluator", detail: message)
    }
}
