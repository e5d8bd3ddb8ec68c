import Basics
import HTTPServer
import JSON

/// The fields of a registration that regdns ignores. Amalgam8 accepts any field, so they only cause warnings.
package struct UnknownFields: Sendable {
    /// The fields that `RegistrationBody` reads.
    private static let known = [
        "service_name", "endpoint", "instance_id", "lease", "ttl", "status", "tags", "metadata", "priority", "weight",
        "text", "ttl_answer", "checks", "holder", "replace", "locality",
    ]
    /// Amalgam8 clients send the whole instance, including the fields that only the server sets. The markers
    /// of an exact 0 are read too, but never suggested.
    private static let accepted = known + ["zero_priority", "zero_weight", "id", "last_heartbeat", "links"]
    private static let maxNamed = 10

    /// The paths of the first `maxNamed` fields.
    private let paths: [String]
    private let count: Int
    /// The `id` field, which is easily mistaken for `instance_id`.
    private let id: JSONValue?

    init(_ body: JSONMembers, endpoint: JSONMembers?) {
        var paths: [String] = []
        var count = 0
        func add(_ fields: [(name: String, value: JSONValue)], prefix: String) {
            for field in fields where field.value != .null {
                count += 1
                if count <= Self.maxNamed { paths.append(prefix + String(field.name.unicodeScalars.prefix(64))) }
            }
        }
        add(body.fields(otherThan: Self.accepted), prefix: "")
        add(endpoint?.fields(otherThan: ["type", "value"]) ?? [], prefix: "endpoint.")
        (self.paths, self.count, id) = (paths, count, body.any("id"))
    }

    /// Returns the `warnings` of the response for the instance that was registered under `id`.
    package func warnings(id: String) -> [String] {
        var warnings = paths.map { "\($0): unknown field, ignored; \(Self.remedy(for: $0))" }
        if count > paths.count { warnings.append("body: \(count - paths.count) more unknown fields, ignored") }
        if let given = self.id, given != .string(""), given != .string(id) {
            warnings.append("id: read-only field, ignored; set the ID with instance_id")
        }
        return warnings
    }

    private static func remedy(for path: String) -> String {
        if path.hasPrefix("endpoint.") { return "expected only type and value, which is HOST:PORT or a URL" }
        let suggestion = EditDistance.suggestionText(path.lowercased(), among: known)
        return suggestion.isEmpty ? "expected one of " + known.joined(separator: ", ") : String(suggestion.dropLast())
    }
}
