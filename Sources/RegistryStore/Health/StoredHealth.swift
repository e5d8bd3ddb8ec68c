import JSON

/// An instance's health as it is stored: in the first field of the `extra` document, next to the owner's status.
///
/// Earlier versions and Amalgam8 preserve `extra` without reading it, and the instance's `status` already includes the
/// effect of health. They therefore treat a critical or drained instance as not UP, and no data format had to change.
final class StoredHealth: Sendable {
    let value: InstanceHealth
    /// The status that the owner set, which applies again when the instance recovers.
    let ownerStatus: String
    /// The whole `extra` document, including the health field.
    let document: [UInt8]

    private static let fieldName = "_regdns"
    private static let prefix = Array("{\"\(fieldName)\":".utf8)

    /// Returns whether an `extra` document starts with the health field, which clients must not write.
    static func isPresent(in extra: [UInt8]) -> Bool { extra.starts(with: prefix) }

    /// - Parameter extra: The API-specific fields, as a compact JSON object.
    init(_ value: InstanceHealth, ownerStatus: String, extra: [UInt8]?) {
        self.value = value
        self.ownerStatus = ownerStatus
        var fields: [(String, JSONValue)] = [("status", .string(ownerStatus)), ("node", .string(value.node))]
        if let home = value.home { fields.append(("home", .string(home))) }
        if let reason = value.moveReason { fields.append(("moved", .string(reason))) }
        if let grace = value.grace {
            fields.append(("grace", .object([("node", .string(grace.node)), ("until", .integer(Int(grace.endsAt)))])))
        }
        if let host = value.bridgeHost {
            fields.append(("bridge", .object([("machine", .string(host.machine)), ("node", .string(host.node))])))
        }
        if let registrant = value.localRegistrant { fields.append(("registrant", .string(registrant))) }
        if !value.checks.isEmpty { fields.append(("checks", .array(value.checks.map(\.json)))) }
        if !value.results.isEmpty { fields.append(("results", .array(value.results.map(Self.json)))) }
        if let drain = value.drain { fields.append(("drain", drain.json)) }
        let rest = extra.flatMap { $0.count > 2 ? [UInt8(ascii: ",")] + $0.dropFirst() : nil } ?? [UInt8(ascii: "}")]
        document = (Self.prefix + JSONValue.object(fields).serialized() + rest).compacted
    }

    private init(_ value: InstanceHealth, ownerStatus: String, document: [UInt8]) {
        self.value = value
        self.ownerStatus = ownerStatus
        self.document = document
    }

    /// Splits a stored document into the health and the API-specific fields. Returns nil if it has no valid health.
    ///
    /// - Parameter status: The instance's stored status.
    static func split(_ document: [UInt8], status: String) -> (health: StoredHealth, extra: [UInt8]?)? {
        guard isPresent(in: document) else { return nil }
        var reader = JSONReader(Array(document[prefix.count...]))
        guard let json = try? reader.readValue(), let ownerStatus = json.member("status")?.stringValue,
            let checks = try? HealthCheck.list(from: json.member("checks") ?? .null)
        else { return nil }
        var health = InstanceHealth(
            checks: checks, results: json.elements("results").compactMap(result),
            node: json.text("node"), home: json.member("home")?.stringValue,
            moveReason: json.member("moved")?.stringValue,
            localRegistrant: json.member("registrant")?.stringValue, drain: json.member("drain").flatMap { Drain($0) })
        health.grace = json.member("grace").map {
            InstanceHealth.GracePeriod(node: $0.text("node"), endsAt: $0.member("until")?.int64Value ?? 0)
        }
        health.bridgeHost = json.member("bridge").map {
            InstanceHealth.BridgeHost(machine: $0.text("machine"), node: $0.text("node"))
        }
        let rest = document.dropFirst(prefix.count + reader.offset)
        // If the status is not the one that health implies, an owner changed it through an earlier version.
        let isOverridden = health.effectiveStatus(ownerStatus: ownerStatus) == status
        return (
            StoredHealth(health, ownerStatus: isOverridden ? ownerStatus : status, document: document),
            rest.first == UInt8(ascii: ",") ? [UInt8(ascii: "{")] + rest.dropFirst() : nil
        )
    }

    private static func json(_ result: CheckResult) -> JSONValue {
        var fields: [(String, JSONValue)] = [
            ("id", .string(result.id)), ("type", .string(result.type)), ("state", .string(result.state.rawValue)),
            ("output", .string(result.output)), ("since", .integer(Int(result.since))),
        ]
        if result.isPending { fields.append(("pending", .bool(true))) }
        if let cause = result.cause { fields.append(("cause", .string(cause.rawValue))) }
        if let isolation = result.isolation { fields.append(("isolation", .string(isolation.rawValue))) }
        if let passes = result.passes { fields.append(("passes", .integer(passes))) }
        return .object(fields)
    }

    private static func result(_ json: JSONValue) -> CheckResult? {
        guard let id = json.member("id")?.stringValue else { return nil }
        var result = CheckResult(
            id: id, type: json.text("type"),
            state: json.member("state")?.stringValue.flatMap(HealthState.init) ?? .critical,
            output: json.text("output"), since: json.member("since")?.int64Value ?? 0,
            isPending: json.member("pending")?.boolValue ?? false,
            cause: json.member("cause")?.stringValue.flatMap(FailureCause.init))
        result.isolation = json.member("isolation")?.stringValue.flatMap(Isolation.init)
        result.passes = json.member("passes")?.int64Value.map { Int(clamping: max(0, $0)) }
        return result
    }
}
