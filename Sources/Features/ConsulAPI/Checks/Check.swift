import Basics
import HTTPServer
import JSON
import RegistryStore

/// A service or node check: its definition and latest result.
struct Check: Sendable {
    enum Status: String, Sendable {
        case passing, warning, critical
    }

    let id: String
    var name: String
    var notes = ""
    var status: Status
    var output = ""
    /// `ttl`, `http`, `tcp` or `grpc`; empty if clients set the status through the catalog API.
    var type = ""
    /// The type that is shown if `type` is empty: `maintenance`, or that of a catalog check.
    var declaredType = ""
    /// How long a heartbeat is valid, in milliseconds.
    var ttl: Int64?
    /// Milliseconds that the check may be critical before its service is deregistered; nil means never.
    var deregisterAfter: Int64?
    /// The probe's target, interval and options, with Consul's field names.
    var definition: [(String, JSONValue)] = []
    /// Who registered a check that needs a local registrant; see `CheckRegistrants`. The Consul API never shows it.
    var registrant: String?
    /// Whether a service definition file defines the check.
    var isFromFile = false

    /// The most checks that one request, service or node may have. Far fewer fit into a service's 64 KiB.
    static let countLimit = 1_024

    static func checkCount(_ count: Int) throws(APIError) {
        guard count > countLimit else { return }
        throw APIError(.badRequest, "Too many checks", detail: "Checks: \(count), expected at most \(countLimit)")
    }

    /// The maximum size of a check's output in bytes, as in Consul.
    static let maxOutputBytes = 4_096

    /// Truncates an output at the last character that fits.
    static func truncated(output: String, to maxBytes: Int = maxOutputBytes) -> String {
        guard output.utf8.count > maxBytes else { return output }
        var end = output.utf8.index(output.startIndex, offsetBy: maxBytes)
        while end > output.startIndex, UTF8.isContinuation(output.utf8[end]) { end = output.utf8.index(before: end) }
        return String(decoding: output.utf8[..<end], as: UTF8.self)
    }

    /// The size at which this check's output is truncated.
    var outputLimit: Int { Int(clamping: definitionValue("OutputMaxSize")?.int64Value ?? Int64(Self.maxOutputBytes)) }

    /// Sets the result of a heartbeat.
    mutating func report(_ status: Status, output: String) {
        (self.status, self.output) = (status, Self.truncated(output: output, to: max(0, outputLimit)))
        let (captured, total) = (self.output.utf8.count, output.utf8.count)
        if captured < total { self.output += " ... (captured \(captured) of \(total) bytes)" }
    }

    /// The ID of the check that puts a node into maintenance mode.
    static let nodeMaintenance = "_node_maintenance"
    /// The prefix of the corresponding check ID for a service. The service ID follows it.
    static let serviceMaintenance = "_service_maintenance:"
    static let serviceMaintenanceName = "Service Maintenance Mode"
    static let maintenanceType = "maintenance"

    /// Whether this check represents maintenance mode for its service or node.
    var isMaintenance: Bool { id == Self.nodeMaintenance || id.hasPrefix(Self.serviceMaintenance) }

    /// Whether an agent probes the check or receives its heartbeats.
    var isOfAgent: Bool { !type.isEmpty }

    /// How often the status is updated: the TTL or the probe interval, in whole seconds and at least 1.
    var intervalSeconds: UInt32? {
        let interval = definitionValue("Interval")?.stringValue.flatMap { DurationText.parse($0) }
        return (ttl.map { $0 / 1_000 } ?? interval?.components.seconds).map { UInt32(clamping: max(1, $0)) }
    }

    func definitionValue(_ name: String) -> JSONValue? { definition.first { $0.0 == name }?.1 }

    func hasSameProbe(as other: Check) -> Bool {
        type == other.type && JSONValue.object(definition) == .object(other.definition)
    }

    /// Whether this is a TTL check that turns critical without further heartbeats.
    var awaitsHeartbeats: Bool { ttl != nil && status != .critical }

