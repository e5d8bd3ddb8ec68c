import APISupport
import Basics
import JSON
import RegistryStore

extension SavedEntry {
    /// A line that is not a valid entry.
    struct ParseError: Error {
        /// The reason, worded to follow the file name and line number in a message.
        let why: String

        static func expected(_ what: String) -> ParseError { ParseError(why: "expected \(what)") }

        /// Converts the store's error for an invalid field of the object `parent`.
        static func invalid(_ error: RegistryError, in parent: String) -> ParseError {
            guard case .invalid(let field, let value, let what) = error else { return expected("a valid \(parent)") }
            let hint: Substring = what.firstRange(of: "; did you mean").map { what[$0.lowerBound...] } ?? ""
            return expected("\(what.dropLast(hint.count)) in \"\(field)\" of the \(parent), got \"\(value)\"\(hint)")
        }
    }

    /// The largest entry is a definition of 1 MiB, in which a value takes at least two bytes.
    private static let maxValues = 550_000

    init(line: [UInt8]) throws(ParseError) {
        guard String(validating: line, as: UTF8.self) != nil else {
            throw ParseError(why: "is not valid UTF-8; save the file as UTF-8")
        }
        let json: JSONValue
        do throws(JSONError) {
            json = try JSONValue.parse(line, maxValues: Self.maxValues)
        } catch {
            throw ParseError(why: "is not valid JSON at column \(error.offset + 1): expected \(error.expected)")
        }
        try self.init(json)
        warnings += IgnoredField.unknown(in: json.objectValue ?? [], known: lineFields).map(\.warning)
        guard let services = json.member(DirectoryMarker.servicesField) else { return }
        scopedServices = DirectoryMarker.services(from: services)
        guard case .directory = kind, lease.expires, scopedServices != nil else {
            throw .expected("a list of services in \"\(DirectoryMarker.servicesField)\", and a directory with a TTL")
        }
    }

    init(backupLine line: [UInt8]) throws(ParseError) {
        try self.init(line: line)
        guard isPermanent else { throw .expected("a permanent entry, not a leased entry or a session") }
    }

    /// The top-level fields that a line of this kind can have.
    private var lineFields: [String] {
        switch kind {
        case .instance: ["instance", "details", "check_node", "check_home"]
        case .definition: ["definition", "value", "text", "text_base64"]
        case .key: ["key", "key_base64", "value", "value_base64", "ttl", "lease_id", "consul", "scoped_levels"]
        case .directory: ["directory", "directory_base64", "ttl", DirectoryMarker.servicesField]
        case .policy: ["policy", "value", "managed_by"]
        case .apiRecord, .drain, .record: [id.kind.rawValue]
        }
    }

    private init(_ json: JSONValue) throws(ParseError) {
        if json.member("scoped_levels") != nil, json.member("key") ?? json.member("key_base64") == nil {
            throw .expected("\"scoped_levels\" only together with \"key\"")
        }
        if let instance = json.member("instance") {
            let details = try json.member("details").map { value throws(ParseError) in try InstanceDetails(value) }
            let id = instance.member("instance_id")
            guard id == nil || id?.stringValue != nil else { throw .expected("a string in \"instance_id\"") }
            let ttl = instance.member("ttl")
            guard ttl == nil || ttl?.uint32Value != nil else { throw .expected("whole seconds in \"ttl\"") }
            var lease = ttl?.int64Value.map { Lease.seconds($0) } ?? .serverDefault
            switch instance.member("lease") {
            case nil, .null?, .string("")?, .number("0")?: break
            case .string("never")?: lease = .never
            case _ where (ttl?.uint32Value ?? 0) > 0: break
            case let value?:
                guard let seconds = value.uint32Value else {
                    throw .expected("\"never\" or whole seconds in \"lease\"")
                }
                lease = .seconds(Int64(seconds))
            }
            try self.init(instance: instance, id: id?.stringValue, details: details, lease: lease)
            warnings = RegistrationBody.warnings(about: instance, id: claimedID ?? "")
            try readNodes(json)
        } else if json.member("definition") != nil {
            self.init(kind: try Self.definition(json))
        } else if let key = try json.bytes("key") {
            self.init(kind: .key(try Self.key(key, json)), lease: try Self.lease(json))
        } else if let path = try json.bytes("directory") {
            guard path.first == UInt8(ascii: "/") else { throw .expected("a path like \"/a/b\" in \"directory\"") }
            self.init(kind: .directory(path), lease: try Self.lease(json))
        } else if let kind = EntryID.Kind.apiRecords.first(where: { json.member($0.key.rawValue) != nil })?.key {
            self.init(kind: .apiRecord(kind, json.member(kind.rawValue) ?? .null))
        } else if let drain = json.member("drain") {
            var ignored: [String] = []
            self.init(kind: .drain(try DrainRecord(exported: drain, warnings: &ignored)))
            warnings = ignored
        } else if json.member("policy") != nil {
            self.init(kind: try Self.policy(json))
        } else if let record = json.member("record") {
            do throws(RegistryError) {
                self.init(kind: .record(try DynamicRecord(record)))
            } catch {
                throw .invalid(error, in: "record")
            }
        } else {
            throw .expected(
                "an object with \"instance\", \"definition\", \"key\", \"directory\", \"drain\", \"policy\", "
                    + "\"record\", "
                    + EntryID.Kind.apiRecords.map { "\"\($0.key.rawValue)\"" }.joined(separator: " or "))
        }
    }

