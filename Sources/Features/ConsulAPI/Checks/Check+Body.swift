import Basics
import HTTPServer
import JSON
import RegistryStore

/// Parsing of the checks that an agent probes or receives heartbeats for.
extension Check {
    /// The minimum `DeregisterCriticalServiceAfter`, in milliseconds. A shorter time would deregister services that are
    /// only restarting.
    private static let shortestDeregisterAfter: Int64 = 60_000

    /// - Parameter defaultID: The ID to use if the body has none. Nil for a check that is not part of a service's
    ///   definition, whose ID defaults to its name.
    init(agent body: JSONMembers, id defaultID: String?, name defaultName: String?) throws(APIError) {
        try BodyFields.agentCheck.validate(body)
        guard let name = try body.nonEmptyString("Name") ?? defaultName else {
            throw APIError(.badRequest, "Missing check name", detail: "Name: missing or empty")
        }
        let (checkID, plainID) = (try body.nonEmptyString("CheckID"), try body.nonEmptyString("ID"))
        let statusText = try body.nonEmptyString("Status") ?? Status.critical.rawValue
        guard let status = Status(rawValue: statusText) else {
            throw APIError(
                .badRequest,
                defaultID == nil ? "Bad check status" : "Status for checks must 'passing', 'warning', 'critical'",
                detail: "\(body.location(of: "Status")): \(Self.unknownStatus(statusText))")
        }
        self.init(id: checkID ?? plainID ?? defaultID ?? name, name: name, status: status)
        try readCommonFields(body)
        if let deregisterAfter { define("DeregisterCriticalServiceAfter", milliseconds: deregisterAfter) }
        try readType(body)
        if let size = try body.integer("OutputMaxSize", in: .min ... .max), size != 0 {
            guard size > 0 else { throw Self.invalid("MaxOutputMaxSize must be positive", "OutputMaxSize", in: body) }
            if size < Self.maxOutputBytes { definition.append(("OutputMaxSize", .number("\(size)"))) }
        }
    }

    /// Reads the optional fields that the checks of the agent and of the catalog share.
    mutating func readCommonFields(_ body: JSONMembers) throws(APIError) {
        notes = try body.string("Notes") ?? ""
        output = try body.string("Output") ?? ""
        if let after = try body.milliseconds("DeregisterCriticalServiceAfter"), after > 0 {
            deregisterAfter = max(after, Self.shortestDeregisterAfter)
        }
    }

    /// The checks of a request: one in `Check`, several in `Checks`. Throws if there are too many.
    static func bodies(in body: JSONMembers) throws(APIError) -> [JSONMembers] {
        // Clients send an empty `Check` for a service that has none.
        let single = try body.object("Check").map { check in
            check.fields(otherThan: []).allSatisfy { $0.value.isZero || $0.value == .string("0s") } ? [] : [check]
        }
        try checkCount((single?.count ?? 0) + (body.any("Checks")?.arrayValue?.count ?? 0))
        return (single ?? []) + (try body.objects("Checks") ?? [])
    }

    static func unknownStatus(_ text: String) -> String {
        "\(PlainText.quoted(text)) is not one of passing, warning, critical"
    }

    /// Reads `Header`, in which each name has a list of values. A single string counts as a list of one.
    static func header(in body: JSONMembers) throws(APIError) -> JSONValue? {
        guard let header = body.any("Header") else { return nil }
        guard case .object(let fields) = header else { throw body.mismatch("Header", header, expected: "an object") }
        var lists: [(String, JSONValue)] = []
        for (name, value) in fields where value != .null {
            let values = value.arrayValue ?? [value]
            guard values.allSatisfy({ $0.stringValue != nil }) else {
                throw body.mismatch("Header.\(name)", value, expected: "an array of strings")
            }
            lists.append((name, .array(values)))
        }
        return lists.isEmpty ? nil : .object(lists)
    }

    private static func invalid(_ rule: String, _ field: String, in body: JSONMembers) -> APIError {
        let value = body.any(field).map { String(decoding: $0.serialized().prefix(60), as: UTF8.self) } ?? "missing"
        return APIError(.badRequest, "Invalid check: \(rule)", detail: "\(body.location(of: field)) is \(value)")
    }

    private mutating func define(_ name: String, milliseconds: Int64) {
        definition.append((name, .string(DurationText.format(.milliseconds(milliseconds)))))
    }

    /// Reads the TTL, or the target and options of a probe.
    private mutating func readType(_ body: JSONMembers) throws(APIError) {
        var targets: [(field: String, text: String)] = []
        for field in ["HTTP", "TCP", "GRPC"] {
            if let text = try body.nonEmptyString(field) { targets.append((field, text)) }
        }
        let (ttl, interval) = (try body.milliseconds("TTL") ?? 0, try body.milliseconds("Interval") ?? 0)
        if ttl > 0, interval > 0 { throw Self.invalid("Interval and TTL cannot both be specified", "TTL", in: body) }
        guard let target = targets.first else {
            guard ttl > 0 else {
                let error = Self.invalid("TTL must be > 0 for TTL checks", "TTL", in: body)
                throw error.with(detail: "\(error.detail); expected one of TTL, HTTP, TCP, GRPC")
            }
            (self.ttl, type) = (ttl, "ttl")
            return define("TTL", milliseconds: ttl)
        }
        guard interval > 0 else {
            throw Self.invalid("Interval must be > 0 for Script, HTTP, or TCP checks", "Interval", in: body)
        }
        if let other = targets.dropFirst().first {
            throw Self.invalid("\(target.field) and \(other.field) cannot both be specified", other.field, in: body)
        }
        type = target.field.lowercased()
        definition.append((target.field, .string(target.text)))
        define("Interval", milliseconds: interval)
        try readProbeOptions(body)
        try readThresholds(body)
    }

    private mutating func readProbeOptions(_ body: JSONMembers) throws(APIError) {
        if let timeout = try body.milliseconds("Timeout"), timeout > 0 { define("Timeout", milliseconds: timeout) }
        for name in ["Method", "Body", "TLSServerName"] {
            if let text = try body.nonEmptyString(name) { definition.append((name, .string(text))) }
        }
        for name in ["TLSSkipVerify", "GRPCUseTLS", "DisableRedirects"] where try body.bool(name) == true {
            definition.append((name, .bool(true)))
        }
        if let header = try Self.header(in: body) { definition.append(("Header", header)) }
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

extension JSONMembers {
    func nonEmptyString(_ name: String) throws(APIError) -> String? {
        try string(name).flatMap { $0.isEmpty ? nil : $0 }
    }
}
