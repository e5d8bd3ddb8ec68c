import APISupport
import HTTPServer
import JSON
import RegistryStore

/// One registry entry, which is one line of an export or a backup.
struct SavedEntry: Sendable {
    /// How long the entry lives without a renewal.
    enum Lease: Hashable, Sendable {
        case seconds(Int64)
        case never
        /// The server's default.
        case serverDefault

        var expires: Bool { self != .never }

        /// Creates a lease of `seconds`, or `never` if it is nil.
        init(seconds: Int64?) { self = seconds.map { .seconds($0) } ?? .never }
    }

    /// A key of the etcd API or of Consul's KV API.
    struct Key: Sendable {
        var key: [UInt8]
        var value: [UInt8]
        /// The etcd v3 lease that the key is attached to.
        var leaseID: Int64?
        /// The flags and the lock of a Consul key.
        var consul: JSONValue?
        /// `ConfinedKey.levels`, if a scoped token wrote the key.
        var scopedLevels: Int?
    }

    enum Kind: Sendable {
        /// The fields of `POST /api/v1/instances` except the lease, starting with the service and the ID, and what that
        /// request cannot express.
        case instance([(String, JSONValue)], details: InstanceDetails?)
        /// A service definition, byte for byte.
        case definition(service: String, text: [UInt8])
        case key(Key)
        /// A directory of the etcd v2 API.
        case directory([UInt8])
        /// A Consul node or session, which only its `BackupSection` interprets.
        case apiRecord(EntryID.Kind, JSONValue)
        /// A drain of an instance or a host. Its `since` is 0 if the line does not give a time.
        case drain(DrainRecord)
        /// The routing policy of a service, whose name is lowercased.
        case policy(service: String, RoutingPolicy)
        /// A DNS record from a dynamic update.
        case record(DynamicRecord)
    }

    /// The size above which a definition is not embedded as JSON, and a line is not processed along with others.
    static let largeBytes = 64 << 10

    var kind: Kind
    var lease: Lease = .never
    /// The node of an instance whose checks only that node can run, such as those of loopback addresses. Files of
    /// release 0.2.0 do not name it.
    var checkNode: String?
    /// The home of checks that can move. No other node may probe an address on its container bridges.
    var checkHome: String?
    /// `DirectoryMarker.services` of a directory with a TTL.
    var scopedServices: [String]?
    /// The fields of the parsed line that were ignored (see `IgnoredInput`).
    var warnings: [String] = []

    var id: EntryID {
        switch kind {
        case .instance(let fields, _): EntryID(.instance, fields[0].1.stringValue, instance: fields[1].1.stringValue)
        case .definition(let service, _): EntryID(.definition, service)
        case .key(let key): EntryID(.key, name: key.key)
        case .directory(let path): EntryID(.directory, name: path)
        case .apiRecord(let kind, let value):
            EntryID(kind, EntryID.Kind.apiRecords.first { $0.key == kind }.map { value.text($0.value) })
        case .drain(let record): EntryID(.drain, record.target.entryName)
        case .policy(let service, _): EntryID(.policy, service)
        case .record(let record): EntryID(.record, record.entryName)
        }
    }

    /// The entry's name in the messages of an import.
    var name: String {
        switch id.kind {
        case .instance, .definition, .key, .directory: id.displayName
        case .drain, .policy: "\(id.kind.rawValue) of \(id.displayName)"
        default: "\(id.kind.noun) \(id.displayName)"
        }
    }

    /// Whether a backup can contain the entry.
    var isPermanent: Bool { lease == .never && id.kind.isInBackups }

    /// The instance ID that the entry claims. If several entries claim one ID, the last one written owns it.
    var claimedID: String? {
        switch kind {
        case .instance: String(decoding: id.instance, as: UTF8.self)
        case .key(let key): (try? JSONValue.parse(key.value))?.member("id")?.stringValue
        default: nil
        }
    }

    /// Returns the registration of an instance, without its checks. It is validated as in the HTTP API, except that the
    /// status and the sizes may be anything that another API accepts.
    func registration(_ details: InstanceDetails?) throws(APIError) -> Registration {
        let rules: RegistrationBody.Rules = details == nil ? .plainImport : .exactImport
        let parsed = try RegistrationBody(parsing: (body ?? .null).serialized(), rules: rules)
        let plain: Registration = parsed.registration(id: parsed.id)
        return details?.applied(to: plain) ?? plain
    }

    /// Returns why a server would reject an instance or a definition, or nil if it is valid.
    ///
    /// - Parameter isLossless: False for a server without the import route, which validates instances more strictly.
    func validationFailure(isLossless: Bool = true) -> String? {
        do throws(APIError) {
            switch kind {
            case .instance where !isLossless: _ = try RegistrationBody(parsing: (body ?? .null).serialized())
            case .instance(_, let details): _ = try registration(details)
            case .definition(let service, let text):
                try DefinitionBody.check(service: service)
                try DefinitionBody.check(text)
            default: break
            }
            return nil
        } catch {
            return "\(error.message) (\(error.detail))"
        }
    }

