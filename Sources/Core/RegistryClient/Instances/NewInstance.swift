/// An instance to register.
public struct NewInstance: Hashable, Sendable {
    /// How long a registration lives without a heartbeat.
    public enum Lease: Hashable, Sendable {
        /// The server's default lease, which is none with an HTTP, TCP or gRPC check, and at least twice the TTL of a
        /// TTL check. With automatic heartbeats, an instance that has any check gets 30 seconds instead.
        case usual
        /// A specific length, rounded up to whole seconds and clamped to the server's limits.
        case time(Duration)
        /// No lease: the instance stays until it is deregistered.
        case never

        /// The same as ``usual``.
        public static var serverDefault: Self { .usual }
    }

    /// The service name, at most 64 bytes.
    public var service: String
    /// The instance's address: `HOST:PORT`, `[IPv6]:PORT` or a URL.
    public var endpoint: String
    /// The endpoint's protocol.
    public var type: EndpointType
    /// The instance ID. If nil, the server derives it from the service and endpoint. Registering an existing ID
    /// replaces that instance.
    public var id: String?
    /// The instance's status. It resolves in DNS only while it is `up`.
    public var status: InstanceStatus = .up
    /// Tags that group the service's instances. They can also be queried through DNS.
    public var tags: [String] = []
    /// How long the instance lives without a heartbeat.
    public var lease: Lease = .serverDefault
    /// The TTL of the instance's DNS records, or nil for the server's default.
    public var answerTTL: Duration?
    /// The priority of its SRV record, which can be 0, or nil for the server's default.
    public var srvPriority: Int?
    /// The weight of its SRV record, which can be 0, or nil for the default.
    public var srvWeight: Int?
    /// ``srvPriority``, except that 0 selects the default, and an exact 0 reads as 1.
    public var priority: Int {
        get { srvPriority == 0 ? 1 : srvPriority ?? 0 }
        set { srvPriority = newValue == 0 ? nil : newValue }
    }
    /// ``srvWeight``, except that 0 selects the default, and an exact 0 reads as 1.
    public var weight: Int {
        get { srvWeight == 0 ? 1 : srvWeight ?? 0 }
        set { srvWeight = newValue == 0 ? nil : newValue }
    }
    /// Where it runs: `REGION/ZONE`, or a zone in the server's region.
    public var locality: String?
    /// The text of its TXT record.
    public var text = ""
    /// Arbitrary JSON stored with the instance, at most 1,024 bytes.
    public var metadata: JSONValue?
    /// The health checks. With checks, the instance resolves only after each has passed once.
    public var checks: [InstanceCheck] = []
    /// Fields that this version of the library does not know, preserved for the server.
    private var others: [(String, JSONValue)] = []

    /// - Parameters:
    ///   - service: The service name.
    ///   - endpoint: `HOST:PORT`, `[IPv6]:PORT` or a URL.
    public init(_ service: String, at endpoint: String) {
        self.service = service
        self.endpoint = endpoint
        let scheme = endpoint.prefix { $0 != ":" }.lowercased()
        type = endpoint.contains("://") && ["http", "https"].contains(scheme) ? EndpointType(rawValue: scheme) : .tcp
    }

    /// Creates a registration that reproduces an existing instance.
    public init(_ instance: ServiceInstance) {
        self.init(instance.service, at: instance.endpoint)
        type = instance.type
        id = instance.id
        status = instance.ownerStatus
        checks = instance.checks
        tags = instance.tags
        lease = instance.lease.map { .time($0) } ?? .never
        answerTTL = instance.answerTTL
        srvPriority = instance.srvPriority
        srvWeight = instance.srvWeight
        locality = instance.locality
        text = instance.text
        metadata = instance.metadata
        if case .object(let members) = instance.json {
            others = members.filter { !Self.known.contains($0.0) }
        }
    }

    /// Fields that have a property here or that the server generates.
    private static let known: Set<String> = [
        "id", "instance_id", "service_name", "endpoint", "status", "tags", "ttl", "lease", "ttl_answer", "priority",
        "weight", "text", "metadata", "last_heartbeat", "links", "key", "dns", "dns_names", "dns_reason", "checks",
        "health", "owner_status", "zero_priority", "zero_weight", "standby", "share", "locality", "dns_locality",
    ]

    /// The registration as a request body.
    package var json: JSONValue {
        var members: [(String, JSONValue)] = [
            ("service_name", .string(service)),
            ("endpoint", ["type": .string(type.rawValue), "value": .string(endpoint)]),
            ("status", .string(status.rawValue)),
        ]
        switch lease {
        case .usual: break
        case .time(let time): members.append(("ttl", Self.seconds(time)))
        case .never: members.append(("lease", "never"))
        }
        if let id { members.append(("instance_id", .string(id))) }
        if let answerTTL { members.append(("ttl_answer", Self.seconds(answerTTL))) }
        if !tags.isEmpty { members.append(("tags", .array(tags.map(JSONValue.string)))) }
        if priority != 0 { members.append(("priority", .number("\(priority)"))) }
        if weight != 0 { members.append(("weight", .number("\(weight)"))) }
        if srvPriority == 0 { members.append(("zero_priority", true)) }
        if srvWeight == 0 { members.append(("zero_weight", true)) }
        if let locality { members.append(("locality", .string(locality))) }
        if !text.isEmpty { members.append(("text", .string(text))) }
        if let metadata { members.append(("metadata", metadata)) }
        if !checks.isEmpty { members.append(("checks", .array(checks.map(\.json)))) }
        return .object(members + others)
    }

    /// Converts a duration to whole seconds, rounding up.
    static func seconds(_ time: Duration) -> JSONValue {
        let (seconds, rest) = time.components
        return .number("\(rest > 0 ? seconds + 1 : seconds)")
    }

    /// Compares the request bodies.
    public static func == (one: Self, other: Self) -> Bool { one.json == other.json }

    /// Hashes the service and endpoint.
    public func hash(into hasher: inout Hasher) {
        hasher.combine(service)
        hasher.combine(endpoint)
    }
}
