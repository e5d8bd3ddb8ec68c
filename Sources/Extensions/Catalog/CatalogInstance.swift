import APISupport
import Basics
import HTTPServer
package import JSON
package import RegistryStore

/// An instance in a catalog file. It is a registration without a lease, in which the endpoint may be a string or lack
/// its type, and a priority or weight of 0 means 0.
package struct CatalogInstance: Sendable {
    package static let fieldNames: [String] = [
        "service_name", "endpoint", "instance_id", "status", "tags", "metadata", "priority", "weight", "text",
        "ttl_answer", "locality", "checks",
    ]
    private static let statuses: [String] = ["UP", "STARTING", "OUT_OF_SERVICE", "DOWN"]

    /// It has no checks yet, because their targets must be admitted first.
    package let registration: Registration
    package let checks: [HealthCheck]
    package let service: String
    package let endpoint: String
    package let id: String
    package let hasExplicitID: Bool

    /// - Parameter problems: Receives the likely mistakes that leave the entry usable.
    package init(_ json: JSONValue, problems: inout [CatalogProblem]) throws(CatalogProblem) {
        guard let fields = json.objectValue else { throw Self.mismatch("instances", json, "an object") }
        problems += Self.ignoredFields(fields)
        let body: RegistrationBody
        let bytes: [UInt8] = try Self.registrationBody(of: json, &problems).serialized()
        do throws(APIError) {
            body = try RegistrationBody(parsing: bytes, rules: .exactImport)
        } catch {
            throw CatalogProblem(error.detail)
        }
        guard !body.endpoint.isEmpty else { throw CatalogProblem("endpoint.value: missing or empty") }
        (service, endpoint, id, hasExplicitID) = (body.service, body.endpoint, body.id, body.instanceID != nil)
        (registration, checks) = (body.registration(id: id), body.checks)
        if !Self.statuses.contains(body.status.uppercased()) {
            let expected: String = "expected \(Self.statuses.joined(separator: ", "))"
            problems.append(CatalogProblem("status: unknown value \(PlainText.quoted(body.status)); \(expected)"))
        }
        if let problem = registration.host.listenAddressProblem {
            problems.append(CatalogProblem("endpoint: \(problem); write an address that clients can reach"))
        }
        if let unusableEndpoint { problems.append(unusableEndpoint) }
    }

    /// The problem of an endpoint that can only be meant as an address, but is not one.
    package var mistypedAddress: CatalogProblem? {
        registration.text.isEmpty && EndpointAddress.resemblesAddress(endpoint) ? unusableEndpoint : nil
    }

    private var unusableEndpoint: CatalogProblem? {
        guard registration.instance?.endpointType != "user", case .unusable(let reason) = EndpointAddress(endpoint)
        else {
            return nil
        }
        let remedy: String = "fix it, or set the type user if it need not resolve"
        return CatalogProblem("endpoint: \(PlainText.quoted(endpoint)): \(reason); \(remedy)")
    }

    /// Decodes an entry for `regdns apply`, which has the limits of a registration.
    package init(applying json: JSONValue, problems: inout [CatalogProblem]) throws(CatalogProblem) {
        try self.init(json, problems: &problems)
        do throws(APIError) {
            try RegistrationBody.checkSizes(
                service: service, endpoint: endpoint, metadata: registration.instance?.metadata)
        } catch {
            throw CatalogProblem(error.detail.replacing("service name", with: "service_name"))
        }
    }

    /// Returns the type of an endpoint that is written as a string.
    static func impliedType(of endpoint: String) -> String {
        ["http", "https"].first { endpoint.lowercased().hasPrefix($0 + "://") } ?? "tcp"
    }

    /// Translates an entry for the decoder of registrations.
    private static func registrationBody(of json: JSONValue, _ problems: inout [CatalogProblem]) throws(CatalogProblem)
        -> JSONValue
    {
        var fields: [(String, JSONValue)] = []
        for name in fieldNames {
            guard var value = json.member(name) else { continue }
            if ["priority", "weight", "ttl_answer"].contains(name) { value = value.unquotingInteger }
            if let problem = lenientProblem(name, value) {
                problems.append(CatalogProblem(problem))
                continue
            }
            switch name {
            case "endpoint": value = try endpoint(value)
            case "status" where value == "": continue
            case "tags" where value.arrayValue?.contains(.null) == true: throw mismatch(name, value, "strings only")
            case "priority" where value.int64Value == 0, "weight" where value.int64Value == 0:
                fields.append(("zero_" + name, true))
                value = .integer(0)
            default: break
            }
            fields.append((name, value))
        }
        // The last value of a field counts.
        return .object([("status", "UP")] + fields)
    }

    /// Earlier releases ignored these fields, so an invalid value must not invalidate the entry.
    private static func lenientProblem(_ name: String, _ value: JSONValue) -> IgnoredField? {
        func expect(_ isValid: Bool, _ expected: String) -> IgnoredField? {
            isValid ? nil : IgnoredField(name, invalid: value, expected: expected)
        }
        switch name {
        case "locality": return LenientField.locality.problem(with: value)
        case "instance_id":
            return expect(value.stringValue.map { $0.utf8.count <= 255 } == true, "a string of at most 255 bytes")
        case "text":
            return expect(value.stringValue.map { $0.utf8.count <= 1_024 } == true, "a string of at most 1024 bytes")
        case "ttl_answer":
            return expect(value.uint32Value.map { $0 <= Int32.max } == true, "seconds from 0 to \(Int32.max)")
        default: return nil
        }
    }

    /// The types that have RFC 2782 names are case-insensitive: Kubernetes, for one, writes them in upper case.
    private static func endpoint(_ json: JSONValue) throws(CatalogProblem) -> JSONValue {
        if let text = json.stringValue { return ["type": .string(impliedType(of: text)), "value": json] }
        guard json.objectValue != nil else {
            throw mismatch("endpoint", json, "HOST:PORT, a URL, or an object with type and value")
        }
        var type: JSONValue = json.member("type") ?? ""
        if let name = type.stringValue?.lowercased(), ["", "tcp", "udp", "http", "https"].contains(name) {
            type = .string(name.isEmpty ? "tcp" : name)
        }
        return ["type": type, "value": json.member("value") ?? ""]
    }

    private static func ignoredFields(_ fields: [(String, JSONValue)]) -> [CatalogProblem] {
        var problems: [CatalogProblem] = []
        var seen: Set<String> = []
        func check(_ name: String, prefix: String, known: [String], unknown: @autoclosure () -> IgnoredField) {
            guard let field = known.first(where: { JSONText.matches(name, field: $0) }) else {
                return problems.append(CatalogProblem(unknown()))
            }
            if !seen.insert(prefix + field).inserted { problems.append(CatalogProblem(duplicate: prefix + field)) }
        }
        for (name, value) in fields where name != "lease" || value != "never" && value != .null {
            check(name, prefix: "", known: fieldNames, unknown: unknown(name))
        }
        for (name, _) in JSONValue.object(fields).member("endpoint")?.objectValue ?? [] {
            check(name, prefix: "endpoint.", known: ["type", "value"], unknown: IgnoredField(unknownInEndpoint: name))
        }
        return problems
    }

    /// Explains the fields that people copy from the requests and responses of the HTTP API.
    private static func unknown(_ name: String) -> IgnoredField {
        switch name.lowercased() {
        case "ttl", "lease":
            IgnoredField(
                name, "a lease in a file of permanent instances",
                remedy: "remove it, or set the DNS TTL with ttl_answer")
        case "id": IgnoredField(name, "unknown field", remedy: "did you mean 'instance_id'?")
        case "service", "name": IgnoredField(name, "unknown field", remedy: "did you mean 'service_name'?")
        case "zero_priority", "zero_weight":
            IgnoredField(name, "unknown field", remedy: "write \(name.dropFirst("zero_".count)): 0")
        default: IgnoredField(unknown: name, known: fieldNames)
        }
    }

    static func mismatch(_ name: String, _ value: JSONValue, _ expected: String) -> CatalogProblem {
        let shown = String(decoding: value.serialized().prefix(60), as: UTF8.self)
        return CatalogProblem("\(name): expected \(expected), got \(shown)")
    }
}
