package import HTTPServer
package import JSON
package import RegistryStore

/// A validated registration body: Amalgam8's fields and the regdns extensions.
package struct RegistrationBody: Sendable {
    package let service: String
    let endpointType: String
    package let endpoint: String
    package let lease: LeaseSpec
    private let fieldWarnings: [String]
    /// Upper case and never empty, except under `Rules.exactImport`.
    package let status: String
    let tags: [String]
    /// Compact JSON; nil when none was given.
    let metadata: [UInt8]?
    // Extensions.
    package let instanceID: String?
    private let priority: SRVField
    private let weight: SRVField
    private let locality: Locality?
    let text: String
    /// The `ttl_answer` field: the DNS TTL in seconds, or 0 if it is not set.
    let answerTTL: UInt32
    /// The health checks. `registration(id:)` omits them, because `HealthService` must admit them first.
    package let checks: [HealthCheck]
    /// The name under which the client keeps the instance registered (see `InstanceHolder`).
    package let holder: String?
    /// Whether the registration may replace an instance that has another service or endpoint.
    package let replaces: Bool
    package let unknownFields: UnknownFields

    /// How strictly a body is validated. Imports must accept instances that were registered through other APIs.
    package enum Rules {
        case registration
        /// Any status and any size that the store accepts.
        case plainImport
        /// In addition any endpoint, and the status is not normalized.
        case exactImport
    }

    package static let endpointTypes: Set<String> = ["tcp", "udp", "http", "https", "user"]
    private static let statuses: Set<String> = ["UP", "STARTING", "OUT_OF_SERVICE"]

    /// Parses and validates in the same order as Amalgam8: JSON syntax and types, required fields, then size limits.
    package init(parsing bytes: [UInt8], rules: Rules = .registration) throws(APIError) {
        let fields = try JSONMembers(parsing: bytes, failure: Self.failed)
        let service = try fields.string("service_name") ?? ""
        let endpoint = try fields.object("endpoint")
        let endpointType = try endpoint?.string("type") ?? ""
        let endpointValue = try endpoint?.string("value") ?? ""
        let lease = try LeaseSpec(fields)
        let leaseWarning: String? = try lease.conflictWarning(fields)
        let status = try fields.string("status") ?? ""
        tags = try fields.strings("tags") ?? []
        instanceID = try fields.string("instance_id").flatMap { $0.isEmpty ? nil : $0 }
        priority = try SRVField("priority", marker: "zero_priority", in: fields)
        weight = try SRVField("weight", marker: "zero_weight", in: fields)
        locality = fields.any("locality")?.stringValue.flatMap { Locality($0) }
        fieldWarnings = [leaseWarning, priority.warning, weight.warning].compactMap(\.self) + Self.lenient(fields)
        text = try fields.string("text") ?? ""
        answerTTL = try fields.integer("ttl_answer", in: 0...Int64(Int32.max)).map(UInt32.init) ?? 0
        holder = try Self.holder(fields.string("holder"), failing: Self.failed.message)
        replaces = try fields.bool("replace") ?? true
        unknownFields = UnknownFields(fields, endpoint: endpoint)
        let rawMetadata = fields.raw("metadata")

        guard !service.isEmpty else {
            throw APIError(.badRequest, "Service name is required", detail: "service_name: missing or empty")
        }
        guard endpoint != nil else {
            throw APIError(.badRequest, "Instance endpoint is required", detail: "endpoint: missing")
        }
        guard rules == .exactImport || !endpointType.isEmpty && !endpointValue.isEmpty else {
            throw APIError(
                .badRequest, "Endpoint type or value are missing",
                detail: "endpoint.\(endpointType.isEmpty ? "type" : "value"): missing or empty")
        }
        guard rules == .exactImport || Self.endpointTypes.contains(endpointType) else {
            throw APIError(
                .badRequest, "Endpoint type is invalid",
                detail: "endpoint.type: \"\(endpointType)\" is not one of tcp, udp, http, https, user")
        }
        let upper = status.isEmpty ? "UP" : status.uppercased()
        guard rules != .registration || Self.statuses.contains(upper) else {
            throw APIError(
                .badRequest, "Valid statuses are: UP, STARTING, OUT_OF_SERVICE",
                detail: "status: \"\(status)\" is not a valid status")
        }
        if rules == .registration {
            try Self.checkSizes(service: service, endpoint: endpointValue, metadata: rawMetadata)
            try APIError.check("instance id", instanceID?.utf8.count ?? 0, limit: 255)
            try APIError.check("text", text.utf8.count, limit: 1024)
        }

        do throws(RegistryError) {
            checks = try HealthCheck.list(from: fields.any("checks") ?? .null)
        } catch {
            throw APIError(error, failing: Self.failed.message)
        }

        // Probes replace heartbeats, unless the client requests a lease.
        self.lease = lease == .seconds(0) && checks.contains(where: \.isActive) ? .never : lease
        self.service = service
        self.endpointType = endpointType
        self.endpoint = endpointValue
        self.status = rules == .exactImport ? status : upper
        metadata = rawMetadata.map(Self.stored)
    }

    /// Throws for a field that exceeds Amalgam8's limits.
    package static func checkSizes(service: String, endpoint: String, metadata: [UInt8]?) throws(APIError) {
        try APIError.check("service name", service.utf8.count, limit: 64)
        try APIError.check("endpoint value", endpoint.utf8.count, limit: 128)
        try APIError.check("metadata", metadata?.count ?? 0, limit: 1024)
    }

    /// The id: `instance_id`, or the first 16 hexadecimal digits of SHA-256 over service, type and value.
    package var id: String { instanceID ?? Self.derivedID(service: service, type: endpointType, value: endpoint) }

    package static func derivedID(service: String, type: String, value: String) -> String {
        SHA256.hex(Array("\(service)/\(type)/\(value)".utf8), digits: 16)
    }

    /// Returns the registration to store under an ID.
    package func registration(id: String) -> Registration {
        var host = ServiceHost.none
        var port = 0
        if case .parsed(let parsedHost, let parsedPort) = EndpointAddress(endpoint) {
            host = parsedHost
            port = parsedPort
        }
        var attributes = InstanceAttributes(
            service: service, id: id, tags: tags, status: status, endpointType: endpointType, endpoint: endpoint,
            metadata: metadata)
        attributes.explicitLocality = locality
        var registration = Registration(host: host, port: port, text: text, ttl: answerTTL, instance: attributes)
        registration.srvPriority = priority.value
        registration.srvWeight = weight.value
        return registration
    }

    /// Returns the `warnings` of the response for the instance that was registered under `id`.
    package func warnings(id: String) -> [String] { unknownFields.warnings(id: id) + fieldWarnings }

    /// Returns the same warnings for a body that need not be valid.
    package static func warnings(about body: JSONValue, id: String) -> [String] {
        let fields = JSONMembers(body.objectValue ?? [], failure: failed)
        let others: [String?] = [
            try? LeaseSpec(fields).conflictWarning(fields),
            try? SRVField("priority", marker: "zero_priority", in: fields).warning,
            try? SRVField("weight", marker: "zero_weight", in: fields).warning,
        ]
        return UnknownFields(fields, endpoint: try? fields.object("endpoint")).warnings(id: id)
            + others.compactMap(\.self) + lenient(fields)
    }

    private static func lenient(_ fields: JSONMembers) -> [String] {
        LenientField.allCases.compactMap { $0.problem(with: fields.any($0.rawValue))?.warning }
    }

    /// Returns the store's request for a granted lease, which is nil for a permanent instance.
    package func leaseRequest(milliseconds: Int64?) -> LeaseRequest {
        guard let milliseconds else { return .permanent }
        // An instance that was deliberately taken out of service does not expire.
        return status == "OUT_OF_SERVICE" ? .suspended(milliseconds: milliseconds) : .own(milliseconds: milliseconds)
    }

    package static let failed = APIError(
        .badRequest, "Failed to register instance", detail: "body: not a valid registration")

    /// Returns the holder's name from a request, or nil if it is absent or empty.
    package static func holder(_ text: String?, failing message: String) throws(APIError) -> String? {
        guard let text, !text.isEmpty else { return nil }
        guard text.utf8.count <= 64, text.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }) else {
            throw APIError(.badRequest, message, detail: "holder: expected at most 64 letters, digits and hyphens")
        }
        return text
    }

    /// Returns the metadata as stored: compacted and with Go's escapes, so that responses can copy it verbatim.
    private static func stored(_ text: [UInt8]) -> [UInt8] {
        // The text was just parsed as JSON, so compacting cannot fail.
        (try? JSONText.compact(text)) ?? text
    }
}

/// A priority or weight. 0 selects the default, so an exact 0 is sent as 1 with a marker that older servers ignore.
private struct SRVField: Sendable {
    /// Nil selects the default.
    private(set) var value: Int?
    private(set) var warning: String?

    init(_ name: String, marker: String, in fields: JSONMembers) throws(APIError) {
        value = try fields.integer(name, in: 0...65_535).map(Int.init)
        switch (value, fields.any(marker)?.boolValue ?? false) {
        case (0?, false):
            value = nil
            warning = "\(name): 0 selects the default; for a \(name) of 0, send \"\(name)\":1,\"\(marker)\":true"
        case (let number?, true) where number > 1: warning = "\(marker): ignored, because \(name) is \(number)"
        case (_, true): value = 0
        case (_, false): break
        }
    }
}
