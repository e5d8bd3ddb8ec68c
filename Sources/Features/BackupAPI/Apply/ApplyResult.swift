import JSON

/// What the server did with one entry, or would do in a dry run.
struct ApplyResult: Sendable {
    enum Action: String, CaseIterable, Sendable {
        case create, change, delete, unchanged, refused

        var isWrite: Bool { self != .unchanged && self != .refused }
    }

    let action: Action
    /// Why the entry was refused.
    var reason: String?
    /// What a change consists of.
    var fields: [FieldChange] = []
    /// The effects that the fields do not show. Only a dry run has them.
    var warnings: [String] = []
    /// What the write adds to the namespace. A response has only the sum of its results.
    var needs = ApplyRoom()

    static func refused(_ reason: String) -> ApplyResult { ApplyResult(action: .refused, reason: reason) }

    var json: JSONValue {
        var members: [(String, JSONValue)] = [("action", .string(action.rawValue))]
        if let reason { members.append(("reason", .string(reason))) }
        if !fields.isEmpty { members.append(("fields", .array(fields.map(\.json)))) }
        if !warnings.isEmpty { members.append(("warnings", .texts(warnings))) }
        return .object(members)
    }
}

extension ApplyResult {
    init?(_ json: JSONValue) {
        guard let action = Action(rawValue: json.text("action")) else { return nil }
        let fields: [FieldChange] = json.elements("fields").map {
            FieldChange(name: $0.text("name"), before: $0.member("before") ?? .null, after: $0.member("after") ?? .null)
        }
        self.init(
            action: action, reason: json.member("reason")?.stringValue, fields: fields,
            warnings: json.strings("warnings"))
    }
}
