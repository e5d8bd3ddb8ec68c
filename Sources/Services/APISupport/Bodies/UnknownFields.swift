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
    private static let accepted =
        known + ["zero_priority", "zero_weight", "id", "last_heartbeat", "links", "managed_by"]
    private static let maxNamed = 10

    /// The first `maxNamed` fields.
    private let fields: [IgnoredField]
    private let count: Int
    /// The `id` field, which is easily mistaken for `instance_id`.
    private let id: JSONValue?

    init(_ body: JSONMembers, endpoint: JSONMembers?) {
        let outer = body.fields(otherThan: Self.accepted).filter { $0.value != .null }
        let inner = endpoint?.fields(otherThan: ["type", "value"]).filter { $0.value != .null } ?? []
        let named: [IgnoredField] = outer.prefix(Self.maxNamed).map { .init(unknown: $0.name, known: Self.known) }
        fields = named + inner.prefix(Self.maxNamed - named.count).map { IgnoredField(unknownInEndpoint: $0.name) }
        (count, id) = (outer.count + inner.count, body.any("id"))
    }

    /// Returns the `warnings` of the response for the instance that was registered under `id`.
    package func warnings(id: String) -> [String] {
        var warnings: [String] = fields.map(\.warning)
        if count > fields.count { warnings.append("body: \(count - fields.count) more unknown fields, ignored") }
        if let given = self.id, given != .string(""), given != .string(id) {
            warnings.append("id: read-only field, ignored; set the ID with instance_id")
        }
        return warnings
    }
}
