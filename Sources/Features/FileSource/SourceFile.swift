import Discovery
import HealthChecks
import JSON
import RegistryStore
import YAML

/// A JSON or YAML file of registrations in Amalgam8's filesystem catalog format. The file name is the namespace.
struct SourceFile: Hashable, Sendable {
    /// An error in a catalog file.
    struct ParseError: Error, Hashable, Sendable {
        /// The 1-based line and column; nil if the error concerns the whole file.
        let location: String?
        let reason: String

        init(location: String?, reason: String) {
            self.location = location
            self.reason = reason
        }
    }

    /// A field that has no effect, reported once per file.
    struct IgnoredField: Hashable, Sendable {
        enum Reason: Hashable, Sendable {
            /// The name is not one of the fields that are valid at its position.
            case unknown(validFields: [String])
            /// A later field of the same object has the same name.
            case duplicate
            /// A priority or weight of 0, which selects the default.
            case zero
            /// A value that an earlier release ignored, and which therefore must not invalidate the file.
            case invalid(String)
        }

        /// The line and column of the first entry with this field, or of the field itself at the top level.
        let location: String
        /// The path to the enclosing object, such as `endpoint.`; empty for an entry or the top level.
        let prefix: String
        let name: String
        let reason: Reason
        var occurrences = 1
    }

    enum Format: Sendable {
        case json, yaml
    }

    /// The tag that is added to every registration from a file.
    static let tag = "filesystem"

    let items: [SourceItem]
    /// The location and reason of each skipped entry.
    let omissions: [ParseError]
    let ignoredFields: [IgnoredField]

    // MARK: Names

    /// Returns the namespace and format for a file name; nil for hidden files, editor backups and other unrelated
    /// files.
    static func kind(ofName name: String) -> (namespace: Namespace, format: Format)? {
        guard !name.hasPrefix("."), let dot = name.lastIndex(of: "."), dot != name.startIndex else { return nil }
        let format: Format
        switch name[dot...].lowercased() {
        // Early Amalgam8 manuals say `.conf`, while the code reads `.json`.
        case ".json", ".conf": format = .json
        case ".yaml", ".yml": format = .yaml
        default: return nil
        }
        let namespace = Namespace(String(name[..<dot]))
        guard (try? namespace.checkName()) != nil else { return nil }
        return (namespace, format)
    }

    // MARK: Content

    /// - Parameter targetPolicy: Decides which addresses the entries' checks may probe.
    init(
        parsing bytes: [UInt8], namespace: Namespace, format: Format, targetPolicy: TargetPolicy = TargetPolicy()
    ) throws(ParseError) {
        var ignored = IgnoredFields()
        let entries = format == .json ? try Self.json(bytes, &ignored) : try Self.yaml(bytes, &ignored)
        // The parsers replace invalid bytes, which is harmless in a comment but corrupts a value.
        if String(validating: bytes, as: UTF8.self) == nil,
            let entry = entries.first(where: \.value.hasReplacementCharacter)
        {
            throw ParseError(location: entry.location, reason: "the entry is not valid UTF-8")
        }
        var items: [SourceItem] = []
        var omissions: [ParseError] = []
        for entry in entries {
            ignored.check(entry: entry.value, at: entry.location)
            if let problem = entry.localityProblem { ignored.add("locality", .invalid(problem), at: entry.location) }
            if let problem = entry.ttlProblem { ignored.add("ttl_answer", .invalid(problem), at: entry.location) }
            do throws(Omission) {
                items.append(try entry.item(in: namespace, targetPolicy: targetPolicy))
            } catch {
                guard !error.isError else { throw ParseError(location: entry.location, reason: error.reason) }
                omissions.append(ParseError(location: entry.location, reason: error.reason))
            }
        }
        self.items = items
        self.omissions = omissions
        ignoredFields = ignored.fields
    }