    // MARK: Stored form

    init(id: String, name: String, status: Status, output: String = "") {
        self.id = id
        self.name = name
        self.status = status
        self.output = output
    }

    /// Decodes the stored form. Returns nil if it is malformed.
    init?(_ value: JSONValue) {
        guard let id = value.member("CheckID")?.stringValue,
            let status = value.member("Status")?.stringValue.flatMap(Status.init)
        else { return nil }
        func text(_ name: String) -> String { value.member(name)?.stringValue ?? "" }
        self.init(id: id, name: text("Name"), status: status, output: text("Output"))
        notes = text("Notes")
        type = text("Type")
        declaredType = text("DeclaredType")
        isFromFile = value.member("File")?.boolValue ?? false
        ttl = value.member("TTL")?.int64Value
        deregisterAfter = value.member("DeregisterAfter")?.int64Value
        registrant = value.member("Registrant")?.stringValue
        if case .object(let members)? = value.member("Definition") { definition = members }
    }

    var storedJSON: JSONValue {
        var members = common(type: type)
        if let ttl { members.append(("TTL", .number("\(ttl)"))) }
        if let deregisterAfter { members.append(("DeregisterAfter", .number("\(deregisterAfter)"))) }
        if let registrant { members.append(("Registrant", .string(registrant))) }
        if !declaredType.isEmpty { members.append(("DeclaredType", .string(declaredType))) }
        if isFromFile { members.append(("File", .bool(true))) }
        return .object(members)
    }

    /// The fields that the stored form and the API form share.
    private func common(type: String) -> [(String, JSONValue)] {
        [
            ("CheckID", .string(id)), ("Name", .string(name)), ("Status", .string(status.rawValue)),
            ("Notes", .string(notes)), ("Output", .string(output)), ("Type", .string(type)),
            ("Definition", .object(definition)),
        ]
    }

    // MARK: API form

    /// - Parameter service: The check's service; nil for a node check.
    func rendered(node: String, service: ServiceRecord?, _ indexes: [(String, JSONValue)]) -> JSONValue {
        .object(
            [("Node", .string(node))] + common(type: isOfAgent ? type : declaredType) + [
                ("Interval", definitionValue("Interval") ?? .string("")),
                ("Timeout", definitionValue("Timeout") ?? .string("")),
                ("ServiceID", .string(service?.id ?? "")), ("ServiceName", .string(service?.name ?? "")),
                ("ServiceTags", .array((service?.tags ?? []).map(JSONValue.string))),
            ] + indexes)
    }

    /// Returns the check as the agent API shows it, which is without indexes.
    func renderedAtAgent(_ node: String, service: ServiceRecord?) -> JSONValue {
        rendered(node: node, service: service, [("CreateIndex", .number("0")), ("ModifyIndex", .number("0"))])
    }
}

extension [Check] {
    /// The checks by ID; of two with the same ID, the first.
    var byID: [String: Check] { Dictionary(map { ($0.id, $0) }) { first, _ in first } }

    /// The checks in order, with only the last of those that share an ID.
    var withoutDuplicates: [Check] {
        var seen: Set<String> = []
        return reversed().filter { seen.insert($0.id).inserted }.reversed()
    }

    /// The ID and status of each check, which is all that a node's services record about its checks.
    var statuses: [String: Check.Status] { byID.mapValues(\.status) }

    /// The shortest `Check.intervalSeconds`.
    var intervalSeconds: UInt32? { compactMap(\.intervalSeconds).min() }

    /// The worst status among the checks.
    var status: Check.Status {
        if contains(where: { $0.status == .critical }) { return .critical }
        return contains { $0.status == .warning } ? .warning : .passing
    }

    /// Milliseconds until a service with these checks is deregistered; nil if no critical check sets a limit.
    var deregisterAfter: Int64? { filter { $0.status == .critical }.compactMap(\.deregisterAfter).min() }
}
