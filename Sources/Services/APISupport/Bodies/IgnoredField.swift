import Basics
package import JSON

/// A field of a registration or a file that has no effect, which is usually a typo. Every route that reads instances
/// describes it in these words.
package struct IgnoredField: Hashable, Sendable {
    /// The name, after those of the enclosing objects.
    package let path: String
    package let problem: String
    package let remedy: String

    package init(_ path: String, _ problem: String, remedy: String) {
        (self.path, self.problem, self.remedy) = (path, problem, remedy)
    }

    package init(_ path: String, invalid value: JSONValue, expected: String) {
        let shown: String = value.stringValue ?? String(decoding: value.serialized().prefix(256), as: UTF8.self)
        self.init(path, "invalid value \(PlainText.quoted(shown))", remedy: "expected \(expected)")
    }

    package init(unknown name: String, known: [String]) {
        let name = String(name.unicodeScalars.prefix(64))
        let hint: Substring = EditDistance.hint(name, among: known).dropFirst(2)
        let remedy: String = hint.isEmpty ? "expected one of " + known.joined(separator: ", ") : String(hint)
        self.init(name, "unknown field", remedy: remedy)
    }

    package init(unknownInEndpoint name: String) {
        self.init(
            "endpoint." + String(name.unicodeScalars.prefix(64)), "unknown field",
            remedy: "expected only type and value, which is HOST:PORT or a URL")
    }

    /// Returns the first ten fields that are neither known nor null.
    package static func unknown(in fields: [(String, JSONValue)], known: [String]) -> [IgnoredField] {
        fields.filter { name, value in value != .null && !known.contains { JSONText.matches(name, field: $0) } }
            .prefix(10).map { IgnoredField(unknown: $0.0, known: known) }
    }

    /// The message of a route that goes on without the field.
    package var warning: String { "\(path): \(problem), ignored; \(remedy)" }
    /// The message of a route that rejects the input.
    package var error: String { "\(path): \(problem); \(remedy)" }
}
