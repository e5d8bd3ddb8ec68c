/// A routing policy, which selects and orders the instances of a service in DNS responses.
///
/// The site, the priority and the zone are chosen among the healthy instances. Fail-open then adds failing instances to
/// that choice, and weights and the maximum number of answers apply to the result.
public struct ServicePolicy: Hashable, Sendable {
    /// The sites to try, in order, for a name that has no healthy instance here. Only the default namespace has them.
    public var failoverSites: [String] = []
    /// Failed checks are ignored while fewer than this percentage of the instances are healthy, from 1 to 100.
    public var failOpenPercent: Int?
    /// Whether to return only the best priority that has a healthy instance.
    public var failover: Bool
    /// Whether to return only the instances of the client's zone, or else of its region.
    public var prefersLocal: Bool = false
    /// A zone or region is not preferred while fewer than this percentage of its instances are healthy, from 1 to 100.
    public var minLocalPercent: Int?
    /// Whether to order A and AAAA records by weight.
    public var weighted: Bool
    /// The most addresses in one response.
    public var maxAnswers: Int?

    /// Creates a policy. Every option is off by default.
    public init(failOpenPercent: Int? = nil, failover: Bool = false, weighted: Bool = false, maxAnswers: Int? = nil) {
        self.failOpenPercent = failOpenPercent
        self.failover = failover
        self.weighted = weighted
        self.maxAnswers = maxAnswers
    }

    init(_ json: JSONValue) {
        self.init(
            failOpenPercent: json.member("fail_open")?.int64Value.map { Int($0) },
            failover: json.member("failover")?.boolValue ?? false,
            weighted: json.member("weighted")?.boolValue ?? false,
            maxAnswers: json.member("max_answers")?.int64Value.map { Int($0) })
        failoverSites = json.member("site_failover")?.arrayValue?.compactMap(\.stringValue) ?? []
        prefersLocal = json.member("prefer_local")?.boolValue ?? false
        minLocalPercent = json.member("min_local")?.int64Value.map { Int($0) }
    }

    /// The fields of a request body. Options that are off are omitted.
    package var fields: [(String, JSONValue)] {
        var fields: [(String, JSONValue)] = []
        if !failoverSites.isEmpty { fields.append(("site_failover", .array(failoverSites.map(JSONValue.string)))) }
        if let failOpenPercent { fields.append(("fail_open", .integer(failOpenPercent))) }
        if failover { fields.append(("failover", .bool(true))) }
        if prefersLocal { fields.append(("prefer_local", .bool(true))) }
        if let minLocalPercent { fields.append(("min_local", .integer(minLocalPercent))) }
        if weighted { fields.append(("weighted", .bool(true))) }
        if let maxAnswers { fields.append(("max_answers", .integer(maxAnswers))) }
        return fields
    }
}
