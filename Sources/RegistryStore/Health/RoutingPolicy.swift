import Basics
package import JSON

/// Selects and orders the instances of a service in DNS responses. `InstanceSelection` combines the options.
package struct RoutingPolicy: Hashable, Sendable {
    /// The sites to try, in order, for a name that has no healthy instance here, or that is failing open.
    package var failoverSites: [String] = []
    /// Failed checks are ignored while fewer than this percentage of the instances are healthy.
    package var failOpenPercent: Int?
    /// Whether to return only the best priority that has a healthy instance.
    package var failover = false
    /// Whether to return only the instances of the client's zone, or else of its region.
    package var prefersLocal: Bool = false
    /// A zone or region is not preferred while fewer than this percentage of its instances are healthy.
    package var minLocalPercent: Int?
    /// Whether to order addresses by weight.
    package var weighted = false
    /// The most addresses in one response.
    package var maxAnswers: Int?
    /// The name under which `regdns apply` wrote the policy, which may be empty. It is not an option.
    package var managedBy: String?

    package static let optionNames: [String] = [
        "site_failover", "fail_open", "failover", "prefer_local", "min_local", "weighted", "max_answers",
    ]

    package init() {}

    /// Parses and validates a policy.
    package init(_ json: JSONValue) throws(RegistryError) {
        guard case .object(let fields) = json else { throw .invalid("policy", json, expected: "an object") }
        for (name, value) in fields {
            let input = JSONField(location: name, value: value)
            switch (name, value) {
            case ("fail_open", .null), ("failover", .null), ("weighted", .null), ("max_answers", .null): break
            case ("prefer_local", .null), ("min_local", .null), ("site_failover", .null): break
            case ("site_failover", _): failoverSites = try Self.sites(in: input)
            case ("fail_open", _): failOpenPercent = try input.integer(in: 1...100)
            case ("failover", _): failover = try input.bool()
            case ("prefer_local", _): prefersLocal = try input.bool()
            case ("min_local", _): minLocalPercent = try input.integer(in: 1...100)
            case ("weighted", _): weighted = try input.bool()
            case ("max_answers", _): maxAnswers = try input.integer(in: 1...1_000)
            default:
                let names: [String] = Self.optionNames
                let expected: String = names.dropLast().joined(separator: ", ") + " or " + names.suffix(1).joined()
                throw .invalid("policy", .string(name), expected: expected + EditDistance.hint(name, among: names))
            }
        }
    }

    private static func sites(in input: JSONField) throws(RegistryError) -> [String] {
        guard let items = input.value.arrayValue, items.count <= Site.maxPeers else {
            throw input.error(expected: "a list of at most \(Site.maxPeers) sites")
        }
        return try items.enumerated().map { (index, item) throws(RegistryError) in
            try JSONField(location: "\(input.location)[\(index)]", value: item)
                .string(Site.expectedName, where: Site.isName)
        }
    }

    /// The policy in the format that `init(_:)` reads. Options that are off are omitted.
    package var json: JSONValue {
        var fields: [(String, JSONValue)] = []
        if !failoverSites.isEmpty { fields.append(("site_failover", .array(failoverSites.map(JSONValue.string)))) }
        if let failOpenPercent { fields.append(("fail_open", .integer(failOpenPercent))) }
        if failover { fields.append(("failover", .bool(true))) }
        if prefersLocal { fields.append(("prefer_local", .bool(true))) }
        if let minLocalPercent { fields.append(("min_local", .integer(minLocalPercent))) }
        if weighted { fields.append(("weighted", .bool(true))) }
        if let maxAnswers { fields.append(("max_answers", .integer(maxAnswers))) }
        return .object(fields)
    }
}
