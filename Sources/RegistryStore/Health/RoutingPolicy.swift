package import JSON

/// Selects and orders the instances of a service in DNS responses. The options apply in the order of declaration.
///
/// A policy is stored as JSON in `Namespace.Kind.policies`, at `key(of:)`.
package struct RoutingPolicy: Hashable, Sendable {
    /// Failed checks are ignored while fewer than this percentage of the instances are healthy.
    package var failOpenPercent: Int?
    /// Whether to return only the best priority that has a healthy instance.
    package var failover = false
    /// Whether to order addresses by weight.
    package var weighted = false
    /// The most addresses in one response.
    package var maxAnswers: Int?

    package init() {}

    /// Parses and validates a policy.
    package init(_ json: JSONValue) throws(RegistryError) {
        guard case .object(let fields) = json else { throw .invalid("policy", json, expected: "an object") }
        for (name, value) in fields {
            let input = JSONField(location: name, value: value)
            switch (name, value) {
            case ("fail_open", .null), ("failover", .null), ("weighted", .null), ("max_answers", .null): break
            case ("fail_open", _): failOpenPercent = try input.integer(in: 1...100)
            case ("failover", _): failover = try input.bool()
            case ("weighted", _): weighted = try input.bool()
            case ("max_answers", _): maxAnswers = try input.integer(in: 1...1_000)
            default: throw .invalid("policy", .string(name), expected: "fail_open, failover, weighted or max_answers")
            }
        }
    }

    /// Returns nil if the entry is not a valid policy.
    package init?(_ entry: Entry) {
        guard entry.namespace.kind == .policies, let json = entry.storedValue.flatMap({ try? JSONValue.parse($0) })
        else { return nil }
        try? self.init(json)
    }

    /// The policy in the format that `init(_:)` reads. Options that are off are omitted.
    package var json: JSONValue {
        var fields: [(String, JSONValue)] = []
        if let failOpenPercent { fields.append(("fail_open", .integer(failOpenPercent))) }
        if failover { fields.append(("failover", .bool(true))) }
        if weighted { fields.append(("weighted", .bool(true))) }
        if let maxAnswers { fields.append(("max_answers", .integer(maxAnswers))) }
        return .object(fields)
    }

    /// Returns the key of a service's policy. Like DNS names, it ignores case.
    package static func key(of service: String) -> [UInt8] { KeyLayout.definitionKey(of: service.lowercased()) }

    /// Returns the lowercased name of the service that a policy's key belongs to.
    package static func service(ofKey key: [UInt8]) -> String { KeyLayout.decode(key) }
}
