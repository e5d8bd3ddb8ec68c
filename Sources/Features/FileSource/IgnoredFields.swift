import JSON

/// Collects the fields of a catalog file that have no effect, which are usually typos.
struct IgnoredFields {
    /// The most distinct fields that are reported for one file.
    private static let limit = 100
    private static let entryFields = [
        "service_name", "endpoint", "tags", "status", "metadata", "priority", "weight", "checks", "locality",
        "ttl_answer",
    ]
    private static let endpointFields = ["type", "value"]

    private(set) var fields: [SourceFile.IgnoredField] = []

    /// Records the ignored fields of an entry and of its endpoint.
    mutating func check(entry: JSONValue, at location: String) {
        check(entry, prefix: "", against: Self.entryFields, at: location)
        for name in ["priority", "weight"] where entry.member(name)?.int64Value == 0 { add(name, .zero, at: location) }
        if let endpoint = entry.member("endpoint") {
            check(endpoint, prefix: "endpoint.", against: Self.endpointFields, at: location)
        }
    }

    /// Records a top-level field other than the list of instances.
    mutating func addTopLevel(_ name: String, at location: String) {
        let isDuplicate = JSONText.matches(name, field: "instances")
        add(name, isDuplicate ? .duplicate : .unknown(validFields: ["instances"]), at: location)
    }

    mutating func add(
        _ name: String, _ reason: SourceFile.IgnoredField.Reason, prefix: String = "", at location: String
    ) {
        if let index = fields.firstIndex(where: { $0.name == name && $0.prefix == prefix && $0.reason == reason }) {
            fields[index].occurrences += 1
        } else if fields.count < Self.limit {
            fields.append(SourceFile.IgnoredField(location: location, prefix: prefix, name: name, reason: reason))
        }
    }

    private mutating func check(_ object: JSONValue, prefix: String, against valid: [String], at location: String) {
        guard case .object(let members) = object else { return }
        var seen: Set<String> = []
        for (name, _) in members {
            guard let field = valid.first(where: { JSONText.matches(name, field: $0) }) else {
                add(name, .unknown(validFields: valid), prefix: prefix, at: location)
                continue
            }
            if !seen.insert(field).inserted { add(field, .duplicate, prefix: prefix, at: location) }
        }
    }
}
