import APISupport
import HTTPServer
import JSON
import RegistryStore

/// A validated registration body, and its mapping to the store's `Registration` for both dialects.
struct EurekaInstance: Sendable {
    /// The `InstanceAttributes.origin` of instances registered through the Eureka API.
    static let origin: String = StoredAPI.eureka.origin
    /// Netflix's default for registrations without a lease duration.
    static let defaultLeaseSeconds: UInt32 = 90
    static let statuses = ["UP", "DOWN", "STARTING", "OUT_OF_SERVICE", "UNKNOWN"]

    static let failed = APIError(.badRequest, "Failed to register instance", detail: "body: not a valid instance")

    var app: String
    /// Unique within the application.
    let instanceID: String
    var status: String
    let leaseSeconds: UInt32
    /// The metadata's fields; nil if none was sent.
    var metadata: [(String, JSONValue)]?
    private let port: Port?
    private let securePort: Port?
    var fields = InstanceFields()

    /// - Parameter path: The application name in the request path.
    init(parsing body: [UInt8], app path: String, in dialect: Dialect) throws(APIError) {
        try self.init(try BodyReader.instance(in: body), app: path, in: dialect)
    }

    init(_ value: JSONValue, app path: String, in dialect: Dialect) throws(APIError) {
        let reader = JSONMembers(value.objectValue ?? [], failure: Self.failed)
        let bodyApp = try reader.text("app")
        app = bodyApp.isEmpty ? path : bodyApp
        let status = try reader.text("status")
        self.status = dialect == .netflix ? Self.normalized(status: status) : status
        metadata = try reader.map("metadata")
        port = try reader.port("port", isEnabledByDefault: dialect == .netflix)
        securePort = try reader.port("securePort", isEnabledByDefault: false)
        let lease = try reader.unwrappedObject("leaseInfo")
        let requestedSeconds = try lease?.number("durationInSecs", in: Int64(Int32.min)...Int64(UInt32.max)) ?? 0
        leaseSeconds = requestedSeconds > 0 ? UInt32(requestedSeconds) : Self.defaultLeaseSeconds
        let center = try DataCenter(reader)
        for name in Self.stringFields {
            let text = try reader.text(name.rawValue)
            if !text.isEmpty { fields[name] = .string(text) }
        }
        for (name, port) in [(InstanceFields.Name.port, port), (.securePort, securePort)] { fields[name] = port?.json }
        fields[.countryID] = try reader.number("countryId", in: 0...Int64(Int32.max)).map { .number("\($0)") }
        fields[.isCoordinator] = try reader.boolean("isCoordinatingDiscoveryServer")
            .map { .string($0 ? "true" : "false") }
        fields[.lastDirty] = try reader.number("lastDirtyTimestamp", in: 0...Int64.max).map { .number("\($0)") }
        fields[.renewalInterval] = try lease?.number("renewalIntervalInSecs", in: 0...Int64(Int32.max))
            .map { .number("\($0)") }
        fields[.dataCenter] = center.json

        try Self.checkRequired(fields, in: dialect)
        guard dialect == .netflix ? app.uppercased() == path.uppercased() : app.isExactly(path) else {
            throw APIError(
                .badRequest, "Application name mismatch",
                detail: "app: \"\(app)\" does not match the application in the path, \"\(path)\"")
        }
        let id = fields.text(.instanceID)
        instanceID = id.isEmpty ? try center.instanceID ?? fields.text(.hostName) : id
        switch dialect {
        case .amalgam8: try checkLengths()
        case .netflix: override(by: try reader.text("overriddenstatus"))
        }
    }

    /// The string fields that are stored as sent.
    private static let stringFields: [InstanceFields.Name] = [
        .instanceID, .hostName, .ipAddress, .homePageUrl, .statusPageUrl, .healthCheckUrl, .secureHealthCheckUrl,
        .vipAddress, .secureVipAddress, .asgName, .appGroupName, .sid,
    ]

    /// Normalizes a status for Netflix clients. An unknown status is UNKNOWN, and an empty one is UP.
    static func normalized(status: String) -> String {
        if status == "UP" { return status }
        let upper = status.uppercased()
        if upper.isEmpty { return "UP" }
        return statuses.contains(upper) ? upper : "UNKNOWN"
    }

    /// Applies a status override. The instance's own status wins unless it is UP or OUT_OF_SERVICE.
    mutating func override(by text: String) {
        let status = text.isEmpty ? "UNKNOWN" : Self.normalized(status: text)
        if status == "UNKNOWN" { return }
        fields[.overriddenStatus] = .string(status)
        if ["UP", "OUT_OF_SERVICE"].contains(self.status) { self.status = status }
    }

    private static func checkRequired(_ fields: InstanceFields, in dialect: Dialect) throws(APIError) {
        // Netflix does not require a VIP address; such instances are found by application.
        let required: [InstanceFields.Name] = [.hostName, .ipAddress] + (dialect == .amalgam8 ? [.vipAddress] : [])
        guard let missing = required.first(where: { fields.text($0).isEmpty }) else { return }
        throw APIError(
            .badRequest, "Missing required field(s): hostname, application, vipAddress or IPAddress",
            detail: "\(missing.rawValue): missing or empty")
    }

    private func checkLengths() throws(APIError) {
        try APIError.check("service name", app.utf8.count, limit: 64)
        try APIError.check("status", status.utf8.count, limit: 32)
        try APIError.check("endpoint value", endpoint.value.utf8.count, limit: 128)
        try APIError.check("metadata", metadata.map { JSONValue.object($0).serialized().count } ?? 0, limit: 1024)
    }

    /// The endpoint to register: the secure port if it is enabled, otherwise the plain port.
    private var endpoint: (type: String, value: String, port: Int) {
        let name = fields.text(.hostName)
        // An IPv6 address needs brackets.
        let host = name.contains(":") && !name.hasPrefix("[") ? "[\(name)]" : name
        if let securePort, securePort.isEnabled {
            return ("https", "\(host):\(securePort.number)", securePort.number)
        }
        if let port, port.isEnabled { return ("tcp", "\(host):\(port.number)", port.number) }
        return ("tcp", name, 0)
    }

    /// The registration to store. It resolves to `ipAddr`, or to `hostName` if `ipAddr` is not an IP address.
    var registration: Registration {
        let endpoint = endpoint
        var host = ServiceHost(text: fields.text(.ipAddress))
        if case .name = host {
            host = if case .parsed(let named, _) = EndpointAddress(fields.text(.hostName)) { named } else { .none }
        }
        let attributes = InstanceAttributes(
            service: app, id: "\(app):\(instanceID)", tags: Self.tags(of: metadata), status: status,
            endpointType: endpoint.type, endpoint: endpoint.value,
            metadata: metadata.map { JSONValue.object($0).serialized() },
            extra: JSONValue.object(fields.pairs).serialized(), origin: Self.origin)
        return Registration(host: host, port: endpoint.port, instance: attributes)
    }

    /// Returns Amalgam8's tags from the metadata, where they are separated by commas or semicolons.
    static func tags(of metadata: [(String, JSONValue)]?) -> [String] {
        guard let value = metadata?.last(where: { $0.0 == "amalgam8.tags" })?.1 else { return [] }
        let text = HeaderText.trimmed(InstanceXML.text(of: value))
        if text.isEmpty { return [] }
        return text.split(omittingEmptySubsequences: false) { $0 == "," || $0 == ";" }
            .map { String(HeaderText.trimmed($0)) }
    }
}
