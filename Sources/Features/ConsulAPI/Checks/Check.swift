import APISupport
import Basics
import HTTPServer
import HealthChecks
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
    /// Whether its agent copied it from its former name, and no client has written it since.
    var isAdopted: Bool = false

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

    /// Decodes the `Checks` of a stored service or node, without the malformed ones.
    static func list(in fields: JSONSlice.Fields) -> [Check] {
        fields.member("Checks")?.elements.compactMap { Check($0.fields) } ?? []
    }

    private init?(_ fields: JSONSlice.Fields) {
        guard let id = fields.member("CheckID")?.stringValue,
            let status = fields.member("Status")?.stringValue.flatMap(Status.init)
        else {
            return nil
        }
        self.init(id: id, name: fields.text("Name"), status: status, output: fields.text("Output"))
        notes = fields.text("Notes")
        type = fields.text("Type")
        declaredType = fields.text("DeclaredType")
        (isFromFile, isAdopted) = (fields.isTrue("File"), fields.isTrue("Adopted"))
        ttl = fields.member("TTL")?.int64Value
        deregisterAfter = fields.member("DeregisterAfter")?.int64Value
        registrant = fields.member("Registrant")?.stringValue
        definition = fields.member("Definition")?.fields.map(\.value) ?? []
    }

    var storedJSON: JSONValue {
        var members: [(String, JSONValue)] = [
            ("CheckID", .string(id)), ("Name", .string(name)), ("Status", .string(status.rawValue)),
            ("Notes", .string(notes)), ("Output", .string(output)), ("Type", .string(type)),
            ("Definition", .object(definition)),
        ]
        if let ttl { members.append(("TTL", .number("\(ttl)"))) }
        if let deregisterAfter { members.append(("DeregisterAfter", .number("\(deregisterAfter)"))) }
        if let registrant { members.append(("Registrant", .string(registrant))) }
        if !declaredType.isEmpty { members.append(("DeclaredType", .string(declaredType))) }
        if isFromFile { members.append(("File", .bool(true))) }
        if isAdopted { members.append(("Adopted", .bool(true))) }
        return .object(members)
    }

    // MARK: API form

    /// - Parameter service: The check's service; nil for a node check.
    func write(node: String, service: ServiceRecord?, _ indexes: ConsulIndex.Pair, into json: inout JSONWriter) {
        // A definition may hold credentials.
        let scope: TokenScope? = definition.isEmpty ? nil : ScopedAccess.current?.scope
        let hidesDefinition: Bool =
            scope.map { scope in service.map { !scope.includes(service: $0.name) } ?? true } ?? false
        json.beginObject()
        json.member("Node", node)
        json.member("CheckID", id)
        json.member("Name", name)
        json.member("Status", status.rawValue)
        json.member("Notes", notes)
        json.member("Output", output)
        json.member("Type", isOfAgent ? type : declaredType)
        json.member("Definition", json: .object(hidesDefinition ? [] : definition))
        json.member("Interval", json: definitionValue("Interval") ?? .string(""))
        json.member("Timeout", json: definitionValue("Timeout") ?? .string(""))
        json.member("ServiceID", service?.id ?? "")
        json.member("ServiceName", service?.name ?? "")
        json.member("ServiceTags", service?.tags ?? [])
        indexes.write(into: &json)
        json.endObject()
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
    var deregisterAfter: Int64? { CheckExpiry.deregistrationDelay(of: map { ($0.state, $0.deregisterAfter) }) }
}
