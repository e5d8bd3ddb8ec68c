import JSON

/// An instance or a policy that `regdns apply` writes or deletes.
struct ApplyItem: Sendable {
    enum Identity: Hashable {
        case instance(id: [UInt8])
        case policy(service: [UInt8])
    }

    let service: String
    /// Nil for a policy.
    var instance: (id: String, endpoint: String)?
    /// The entry as JSON, with its file and line. Nil for a deletion.
    var entry: (json: [UInt8], location: String)?
    /// The result of the latest request.
    var result: ApplyResult = ApplyResult(action: .unchanged)

    var identity: Identity {
        instance.map { .instance(id: Array($0.id.utf8)) } ?? .policy(service: Array(service.utf8))
    }
    var name: String { instance.map { "instance \(service) \($0.endpoint)" } ?? "policy \(service)" }

    /// The item in a request.
    var text: [UInt8] { entry?.json ?? JSONValue.string(instance?.id ?? service).serialized() }

    var lines: [String] {
        ["\(result.action.rawValue) \(name)"] + result.fields.map { "    \($0.name): \(Self.text(of: $0))" }
    }

    var json: JSONValue {
        var fields: [(String, JSONValue)] = [
            ("action", .string(result.action.rawValue)), ("kind", instance == nil ? "policy" : "instance"),
            ("service_name", .string(service)),
        ]
        if let instance { fields += [("instance_id", .string(instance.id)), ("endpoint", .string(instance.endpoint))] }
        if let reason = result.reason { fields.append(("reason", .string(reason))) }
        return .object(fields + [("fields", .array(result.fields.map(\.json)))])
    }

    private static func text(of change: FieldChange) -> String {
        [change.before, change.after].map { $0 == .null ? "(not set)" : $0.line }.joined(separator: " -> ")
    }
}