    private static func json(_ bytes: [UInt8], _ ignored: inout IgnoredFields) throws(ParseError) -> [FileEntry] {
        var entries: [FileEntry] = []
        var hasList = false
        var location = TextLocation(bytes)
        do throws(JSONError) {
            var reader = JSONReader(bytes, skipsByteOrderMark: true)
            try reader.readObject { (name, reader) throws(JSONError) in
                location.move(to: reader.offset)
                guard JSONText.matches(name, field: "instances") else {
                    ignored.addTopLevel(name, at: location.text)
                    _ = try reader.readValue()
                    return
                }
                if hasList { ignored.add(name, .duplicate, at: location.text) }
                hasList = true
                entries = []
                // `null` is an empty list.
                if reader.peek() == UInt8(ascii: "n") {
                    _ = try reader.readValue()
                    return
                }
                try reader.readArray { (reader) throws(JSONError) in
                    _ = reader.peek()
                    location.move(to: reader.offset)
                    entries.append(FileEntry(value: try reader.readValue(), location: location.text, isYAML: false))
                }
            }
            try reader.finish()
        } catch {
            location.move(to: error.offset)
            throw ParseError(location: location.text, reason: "expected \(error.expected)")
        }
        guard hasList else {
            throw ParseError(location: nil, reason: #"missing field "instances", expected {"instances": [ … ]}"#)
        }
        return entries
    }

    private static func yaml(_ bytes: [UInt8], _ ignored: inout IgnoredFields) throws(ParseError) -> [FileEntry] {
        var limits = YAMLLimits()
        limits.maxBytes = max(limits.maxBytes, bytes.count)
        limits.values = limits.maxBytes
        let root: YAMLValue?
        do throws(YAMLError) {
            root = try YAMLReader.read(bytes, limits: limits)
        } catch {
            throw ParseError(location: error.location.text, reason: error.reason)
        }
        guard case .map(let members)? = root?.content,
            let list = members.last(where: { JSONText.matches($0.key, field: "instances") })
        else {
            let reason = #"missing field "instances", expected "instances:" followed by a list"#
            throw ParseError(location: root?.location.text, reason: reason)
        }
        for member in members where member.key != list.key && !member.definesAnchor {
            ignored.addTopLevel(member.key, at: member.location.text)
        }
        if list.value.isNull { return [] }
        guard case .list(let entries) = list.value.content else {
            throw ParseError(location: list.value.location.text, reason: "instances: expected a list")
        }
        return entries.map { FileEntry(value: $0.json, location: $0.location.text, isYAML: true) }
    }
}

/// Why an entry of a file is not registered.
private struct Omission: Error {
    let reason: String
    /// Whether the error invalidates the whole file rather than only this entry.
    var isError = false
}

/// One unvalidated entry of a file.
private struct FileEntry {
    let value: JSONValue
    let location: String
    let isYAML: Bool

    func item(in namespace: Namespace, targetPolicy: TargetPolicy) throws(Omission) -> SourceItem {
        guard case .object = value else { throw mismatch("instances", value, "an object") }
        let service = try text("service_name", of: value) ?? ""
        let endpoint = value.member("endpoint") ?? .object([])
        guard case .object = endpoint else { throw mismatch("endpoint", endpoint, "an object with type and value") }
        let type = try text("type", "endpoint.", of: endpoint) ?? ""
        let address = try text("value", "endpoint.", of: endpoint) ?? ""
        let status = try text("status", of: value) ?? ""
        let tags = try self.tags()
        guard !service.isEmpty else { throw Omission(reason: "skipped an entry that has no service_name") }
        guard !address.isEmpty else { throw Omission(reason: "skipped \(service) because it has no endpoint.value") }
        let item = SourceItem(
            namespace: namespace, service: service,
            id: SHA256.hex(Array("\(service)/\(type)/\(address)".utf8), digits: 16),
            endpointType: Self.endpointType(type), endpoint: address, tags: tags + [SourceFile.tag],
            status: status.isEmpty ? "UP" : status, metadata: value.member("metadata")?.serialized())
        var registration = item.registration
        registration.priority = try srvField("priority")
        registration.weight = try srvField("weight")
        registration.ttl = ttl ?? 0
        if let locality { registration.instance?.explicitLocality = locality }
        let health = InstanceHealth(checks: try checks(of: registration, targetPolicy))
        return SourceItem(namespace: namespace, registration: registration.withHealth(health))
    }

