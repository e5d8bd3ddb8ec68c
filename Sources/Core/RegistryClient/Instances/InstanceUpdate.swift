/// Changes to a registered instance. A property that is nil stays as it is.
public struct InstanceUpdate: Hashable, Sendable {
    /// The SRV weight. Under a weighted policy, an instance with 0 comes after all others.
    public var weight: Int?
    /// The SRV priority. Lower values are preferred, starting with 0.
    public var priority: Int?
    /// The tags, which replace all current ones.
    public var tags: [String]?
    /// The locality, as `REGION/ZONE` or `ZONE`. An empty string removes it.
    public var locality: String?
    /// The TTL of the instance's DNS records. Zero selects the default.
    public var answerTTL: Duration?

    /// Creates the changes. The server requires at least one.
    public init(weight: Int? = nil, priority: Int? = nil, tags: [String]? = nil, answerTTL: Duration? = nil) {
        self.weight = weight
        self.priority = priority
        self.tags = tags
        self.answerTTL = answerTTL
    }

    /// The changes as a request body.
    var json: JSONValue {
        var members: [(String, JSONValue)] = []
        if let weight { members.append(("weight", .number("\(weight)"))) }
        if let priority { members.append(("priority", .number("\(priority)"))) }
        if let tags { members.append(("tags", .array(tags.map(JSONValue.string)))) }
        if let locality { members.append(("locality", .string(locality))) }
        if let answerTTL { members.append(("ttl_answer", NewInstance.seconds(answerTTL))) }
        return .object(members)
    }
}