    private static func definition(_ json: JSONValue) throws(ParseError) -> Kind {
        guard let service = json.member("definition")?.stringValue, !service.isEmpty else {
            throw .expected("the name of a service in \"definition\"")
        }
        let exact = try json.bytes("text")
        let value = json.member("value")
        if value == nil, let exact, isDefinition(exact) { return .definition(service: service, text: exact) }
        guard let value, case .object = value else { throw .expected("an object in \"value\"") }
        // "text" only preserves the formatting, so an edited "value" overrides it.
        let text = exact.flatMap { parseDefinition($0) == value ? $0 : nil }
        return .definition(service: service, text: text ?? value.serialized())
    }

    private static func policy(_ json: JSONValue) throws(ParseError) -> Kind {
        guard let service = json.member("policy")?.stringValue, !service.isEmpty else {
            throw .expected("the name of a service in \"policy\"")
        }
        guard let value = json.member("value"), case .object = value else { throw .expected("an object in \"value\"") }
        do throws(RegistryError) {
            var policy = try RoutingPolicy(value)
            policy.managedBy = json.member("managed_by")?.stringValue
            return .policy(service: service.lowercased(), policy)
        } catch {
            throw .invalid(error, in: "policy")
        }
    }

    private static func key(_ key: [UInt8], _ json: JSONValue) throws(ParseError) -> Key {
        guard !key.isEmpty else { throw .expected("a non-empty string in \"key\"") }
        guard let value = try json.bytes("value") else { throw .expected("a string in \"value\" or \"value_base64\"") }
        var key = Key(key: key, value: value)
        if let text = json.member("lease_id") {
            guard let id = text.stringValue.flatMap({ Int64($0) }), id != 0, json.member("ttl") != nil else {
                throw .expected("a decimal number as a string in \"lease_id\", together with \"ttl\"")
            }
            key.leaseID = id
        }
        if let consul = json.member("consul") {
            guard case .object = consul, case .number(let flags) = consul.member("Flags") ?? .number("0"),
                UInt64(flags) != nil
            else { throw .expected("an object with a whole number for \"Flags\" in \"consul\"") }
            key.consul = consul
        }
        if let value = json.member("scoped_levels") {
            guard let levels = value.int64Value.map({ Int($0) }), ConfinedKey.validLevels.contains(levels) else {
                throw .expected("a number from 1 to \(ConfinedKey.validLevels.upperBound) in \"scoped_levels\"")
            }
            key.scopedLevels = levels
        }
        return key
    }

    private mutating func readNodes(_ json: JSONValue) throws(ParseError) {
        func name(_ value: JSONValue) -> String? { value.stringValue.flatMap { $0.isEmpty ? nil : $0 } }
        if let value = json.member("check_node") {
            checkNode = name(value)
            guard checkNode != nil else { throw .expected("the name of a node in \"check_node\"") }
        }
        if let value = json.member("check_home") {
            checkHome = name(value)
            if checkHome == nil { warnings.append(IgnoredInput.warning("check_home", value, expected: "a node")) }
        }
    }

    private static func lease(_ json: JSONValue) throws(ParseError) -> Lease {
        guard let ttl = json.member("ttl") else { return .never }
        guard let seconds = ttl.int64Value, (1...Int64.max / 1_000).contains(seconds) else {
            throw .expected("whole seconds in \"ttl\"")
        }
        return .seconds(seconds)
    }