    private var locality: Locality? { value.member("locality").flatMap(text).flatMap { Locality($0) } }

    var localityProblem: String? {
        guard let member = value.member("locality"), member.stringValue != "", locality == nil else { return nil }
        return mismatch("locality", member, Locality.expectedForm).reason
    }

    /// The DNS TTL in seconds. As in the HTTP API, 0 selects the default.
    private var ttl: UInt32? {
        value.member("ttl_answer")?.unquotingInteger.int64Value.flatMap { Int32(exactly: $0) }
            .flatMap { UInt32(exactly: $0) }
    }

    var ttlProblem: String? {
        guard let member = value.member("ttl_answer"), ttl == nil else { return nil }
        return mismatch("ttl_answer", member, "a number of seconds from 0 to \(Int32.max)").reason
    }

    /// Parses the entry's checks and verifies their targets.
    private func checks(of registration: Registration, _ policy: TargetPolicy) throws(Omission) -> [HealthCheck] {
        do throws(RegistryError) {
            let checks = try HealthCheck.list(from: value.member("checks") ?? .null)
            for check in checks {
                try policy.validate(
                    ProbeTarget(
                        check: check, instanceHost: registration.host, instancePort: registration.port,
                        hasLocalRegistrant: true))
            }
            return checks
        } catch {
            throw Omission(reason: error.shortText, isError: true)
        }
    }

    /// The types that have RFC 2782 names are case-insensitive: Kubernetes, for one, writes them in upper case. The
    /// instance ID still uses the type as written, as in Amalgam8.
    private static func endpointType(_ written: String) -> String {
        let lowercase = written.lowercased()
        if lowercase.isEmpty { return "tcp" }
        return ["tcp", "udp", "http", "https"].contains(lowercase) ? lowercase : written
    }

    /// A 16-bit field of the SRV record; 0 if it is not set.
    private func srvField(_ name: String) throws(Omission) -> Int {
        guard let member = value.member(name) else { return 0 }
        guard let number = member.unquotingInteger.int64Value.flatMap({ UInt16(exactly: $0) }) else {
            throw mismatch(name, member, "an integer from 0 to 65535")
        }
        return Int(number)
    }

    private func tags() throws(Omission) -> [String] {
        guard let list = value.member("tags") else { return [] }
        let tags = list.arrayValue?.compactMap(text)
        guard let tags, tags.count == list.arrayValue?.count else {
            throw mismatch("tags", list, "a list of strings")
        }
        return tags
    }

    private func text(_ name: String, _ path: String = "", of value: JSONValue) throws(Omission) -> String? {
        guard let member = value.member(name) else { return nil }
        guard let text = text(member) else { throw mismatch(path + name, member, "a string") }
        return text
    }

    /// In YAML, an unquoted string may look like a number or a boolean.
    private func text(_ value: JSONValue) -> String? {
        switch value {
        case .string(let text): text
        case .number(let text) where isYAML: text
        case .bool(let value) where isYAML: value ? "true" : "false"
        default: nil
        }
    }

    private func mismatch(_ name: String, _ value: JSONValue, _ expected: String) -> Omission {
        let shown = String(decoding: value.serialized().prefix(60), as: UTF8.self)
        return Omission(reason: "\(name): expected \(expected), got \(shown)", isError: true)
    }
}

extension YAMLValue {
    /// The value as JSON. Unquoted scalars that look like numbers or booleans are converted.
    fileprivate var json: JSONValue {
        switch content {
        case .map(let members): return .object(members.map { ($0.key, $0.value.json) })
        case .list(let values): return .array(values.map(\.json))
        case .text(let text, let isQuoted):
            if isQuoted { return .string(text) }
            if isNull { return .null }
            switch text {
            case "true", "True", "TRUE": return .bool(true)
            case "false", "False", "FALSE": return .bool(false)
            default: break
            }
            if case .number(let number)? = try? JSONValue.parse(Array(text.utf8)) { return .number(number) }
            return .string(text)
        }
    }
}
