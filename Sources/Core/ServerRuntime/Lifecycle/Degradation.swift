/// A component that is running in a degraded state, and the reason.
package struct Degradation: Sendable {
    package var what: String
    package var why: String

    package init(what: String, why: String) {
        self.what = what
        self.why = why
    }
}
