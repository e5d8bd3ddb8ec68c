/// A registered instance of a service.
public struct ServiceInstance: Hashable, Identifiable, Sendable {
    /// The instance ID, unique within the namespace.
    public let id: String
    /// The name of its service.
    public let service: String
    /// The server's complete JSON for the instance, including fields that this version of the library does not know.
    public let json: JSONValue

    /// Returns nil if the JSON has no ID.
    package init?(_ json: JSONValue) {
        guard let id = json.member("id")?.stringValue else { return nil }
        self.id = id
        self.json = json
        service = json.text("service_name")
    }

    private func string(_ name: String) -> String? { json.member(name)?.stringValue }
    private func seconds(_ name: String) -> Duration? { json.member(name)?.int64Value.map { .seconds($0) } }

    /// The address as it was registered, such as `10.0.0.7:8000` or `http://10.0.0.7/path`.
    public var endpoint: String { json.member("endpoint")?.member("value")?.stringValue ?? "" }
    /// The endpoint's protocol.
    public var type: EndpointType { EndpointType(rawValue: json.member("endpoint")?.member("type")?.stringValue ?? "") }
    /// The effective status: `DOWN` while a check is critical, `OUT_OF_SERVICE` while the instance is drained, and
    /// otherwise the status as it was registered.
    public var status: InstanceStatus { InstanceStatus(rawValue: string("status") ?? "") }
    /// The status as it was registered, which applies while the instance is healthy.
    public var ownerStatus: InstanceStatus { string("owner_status").map(InstanceStatus.init) ?? status }
    /// The results of the instance's checks and its drain, or nil if it has no checks and is not drained.
    public var health: ServiceHealth? { json.member("health").flatMap { ServiceHealth($0, of: id) } }
    /// The definitions of the instance's checks.
    public var checks: [InstanceCheck] { json.member("checks")?.arrayValue?.compactMap(InstanceCheck.init(_:)) ?? [] }
    /// Whether the status is `UP` in any letter case, or empty. Only such instances resolve in DNS.
    public var isUp: Bool { status.rawValue.isEmpty || status.rawValue.uppercased() == "UP" }
    /// The instance's tags.
    public var tags: [String] { json.strings("tags") }
    /// How long the instance lives without a heartbeat, or nil if it stays until it is deregistered.
    public var lease: Duration? { seconds("ttl") }
    /// The TTL of the instance's DNS records, or nil for the server's default.
    public var answerTTL: Duration? { seconds("ttl_answer") }
    /// The priority as stored: 0 for the default, and 1 for an exact 0. Prefer ``srvPriority``.
    public var priority: Int { json.member("priority")?.int64Value.map { Int($0) } ?? 0 }
    /// The weight as stored: 0 for the default, and 1 for an exact 0. Prefer ``srvWeight``.
    public var weight: Int { json.member("weight")?.int64Value.map { Int($0) } ?? 0 }
    /// The priority of its SRV record, or nil for the server's default.
    public var srvPriority: Int? { json.member("zero_priority") == true ? 0 : priority == 0 ? nil : priority }
    /// The weight of its SRV record, or nil for the default.
    public var srvWeight: Int? { json.member("zero_weight") == true ? 0 : weight == 0 ? nil : weight }
    /// Under a routing policy, the fraction of the address responses for its service that have this instance first.
    public var share: Double? {
        if case .number(let text)? = json.member("share") { Double(text) } else { nil }
    }
    /// The text of its TXT record.
    public var text: String { string("text") ?? "" }
    /// The JSON metadata stored with the instance.
    public var metadata: JSONValue? { json.member("metadata") }
    /// The time of the last heartbeat, in RFC 3339 format.
    public var lastHeartbeat: String? { string("last_heartbeat") }
    /// The locality that the instance states, as `REGION/ZONE` or `ZONE`.
    public var locality: String? { string("locality") }
    /// The locality that the server selects it by, which may come from the network of its address.
    public var dnsLocality: String? { string("dns_locality") ?? locality }
    /// The DNS names that resolve to the instance.
    public var names: [String] { json.strings("dns_names") }
    /// The reason that the instance does not resolve in DNS, if the server reported one.
    public var dnsReason: String? { string("dns_reason") }
    /// Whether failover omits the instance from the responses for its service's name, although it resolves.
    public var isStandby: Bool { json.member("standby")?.boolValue == true }

    /// Compares the JSON documents.
    public static func == (one: Self, other: Self) -> Bool { one.json == other.json }

    /// Hashes the ID.
    public func hash(into hasher: inout Hasher) { hasher.combine(id) }
}

/// The status of an instance. Servers may report values other than the predefined ones.
public struct InstanceStatus: RawRepresentable, Hashable, Sendable {
    /// The status as it appears in JSON.
    public let rawValue: String

    /// Creates a status from any string.
    public init(rawValue: String) { self.rawValue = rawValue }

    /// The instance is ready for traffic and resolves in DNS.
    public static let up = InstanceStatus(rawValue: "UP")
    /// The instance is not ready for traffic yet.
    public static let starting = InstanceStatus(rawValue: "STARTING")
    /// A health check of the instance is critical. The server sets this status, and it cannot be registered.
    public static let down = InstanceStatus(rawValue: "DOWN")
    /// The instance was taken out of service. It stays registered without heartbeats.
    public static let outOfService = InstanceStatus(rawValue: "OUT_OF_SERVICE")
}

/// The protocol of an endpoint. It selects SRV names such as `_web._tcp` and `_web._udp`.
public struct EndpointType: RawRepresentable, Hashable, Sendable {
    /// The type as it appears in JSON.
    public let rawValue: String

    /// Creates a type from any string.
    public init(rawValue: String) { self.rawValue = rawValue }

    /// Anything over TCP.
    public static let tcp = EndpointType(rawValue: "tcp")
    /// Anything over UDP.
    public static let udp = EndpointType(rawValue: "udp")
    /// HTTP.
    public static let http = EndpointType(rawValue: "http")
    /// HTTP over TLS.
    public static let https = EndpointType(rawValue: "https")
    /// A user-defined protocol.
    public static let user = EndpointType(rawValue: "user")
}
