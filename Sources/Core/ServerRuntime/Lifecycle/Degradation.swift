/// A component that is running in a degraded state, and the reason.
package struct Degradation: Sendable {
    package var what: String
    package var why: String
    /// A stable identifier, for a problem that clients need to recognize.
    package var code: Code?
    /// Whether only operators may see `why`, for example because it can quote a namespace's keys or service names.
    package var isForOperators: Bool

    package enum Code: String, Sendable {
        /// Health checks have moved away because this node cannot reach their instances.
        case checksMoved = "checks_moved"
    }

    package init(what: String, why: String, code: Code? = nil, isForOperators: Bool = false) {
        self.what = what
        self.why = why
        self.code = code
        self.isForOperators = isForOperators
    }
}
