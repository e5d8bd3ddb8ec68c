import Basics
import HTTPServer
import JSON
import RegistryStore

/// Parsing of check definitions in request bodies.
extension Check {
    /// The minimum `DeregisterCriticalServiceAfter`, in milliseconds. A shorter time would deregister services that are
    /// only restarting.
    private static let shortestDeregisterAfter: Int64 = 60_000

    /// - Parameters:
    ///   - defaultID: The ID to use if the body has none.
    ///   - isOfAgent: Whether this server runs the check or receives its heartbeats. Otherwise clients set its status.
    init(_ body: JSONMembers, id defaultID: String?, name defaultName: String?, isOfAgent: Bool) throws(APIError) {
        func text(_ name: String) throws(APIError) -> String? {
            guard let text = try body.string(name), !text.isEmpty else { return nil }
            return text
        }
        guard let name = try text("Name") ?? defaultName else {
            throw APIError(.badRequest, "Missing check name", detail: "Name: missing or empty")
        }
        let (checkID, plainID) = (try text("CheckID"), try text("ID"))
        let id = checkID ?? plainID ?? defaultID ?? name
        self.init(id: id, name: name, status: try Self.status(try text("Status")) ?? .critical)
        notes = try text("Notes") ?? ""
        output = try text("Output") ?? ""
        if let after = try body.milliseconds("DeregisterCriticalServiceAfter"), after > 0 {
            deregisterAfter = max(after, Self.shortestDeregisterAfter)
        }
        guard isOfAgent else { return }
        if let deregisterAfter {
            definition.append(
                ("DeregisterCriticalServiceAfter", .string(DurationText.format(.milliseconds(deregisterAfter)))))
        }
        try Self.rejectScriptCheck(body)
        if let ttl = try body.milliseconds("TTL"), ttl > 0 {
            self.ttl = ttl
            type = "ttl"
            definition.append(("TTL", .string(DurationText.format(.milliseconds(ttl)))))
        } else {
            try readActive(body)
        }
    }

    /// The checks of a request: one in `Check`, several in `Checks`. Throws if there are too many.
    static func bodies(in body: JSONMembers) throws(APIError) -> [JSONMembers] {
        // Clients send an empty `Check` for a service that has none.
        let single = try body.object("Check").flatMap { isPresent(body.any("Check")) ? [$0] : nil } ?? []
        try checkCount(single.count + (body.any("Checks")?.arrayValue?.count ?? 0))
        return single + (try body.objects("Checks") ?? [])
    }

    static func status(_ text: String?) throws(APIError) -> Status? {
        guard let text else { return nil }
        guard let status = Status(rawValue: text.lowercased()) else {
            throw APIError(
                .badRequest, "Invalid check status", detail: "\"\(text)\" is not one of passing, warning, critical")
        }
        return status
    }

    /// Rejects script and alias checks. regdns never runs programs that it receives over the network.
    private static func rejectScriptCheck(_ body: JSONMembers) throws(APIError) {
        let names = ["Args", "ScriptArgs", "Script", "DockerContainerID", "AliasNode", "AliasService", "OSService"]
        for name in names where isPresent(body.any(name)) {
            throw APIError(
                .badRequest, "Invalid check", detail: "\(name): only TTL, HTTP, TCP and GRPC checks are supported")
        }
    }

    /// Whether a value is anything but the zero value that Go clients send for an unset field.
    private static func isPresent(_ value: JSONValue?) -> Bool {
        switch value {
        case nil, .null?, .string("")?, .array([])?, .bool(false)?, .number("0")?: false
        case .object(let fields)?: fields.contains { isPresent($0.1) }
        default: true
        }
    }

    /// The body field that holds the target of each type of active check, and the type's name.
    private static let targets = [("HTTP", "http"), ("TCP", "tcp"), ("GRPC", "grpc")]

    private mutating func readActive(_ body: JSONMembers) throws(APIError) {
        for (name, type) in Self.targets {
            guard let target = try body.string(name), !target.isEmpty else { continue }
            self.type = type
            definition.append((name, .string(target)))
            break
        }
        guard !type.isEmpty else {
            throw APIError(.badRequest, "Invalid check", detail: "expected one of TTL, HTTP, TCP, GRPC")
        }
        guard let interval = try body.milliseconds("Interval"), interval > 0 else {
            throw APIError(
                .badRequest, "Invalid check", detail: "Interval: must be greater than 0 for this type of check")
        }
        definition.append(("Interval", .string(DurationText.format(.milliseconds(interval)))))
        if let timeout = try body.milliseconds("Timeout"), timeout > 0 {
            definition.append(("Timeout", .string(DurationText.format(.milliseconds(timeout)))))
        }
        for name in ["Method", "Body", "TLSServerName"] {
            if let text = try body.string(name), !text.isEmpty { definition.append((name, .string(text))) }
        }
        for name in ["TLSSkipVerify", "GRPCUseTLS", "DisableRedirects"] where try body.bool(name) == true {
            definition.append((name, .bool(true)))
        }
        if let header = body.any("Header") { definition.append(("Header", header)) }
        try readThresholds(body)
    }

    private mutating func readThresholds(_ body: JSONMembers) throws(APIError) {
        var counts: [String: Int64] = [:]
        for name in ["SuccessBeforePassing", "FailuresBeforeWarning", "FailuresBeforeCritical"] {
            guard let count = try body.integer(name, in: 0...Int64(ProbeDefinition.maxThreshold)), count > 0 else {
                continue
            }
            counts[name] = count
            definition.append((name, .number("\(count)")))
        }
        let beforeCritical = counts["FailuresBeforeCritical"] ?? 1
        if let beforeWarning = counts["FailuresBeforeWarning"], beforeWarning > beforeCritical {
            throw APIError(
                .badRequest, "Invalid check",
                detail: "FailuresBeforeWarning: \(beforeWarning), expected at most FailuresBeforeCritical "
                    + "(\(beforeCritical))")
        }
    }
}
