/// A regular expression that is invalid or exceeds a limit.
package struct PatternError: Error {
    package let message: String

    init(_ message: String) { self.message = message }
}
