import RegistryStore

/// A Redis key: `reg:ns:<tenant>:inst:<id>` for an instance, as in Amalgam8, or `reg:ns:<tenant>:def:<registry key>`
/// for a service definition, which Amalgam8 ignores.
///
/// A record is at `regdns:<tenant>:<kind>:<registry key>`, where the kind is its `redisName` and the tenant is
/// percent-encoded. Amalgam8 and earlier versions of regdns do not read those keys.
struct RedisKey: Hashable, Sendable {
    let namespace: Namespace
    /// The instance ID, or the registry key for other kinds.
    let id: String
    /// The key in Redis.
    let bytes: [UInt8]

    private static let start = Array("reg:ns:".utf8)
    private static let instances = Array(":inst:".utf8)
    private static let definitions = Array(":def:".utf8)

    private static let recordStart = Array("regdns:".utf8)

    /// The pattern that matches both `reg:ns:*` and `regdns:*`.
    static let pattern = Array("reg[:d]ns:*".utf8)

    /// Returns whether a namespace holds records, such as drains or routing policies.
    static func holdsRecords(_ namespace: Namespace) -> Bool { namespace.kind?.rules.redisName != nil }

    static func hasRecordPrefix(_ bytes: [UInt8]) -> Bool { bytes.starts(with: recordStart) }

    /// Returns the Redis keys, starting with all parts of each policy that is among them. A client writes the parts in
    /// one transaction, so a command that reads them together never sees half of a change.
    static func withWholePolicies(_ keys: [RedisKey]) -> [[UInt8]] {
        var (parts, others, seen): ([[UInt8]], [[UInt8]], Set<[UInt8]>) = ([], [], [])
        for key in keys where !seen.contains(key.bytes) {
            guard key.namespace.kind == .policies else {
                others.append(key.bytes)
                continue
            }
            let start: ArraySlice<UInt8> = RoutingPolicy.encodedService(ofKey: key.bytes)
            let whole: [[UInt8]] = RoutingPolicy.Part.allCases.map { Array(start + $0.rawValue.utf8) }
            seen.formUnion(whole)
            parts += whole
        }
        return parts + others
    }

    /// Whether keys of this namespace parse back to it, which fails if its name contains the separator.
    static func canHold(_ namespace: Namespace) -> Bool {
        RedisKey(RedisKey(namespace, id: "i").bytes)?.namespace == namespace
    }

    init(_ namespace: Namespace, id: String) {
        self.namespace = namespace
        self.id = id
        if let kind = namespace.kind?.rules.redisName {
            bytes = Self.recordStart + KeyLayout.definitionKey(of: namespace.tenant) + Array(":\(kind):\(id)".utf8)
            return
        }
        let separator = namespace.kind == .definitions ? Self.definitions : Self.instances
        bytes = Self.start + Array(namespace.tenant.utf8) + separator + Array(id.utf8)
    }

    /// - Parameter key: A key from `KeyLayout.definitionKey`.
    init(ofDefinition key: [UInt8], in namespace: Namespace) {
        self.init(namespace, id: String(decoding: key, as: UTF8.self))
    }

    /// Returns nil if the namespace does not hold records, or if the key is not UTF-8.
    init?(ofRecord key: [UInt8], in namespace: Namespace) {
        guard Self.holdsRecords(namespace), !key.isEmpty, let id = String(validating: key, as: UTF8.self) else {
            return nil
        }
        self.init(namespace, id: id)
    }

    /// Parses a Redis key. Returns nil if it is not the key of an instance, a definition or a record.
    init?(_ bytes: [UInt8]) {
        if Self.hasRecordPrefix(bytes) {
            guard let key = Self.parseRecord(bytes) else { return nil }
            self = key
            return
        }
        // Search bytes, not characters: a combining mark at the start of the ID would merge with the separator's last
        // character.
        let rest = bytes.dropFirst(Self.start.count)
        guard bytes.starts(with: Self.start), let (kind, mark) = Self.separator(in: rest),
            mark.upperBound < rest.endIndex,
            let tenant = String(validating: rest[..<mark.lowerBound], as: UTF8.self),
            let id = String(validating: rest[mark.upperBound...], as: UTF8.self)
        else { return nil }
        namespace = Namespace(tenant, kind)
        self.id = id
        self.bytes = bytes
    }

    private static func parseRecord(_ bytes: [UInt8]) -> RedisKey? {
        let parts = bytes.split(separator: UInt8(ascii: ":"), maxSplits: 3, omittingEmptySubsequences: false)
        guard parts.count == 4,
            let kind = Namespace.Kind.allCases.first(where: { $0.rules.redisName?.utf8.elementsEqual(parts[2]) == true }
            ),
            let key = RedisKey(ofRecord: Array(parts[3]), in: Namespace(KeyLayout.decode(parts[1]), kind))
        else { return nil }
        // Accept only the encoding that regdns writes, so that two Redis keys never map to one registry key.
        return key.bytes == bytes ? key : nil
    }

    /// Finds the first instance separator, as Amalgam8 does, or else the last definition separator, because definition
    /// keys contain no colon.
    private static func separator(in rest: ArraySlice<UInt8>) -> (Namespace.Kind, Range<Int>)? {
        if let mark = rest.firstRange(of: instances) { return (.registrations, mark) }
        guard let colon = rest.lastIndex(of: UInt8(ascii: ":")),
            rest[...colon].suffix(definitions.count) == definitions[...]
        else { return nil }
        return (.definitions, (colon + 1 - definitions.count)..<(colon + 1))
    }

    // Compare bytes, because canonically equivalent Unicode strings are different keys.
    static func == (a: RedisKey, b: RedisKey) -> Bool { a.bytes == b.bytes }
    func hash(into hasher: inout Hasher) { hasher.combine(bytes) }
}
