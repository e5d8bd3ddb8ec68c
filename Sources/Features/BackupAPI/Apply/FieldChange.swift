import JSON
import RegistryStore

/// A field that differs between the registry and a file. Null stands for a field that is not set.
struct FieldChange: Sendable {
    /// A path such as `weight`, `metadata.team` or `checks.http.interval`.
    let name: String
    let before: JSONValue
    let after: JSONValue

    var json: JSONValue { ["name": .string(name), "before": before, "after": after] }

    /// Compares two objects field by field, also those of nested objects.
    static func all(from old: JSONValue, to new: JSONValue, prefix: String = "") -> [FieldChange] {
        // Unlike strings, bytes tell apart the spellings of an accented letter.
        func index(_ json: JSONValue) -> [[UInt8]: JSONValue] {
            Dictionary((json.objectValue ?? []).map { (Array($0.utf8), $1) }) { _, last in last }
        }
        let (before, after): ([[UInt8]: JSONValue], [[UInt8]: JSONValue]) = (index(old), index(new))
        return Set(before.keys).union(after.keys).sorted { $0.lexicographicallyPrecedes($1) }.flatMap { key in
            let name: String = prefix + String(decoding: key, as: UTF8.self)
            guard before[key] != after[key] else { return [FieldChange]() }
            let change = FieldChange(name: name, before: before[key] ?? .null, after: after[key] ?? .null)
            guard change.before.objectValue != nil, change.after.objectValue != nil else { return [change] }
            return all(from: change.before, to: change.after, prefix: name + ".")
        }
    }

    /// Compares checks by their IDs. The values have no credentials, because they end up in the logs of CI jobs.
    static func all(from old: [HealthCheck], to new: [HealthCheck]) -> [FieldChange] {
        guard old != new else { return [] }
        func compare(_ shown: (HealthCheck) -> HealthCheck) -> [FieldChange] {
            all(
                from: .object(old.map { ($0.id, shown($0).json) }), to: .object(new.map { ($0.id, shown($0).json) }),
                prefix: "checks.")
        }
        let visible: [FieldChange] = compare(\.withoutCredentials)
        let hidden: [FieldChange] = compare(\.self).filter { change in !visible.contains { $0.name == change.name } }
        let changes: [FieldChange] =
            visible + hidden.map { .init(name: $0.name, before: "REDACTED", after: "REDACTED") }
        let order = FieldChange(name: "checks", before: .texts(old.map(\.id)), after: .texts(new.map(\.id)))
        return changes.isEmpty && order.before != order.after ? [order] : changes
    }
}
