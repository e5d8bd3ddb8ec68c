import Basics
import HTTPServer
import JSON

/// The fields that one object of a request body may have.
///
/// Any other field is rejected unless it has a zero value, which clients send for the fields that they do not set.
struct BodyFields: Sendable {
    /// The name of the object in error messages.
    let subject: String
    let supported: [String]
    /// Consul's fields that regdns does not implement, each with its feature.
    var unsupported: [(field: String, feature: UnsupportedFeature)] = []

    func validate(_ body: JSONMembers) throws(APIError) {
        guard body.fields(otherThan: supported).contains(where: { $0.value != .null }) else { return }
        for (field, feature) in unsupported {
            guard let value = body.any(field), Self.enablesFeature(value, field: field) else { continue }
            throw feature.error(.badRequest, usedBy: body.location(of: field))
        }
        let others = body.fields(otherThan: supported + unsupported.map(\.field))
        guard let name = others.first(where: { !$0.value.isZero })?.name.prefix(128) else { return }
        throw APIError(
            .badRequest, "Request decode failed: json: unknown field \"\(name)\"",
            detail: "\(body.location(of: String(name))) is not a field of \(subject)")
    }

    private static func enablesFeature(_ value: JSONValue, field: String) -> Bool {
        switch field {
        case "Kind": !value.isZero && value != .string("typical")
        case "Namespace", "Partition": !value.isZero && value != .string("default")
        // An empty object requests a sidecar with default settings.
        case "Connect": !value.isZero || (value.member("SidecarService") ?? value.member("sidecar_service")) != nil
        default: !value.isZero
        }
    }
}

extension BodyFields {
    static let agentService = BodyFields(
        subject: "a service", supported: serviceFields + ["Name", "Check", "Checks", "Token"],
        unsupported: unsupportedInService)

    /// Clients may register a service as they have read it, so the read-only fields are allowed.
    static let catalogService = BodyFields(
        subject: "a service", supported: serviceFields + ["Service", "ContentHash", "Datacenter"] + indexes,
        unsupported: unsupportedInService)

    static let agentCheck = BodyFields(
        subject: "a check",
        supported: checkFields + [
            "Token", "TTL", "HTTP", "TCP", "GRPC", "Interval", "Timeout", "Method", "Header", "Body", "TLSServerName",
            "TLSSkipVerify", "GRPCUseTLS", "DisableRedirects", "SuccessBeforePassing", "FailuresBeforeWarning",
            "FailuresBeforeCritical", "OutputMaxSize",
            // These have no effect in Consul either without `DockerContainerID` or `H2PING`.
            "Shell", "H2PingUseTLS",
        ],
        unsupported: [
            ("DockerContainerID", .dockerChecks), ("Args", .scriptChecks), ("ScriptArgs", .scriptChecks),
            ("Script", .scriptChecks), ("AliasNode", .aliasChecks), ("AliasService", .aliasChecks),
            ("OSService", .osServiceChecks), ("H2PING", .h2pingChecks), ("UDP", .udpChecks),
            ("TCPUseTLS", .tcpChecksWithTLS),
        ] + tenancy)

    static let catalogCheck = BodyFields(
        subject: "a catalog check",
        supported: checkFields + ["Node", "ServiceName", "ServiceTags", "Type", "Definition", "Interval", "Timeout"]
            + indexes,
        unsupported: [("ExposedPort", .connect)] + tenancy)

    static let checkUpdate = BodyFields(subject: "a check update", supported: ["Status", "Output"])
    static let weights = BodyFields(subject: "Weights", supported: ["Passing", "Warning"])
    static let locality = BodyFields(subject: "Locality", supported: ["Region", "Zone"])
    static let taggedAddress = BodyFields(subject: "a tagged address", supported: ["Address", "Port"])

    static let catalogRegistration = BodyFields(
        subject: "a catalog registration",
        supported: requestFields + [
            "ID", "TaggedAddresses", "NodeMeta", "Service", "Check", "Checks", "SkipNodeUpdate", "Locality",
        ] + indexes,
        unsupported: tenancy)

    static let catalogDeregistration = BodyFields(
        subject: "a catalog deregistration", supported: requestFields + ["ServiceID", "CheckID"], unsupported: tenancy)

    private static let indexes = ["CreateIndex", "ModifyIndex"]
    private static let requestFields = ["Node", "Address", "Datacenter", "Token", "WriteRequest"]
    private static let serviceFields = [
        "ID", "Tags", "Address", "Port", "Meta", "TaggedAddresses", "Weights", "EnableTagOverride", "Locality",
    ]
    private static let checkFields = [
        "ID", "CheckID", "Name", "ServiceID", "Status", "Notes", "Output", "DeregisterCriticalServiceAfter",
    ]
    private static let tenancy: [(field: String, feature: UnsupportedFeature)] = [
        ("Namespace", .namespaces), ("Partition", .partitions), ("PeerName", .peering),
    ]
    private static let unsupportedInService: [(field: String, feature: UnsupportedFeature)] =
        [
            ("Kind", .connect), ("Proxy", .connect), ("ProxyDestination", .connect), ("Connect", .connect),
            ("SocketPath", .unixSockets), ("Ports", .multiplePorts),
        ] + tenancy
}

extension JSONValue {
    /// Whether this is what Go clients send for an unset field.
    var isZero: Bool {
        switch self {
        case .null, .string(""), .array([]), .bool(false), .number("0"): true
        case .object(let fields): fields.allSatisfy { $0.1.isZero }
        default: false
        }
    }
}
