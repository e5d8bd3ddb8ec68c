package import JSON
package import RegistryStore

/// One registry entry, which is one line of an export file.
package struct TransferEntry: Sendable {
    /// The first line of a file.
    package struct Header {
        package static let format = "regdns registrations"
        package static let version = 1

        package static var line: [UInt8] {
            JSONValue.object([("format", .string(format)), ("version", .integer(version))]).serialized()
        }
    }

    /// How long the entry lives without a renewal.
    package enum Lease: Hashable, Sendable {
        case seconds(Int64)
        case never
        /// The server's default.
        case serverDefault

        package var expires: Bool { self != .never }

        /// Creates a lease of `seconds`, or `never` if it is nil.
        package init(seconds: Int64?) { self = seconds.map { .seconds($0) } ?? .never }
    }

    /// A key of the etcd API or of Consul's KV API.
    package struct Key: Sendable {
        package let key: [UInt8]
        package let value: [UInt8]
        /// The etcd v3 lease that the key is attached to.
        var leaseID: Int64?
        /// The flags and the lock of a Consul key.
        package var consul: JSONValue?

        package init(key: [UInt8], value: [UInt8], consul: JSONValue? = nil) {
            self.key = key
            self.value = value
            self.consul = consul
        }
    }

    package enum Kind: Sendable {
        /// The fields of `POST /api/v1/instances` except the lease, and what that request cannot express.
        case instance([(String, JSONValue)], details: InstanceDetails?)
        /// A service definition, byte for byte.
        case definition(service: String, text: [UInt8])
        case key(Key)
        /// A directory of the etcd v2 API.
        case directory([UInt8])
        case consulNode(JSONValue)
        case consulSession(JSONValue)
        /// A drain of an instance or a host. Its `since` is 0 if the line does not give a time.
        case drain(DrainRecord)
        /// The routing policy of a service, whose name is lowercased.
        case policy(service: String, RoutingPolicy)
        /// A DNS record from a dynamic update.
        case record(DynamicRecord)
    }

    package var kind: Kind
    package var lease: Lease
    /// The node of an instance whose checks only that node can run, such as those of loopback addresses. Files of
    /// release 0.2.0 do not name it.
    var checkNode: String?

    package init(kind: Kind, lease: Lease = .never) {
        self.kind = kind
        self.lease = lease
    }

    /// The entry's name in messages.
    package var name: String {
        let names = identity.names.map { String(decoding: $0, as: UTF8.self) }.joined(separator: "/")
        return switch kind {
        case .instance, .definition, .key, .directory: names
        case .consulNode: "Consul node \(names)"
        case .consulSession: "Consul session \(names)"
        case .drain: "drain of \(names)"
        case .policy: "policy of \(names)"
        case .record: "record \(names)"
        }
    }

    /// The field that marks lines of this kind, and the names that distinguish entries of the kind.
    package var identity: (kind: String, names: [[UInt8]]) {
        func bytes(_ value: JSONValue?) -> [UInt8] { Array((value?.stringValue ?? "").utf8) }
        return switch kind {
        case .instance(let fields, _): ("instance", fields.prefix(2).map { bytes($0.1) })
        case .definition(let service, _): ("definition", [Array(service.utf8)])
        case .key(let key): ("key", [key.key])
        case .directory(let path): ("directory", [path])
        case .consulNode(let node): ("consul_node", [bytes(node.member("Node"))])
        case .consulSession(let session): ("consul_session", [bytes(session.member("ID"))])
        case .drain(let record): ("drain", [Array(record.target.entryName.utf8)])
        case .policy(let service, _): ("policy", [Array(service.utf8)])
        case .record(let record): ("record", [Array(record.entryName.utf8)])
        }
    }

    /// The instance ID that the entry claims. If several entries claim one ID, the last one written owns it.
    package var claimedID: String? {
        switch kind {
        case .instance: identity.names.last.map { String(decoding: $0, as: UTF8.self) }
        case .key(let key): (try? JSONValue.parse(key.value))?.member("id")?.stringValue
        case .definition, .directory, .consulNode, .consulSession, .drain, .policy, .record: nil
        }
    }

    /// The definitions of an instance's health checks; empty for other kinds.
    package var checks: [HealthCheck] {
        // Parsing the entry has validated them.
        body?.member("checks").flatMap { try? HealthCheck.list(from: $0) } ?? []
    }

    /// Replaces the lease, which detaches a key from its etcd v3 lease.
    package mutating func replaceLease(with lease: Lease) {
        self.lease = lease
        guard case .key(var key) = kind else { return }
        key.leaseID = nil
        kind = .key(key)
    }

    // MARK: Writing

    /// The entry as a line, without the newline.
    package var line: [UInt8] { JSONValue.object(fields).serialized() }

    private var fields: [(String, JSONValue)] {
        switch kind {
        case .instance(_, let details):
            return [("instance", body ?? .null)] + (details.map { [("details", $0.json)] } ?? [])
                + (checkNode.map { [("check_node", JSONValue.string($0))] } ?? [])
        case .definition(let service, let text):
            // A definition at the nesting limit would make the line itself too deep to parse.
            guard let value = InstanceDetails.embeddable(TransferEntry.withoutByteOrderMark(text)) else {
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
            return fields
        case .directory(let path): return [JSONValue.field("directory", bytes: path)] + leaseFields
        case .consulNode(let value), .consulSession(let value): return [(identity.kind, value)]
        case .drain(let record): return [("drain", record.exported)]
        case .policy(let service, let policy): return [("policy", .string(service)), ("value", policy.json)]
        case .record(let record): return [("record", record.json)]
        }
    }

    /// The body of `POST /api/v1/instances`; nil for other kinds.
    package var body: JSONValue? {
        guard case .instance(let fields, _) = kind else { return nil }
        return .object(fields + (lease == .never ? [("lease", .string("never"))] : leaseFields))
    }

    private var leaseFields: [(String, JSONValue)] {
        guard case .seconds(let seconds) = lease else { return [] }
        return [("ttl", .number("\(seconds)"))]
    }

    static func parseDefinition(_ text: [UInt8]) -> JSONValue? {
        try? JSONValue.parse(TransferEntry.withoutByteOrderMark(text))
    }

    /// Removes the byte order mark that editors on Windows put at the start of a UTF-8 file.
    package static func withoutByteOrderMark(_ text: [UInt8]) -> [UInt8] {
        text.starts(with: [0xEF, 0xBB, 0xBF]) ? Array(text.dropFirst(3)) : text
    }

    // MARK: Comparing

    /// Hashes of an entry's identity and of its content.
    package struct Fingerprint: Hashable, Sendable {
        package let identity: Int
        package let content: Int
    }

    /// The hashes for comparing entries. A lease's length and ID are excluded, because the server may assign different
    /// ones.
    package var fingerprint: Fingerprint {
        var plain = self
        plain.replaceLease(with: lease.expires ? .serverDefault : .never)
        var content = Hasher()
        content.combine(lease.expires)
        content.combine(plain.line)
        return Fingerprint(identity: Self.hash(identity.kind, identity.names), content: content.finalize())
    }

    /// Returns the identity hash of an instance, as in `fingerprint`.
    package static func identity(service: String, id: String) -> Int {
        hash("instance", [Array(service.utf8), Array(id.utf8)])
    }

    private static func hash(_ kind: String, _ names: [[UInt8]]) -> Int {
        var hasher = Hasher()
        hasher.combine(kind)
        hasher.combine(names)
        return hasher.finalize()
    }
}
