import JSON
import YAML

extension YAMLValue {
    /// The fields of an entry that hold only strings, which in YAML may look like numbers or booleans.
    private static let textFields: Set<String> = [
        "service_name", "instance_id", "endpoint", "status", "tags", "text", "locality", "service", "site_failover",
    ]

    var members: [Member] { if case .map(let members) = content { members } else { [] } }

    /// An instance or a policy as JSON.
    var entryJSON: JSONValue {
        guard case .map(let members) = content else { return json(isText: false) }
        return .object(members.map { ($0.key, $0.value.json(isText: Self.textFields.contains($0.key.lowercased()))) })
    }

    private func json(isText: Bool) -> JSONValue {
        switch content {
        case .map(let members): return .object(members.map { ($0.key, $0.value.json(isText: isText)) })
        case .list(let values): return .array(values.map { $0.json(isText: isText) })
        case .text(let text, let isQuoted):
            if isQuoted { return .string(text) }
            if isNull { return .null }
            switch text {
            case "true", "True", "TRUE": return isText ? "true" : true
            case "false", "False", "FALSE": return isText ? "false" : false
            default: break
            }
            if !isText, case .number(let number)? = try? JSONValue.parse(Array(text.utf8)) { return .number(number) }
            return .string(text)
        }
    }
}