    /// The definitions of an instance's health checks; empty for other kinds.
    var checks: [HealthCheck] {
        // Parsing the entry has validated them.
        body?.member("checks").flatMap { try? HealthCheck.list(from: $0) } ?? []
    }

    /// Replaces the lease, which detaches a key from its etcd v3 lease.
    mutating func replaceLease(with lease: Lease) {
        self.lease = lease
        guard case .key(var key) = kind else { return }
        key.leaseID = nil
        kind = .key(key)
    }

    // MARK: Writing

    /// The entry as a line, without the newline.
    var line: [UInt8] { JSONValue.object(fields).serialized() }

    /// Returns the line that a restore sends. Earlier versions wrote large values in a much longer form.
    ///
    /// - Parameter original: The line that the entry was parsed from.
    func compactLine(for original: [UInt8]) -> [UInt8] {
        guard original.count > Self.largeBytes, id.kind == .key || id.kind == .definition else { return original }
        return TerminalSafeJSON.escaped(line)
    }

    private var fields: [(String, JSONValue)] {
        switch kind {
        case .instance(_, let details):
            return [("instance", body ?? .null)] + (details.map { [("details", $0.json)] } ?? [])
                + (checkNode.map { [("check_node", JSONValue.string($0))] } ?? [])
                + (checkHome.map { [("check_home", JSONValue.string($0))] } ?? [])
        case .definition(let service, let text):
            // A definition at the nesting limit would make the line itself too deep to parse.
            guard text.count <= Self.largeBytes,
                let value = InstanceDetails.embeddable(Self.withoutByteOrderMark(text))
            else {
                return [("definition", .string(service)), JSONValue.field("text", bytes: text)]
            }
            let exact = value.serialized() == text ? [] : [JSONValue.field("text", bytes: text)]
            return [("definition", .string(service)), ("value", value)] + exact
        case .key(let key):
            var fields = [JSONValue.field("key", bytes: key.key), JSONValue.field("value", bytes: key.value)]
            fields += leaseFields
            // A string, because many JSON tools round 64-bit numbers.
            if let id = key.leaseID { fields.append(("lease_id", .string("\(id)"))) }
            if let consul = key.consul { fields.append(("consul", consul)) }
            if let levels = key.scopedLevels { fields.append(("scoped_levels", .integer(levels))) }
            return fields
        case .directory(let path):
            return [JSONValue.field("directory", bytes: path)] + leaseFields
                + (scopedServices.map { [(DirectoryMarker.servicesField, JSONValue.array($0.map(JSONValue.string)))] }
                    ?? [])
        case .apiRecord(let kind, let value): return [(kind.rawValue, value)]
        case .drain(let record): return [("drain", record.exported)]
        case .policy(let service, let policy):
            return [("policy", .string(service)), ("value", policy.json)]
                + (policy.managedBy.map { [("managed_by", JSONValue.string($0))] } ?? [])
        case .record(let record): return [("record", record.json)]
        }
    }

    /// The body of `POST /api/v1/instances`; nil for other kinds.
    var body: JSONValue? {
        guard case .instance(let fields, _) = kind else { return nil }
        return .object(fields + (lease == .never ? [("lease", .string("never"))] : leaseFields))
    }

    private var leaseFields: [(String, JSONValue)] {
        guard case .seconds(let seconds) = lease else { return [] }
        return [("ttl", .number("\(seconds)"))]
    }

    /// Returns whether the text is a JSON object, without building its tree.
    static func isDefinition(_ text: [UInt8]) -> Bool {
        (try? JSONText.compact(withoutByteOrderMark(text)))?.first == UInt8(ascii: "{")
    }

    static func parseDefinition(_ text: [UInt8]) -> JSONValue? {
        try? JSONValue.parse(withoutByteOrderMark(text))
    }

    /// Removes the byte order mark that editors on Windows put at the start of a UTF-8 file.
    static func withoutByteOrderMark(_ text: [UInt8]) -> [UInt8] {
        text.starts(with: [0xEF, 0xBB, 0xBF]) ? Array(text.dropFirst(3)) : text
    }

    /// A hash for comparing entries. It excludes what the server assigns: a lease's length and ID, the home of checks,
    /// and the service of a drain.
    var contentHash: Int {
        var plain = self
        plain.checkHome = nil
        if case .drain(var record) = kind {
            record.owner = nil
            record.service = nil
            plain.kind = .drain(record)
        }
        plain.replaceLease(with: lease.expires ? .serverDefault : .never)
        var content = Hasher()
        content.combine(lease.expires)
        content.combine(plain.line)
        return content.finalize()
    }
}