    /// - Parameter instance: The instance in the format that the HTTP API accepts or lists.
    init(instance: JSONValue, id: String?, details: InstanceDetails?, lease: Lease) throws(ParseError) {
        guard let service = instance.member("service_name")?.stringValue, !service.isEmpty else {
            throw .expected("the name of a service in \"instance\".\"service_name\"")
        }
        guard let type = instance.member("endpoint")?.member("type")?.stringValue,
            let value = instance.member("endpoint")?.member("value")?.stringValue
        else { throw .expected("strings in \"instance\".\"endpoint\".\"type\" and \"value\"") }
        guard let status = (instance.member("status") ?? .string("UP")).stringValue else {
            throw .expected("a string in \"instance\".\"status\"")
        }
        // The ID that the server would generate.
        let id = id ?? RegistrationBody.derivedID(service: service, type: type, value: value)
        let endpoint = JSONValue.object([("type", .string(type)), ("value", .string(value))])
        var fields = [("service_name", .string(service)), ("instance_id", .string(id)), ("endpoint", endpoint)]
        // Only the HTTP API normalizes the status.
        fields.append(("status", .string(details == nil ? status.uppercased() : status)))
        for (name, defaultValue) in Self.optionalFields {
            guard let value = instance.member(name), value != defaultValue else { continue }
            // The server rejects any other value of the wrong type.
            if LenientField(rawValue: name)?.problem(with: value) == nil { fields.append((name, value)) }
        }
        let checks: [HealthCheck]
        do throws(RegistryError) {
            checks = try HealthCheck.list(from: instance.member("checks") ?? .null)
        } catch {
            throw .invalid(error, in: "instance")
        }
        if !checks.isEmpty { fields.append(("checks", .array(checks.map(\.json)))) }
        // As in the HTTP API, an instance that regdns probes needs no heartbeats.
        let isPermanent = lease == .serverDefault && checks.contains(where: \.isActive)
        self.init(kind: .instance(fields, details: details), lease: isPermanent ? .never : lease)
    }

    /// The optional fields of an instance, with their defaults.
    private static let optionalFields: [(String, JSONValue)] = [
        ("tags", .array([])), ("metadata", .null), ("priority", .number("0")), ("weight", .number("0")),
        ("text", .string("")), ("ttl_answer", .number("0")), ("zero_priority", false), ("zero_weight", false),
        ("locality", .string("")),
    ]
}

/// Encodes arbitrary bytes as a string in the field `NAME` if they are text, and otherwise as Base64 in `NAME_base64`.
extension JSONValue {
    static func field(_ name: String, bytes: [UInt8]) -> (String, JSONValue) {
        if !needsTooManyEscapes(bytes), let text = String(validating: bytes, as: UTF8.self) {
            return (name, .string(text))
        }
        return (name + "_base64", .string(Base64Text.encode(bytes)))
    }

    /// Whether the bytes could take more than 512 KiB, and more than in Base64, in a restore request, which escapes
    /// them twice. A server with little memory could not receive a value that has grown to seven times its size.
    private static func needsTooManyEscapes(_ bytes: [UInt8]) -> Bool {
        guard bytes.count > SavedEntry.largeBytes else { return false }
        let escapedCount = bytes.reduce(0) { count, byte in
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "\n"), UInt8(ascii: "\t"): count + 4
            // The last three start the UTF-8 sequences of further control characters.
            case ..<0x20, UInt8(ascii: "<"), UInt8(ascii: ">"), UInt8(ascii: "&"), 0x7f, 0xc2, 0xd8, 0xe2: count + 7
            default: count + 1
            }
        }
        return escapedCount > max(512 << 10, bytes.count / 3 * 4)
    }

    /// Decodes the field `name` or its Base64 variant. Returns nil if the object has neither.
    func bytes(_ name: String) throws(SavedEntry.ParseError) -> [UInt8]? {
        switch (member(name), member(name + "_base64")) {
        case (nil, nil): return nil
        case (.string(let text)?, nil): return Array(text.utf8)
        case (_?, nil): throw .expected("a string in \"\(name)\"")
        case (nil, let encoded?):
            guard let bytes = encoded.stringValue.flatMap({ Base64Text.decode($0.utf8) }) else {
                throw .expected("Base64 in \"\(name)_base64\"")
            }
            return bytes
        case (_?, _?): throw .expected("either \"\(name)\" or \"\(name)_base64\", not both")
        }
    }
}
