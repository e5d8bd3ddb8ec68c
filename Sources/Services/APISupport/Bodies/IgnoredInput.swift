package import HTTPServer
package import JSON

/// Input that an earlier release ignored does not fail a request once its name has a meaning. An invalid value is
/// still ignored, with a warning.
package enum IgnoredInput {
    /// Returns the warning for the invalid value of a field or parameter.
    package static func warning(_ name: String, _ value: JSONValue, expected: String) -> String {
        IgnoredField(name, invalid: value, expected: expected).warning
    }
}

extension HTTPResponse {
    /// Returns a 200 response, whose body is empty unless there are warnings.
    package static func done(warnings: [String]) -> HTTPResponse {
        warnings.isEmpty ? HTTPResponse(status: .ok) : .json(.ok) { $0.member("warnings", warnings) }
    }
}
