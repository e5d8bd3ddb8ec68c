import Basics
import HTTPServer
import JSON

/// Parsing of the checks whose status clients set through the catalog API.
///
/// Their definition is stored for external monitors such as consul-esm. regdns never probes it.
extension Check {
    private static let durationFields = ["Interval", "Timeout", "DeregisterCriticalServiceAfter"]
    private static let textFields = [
        "HTTP", "Method", "Body", "TLSServerName", "TCP", "UDP", "GRPC", "H2PING", "OSService", "DockerContainerID",
        "Shell", "AliasNode", "AliasService", "SessionName",
    ]
    private static let flagFields = ["TLSSkipVerify", "DisableRedirects", "TCPUseTLS", "GRPCUseTLS", "H2PingUseTLS"]

    /// The field of a definition that implies each type, in order of precedence.
    private static let impliedTypes = [
        ("GRPC", "grpc"), ("HTTP", "http"), ("TTL", "ttl"), ("TCP", "tcp"), ("UDP", "udp"), ("AliasNode", "alias"),
        ("AliasService", "alias"), ("DockerContainerID", "docker"), ("ScriptArgs", "script"), ("H2PING", "h2ping"),
        ("OSService", "os_service"),
    ]

    /// - Parameter node: The name of the node that is being registered.
    init(catalog body: JSONMembers, onNode node: String) throws(APIError) {
        try BodyFields.catalogCheck.validate(body)
        if let named = try body.nonEmptyString("Node"), named.lowercased() != node.lowercased() {
            throw APIError(.internalServerError, "check node \"\(named)\" does not match node \"\(node)\"", detail: "")
        }
        let (checkID, plainID) = (try body.nonEmptyString("CheckID"), try body.nonEmptyString("ID"))
        let name = try body.nonEmptyString("Name")
        guard let id = checkID ?? plainID ?? name else {
            throw APIError(
                .internalServerError, "Missing check name", detail: "\(body.location(of: "CheckID")): missing or empty")
        }
        let statusText = try body.nonEmptyString("Status") ?? Status.critical.rawValue
        guard let status = Status(rawValue: statusText.lowercased()) else {
            throw APIError(.badRequest, "Invalid check status", detail: Self.unknownStatus(statusText))
        }
        self.init(id: id, name: name ?? "", status: status)
        try readCommonFields(body)
        if let fields = try body.object("Definition") { try readDefinition(fields) }
        for name in ["Interval", "Timeout"] where definitionValue(name) == nil { try readDuration(name, in: body) }
        declaredType = try body.nonEmptyString("Type") ?? impliedType
    }

    private var impliedType: String {
        let hasInterval = definitionValue("Interval") != nil
        let implied = Self.impliedTypes.first { field, type in
            definitionValue(field) != nil && (hasInterval || type == "ttl" || type == "alias")
        }
        return implied?.1 ?? ""
    }

    /// Returns the check to store in place of `old`. An agent's check takes only the status, because otherwise the
    /// agent would stop probing it or accepting its heartbeats.
    func writtenToCatalog(over old: Check?) -> Check {
        guard var check = old, check.isOfAgent else { return self }
        (check.status, check.output) = (status, output)
        return check
    }

    /// Unlike other objects, a definition may have unknown fields, as in Consul.
    private mutating func readDefinition(_ body: JSONMembers) throws(APIError) {
        for name in Self.durationFields { try readDuration(name, in: body) }
        for name in Self.textFields {
            if let text = try body.nonEmptyString(name) { definition.append((name, .string(text))) }
        }
        for name in Self.flagFields where try body.bool(name) == true { definition.append((name, .bool(true))) }
        if let header = try Self.header(in: body) { definition.append(("Header", header)) }
        if let arguments = try body.strings("ScriptArgs"), !arguments.isEmpty {
            definition.append(("ScriptArgs", .array(arguments.map(JSONValue.string))))
        }
        // Consul returns this duration in nanoseconds, unlike the others.
        if let ttl = try body.milliseconds("TTL"), ttl > 0 { definition.append(("TTL", .number("\(ttl)000000"))) }
        if let size = try body.integer("OutputMaxSize", in: 0 ... .max), size > 0 {
            definition.append(("OutputMaxSize", .number("\(size)")))
        }
    }

    private mutating func readDuration(_ name: String, in body: JSONMembers) throws(APIError) {
        // node-consul sends the names of the Go struct's fields, such as `IntervalDuration`.
        let field = body.any(name) == nil ? name + "Duration" : name
        guard let milliseconds = try body.milliseconds(field), milliseconds > 0 else { return }
        definition.append((name, .string(Self.goDuration(milliseconds: milliseconds))))
    }

    /// Formats a duration as Go does: `500ms`, `1.5s`, `1m0s`, `2h0m30s`.
    private static func goDuration(milliseconds: Int64) -> String {
        guard milliseconds >= 1_000 else { return "\(milliseconds)ms" }
        let (hours, minutes, seconds) = (milliseconds / 3_600_000, milliseconds / 60_000, milliseconds / 1_000)
        var fraction = "." + String(1_000 + milliseconds % 1_000).dropFirst()
        while fraction.last == "0" || fraction == "." { fraction.removeLast() }
        return (hours > 0 ? "\(hours)h" : "") + (minutes > 0 ? "\(minutes % 60)m" : "") + "\(seconds % 60)\(fraction)s"
    }
}
