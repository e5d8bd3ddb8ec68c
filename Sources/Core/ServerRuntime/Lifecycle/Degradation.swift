/// A component that is running in a degraded state, and the reason.
package struct Degradation: Sendable {
    package var what: String
    package var why: String
    /// A stable identifier, for a problem that clients need to recognize.
    package var code: Code?
    /// Whether `why` can quote a namespace's data, such as a key or a service name, which only operators may then see.
    package var quotesTenantData: Bool

    package enum Code: String, Sendable {
        /// Health checks have moved away because this node cannot reach their instances.
        case checksMoved = "checks_moved"
    }

    package init(what: String, why: String, code: Code? = nil, quotesTenantData: Bool = false) {
        self.what = what
        self.why = why
        self.code = code
        self.quotesTenantData = quotesTenantData
    }
}
