import RegistryStore

/// A Redis key: `reg:ns:<tenant>:inst:<id>` for an instance, as in Amalgam8, or `reg:ns:<tenant>:def:<registry key>`
/// for a service definition, which Amalgam8 ignores.
struct RedisKey: Hashable, Sendable {
    /// A registrations or definitions namespace.
    let namespace: Namespace
    let id: String
    /// The key in Redis.
    let bytes: [UInt8]

    private static let start = Array("reg:ns:".utf8)
    private static let instances = Array(":inst:".utf8)
    private static let definitions = Array(":def:".utf8)

    /// The pattern that all keys match.
    static let pattern = start + Array("*".utf8)

    /// Whether keys of this namespace parse back to it, which fails if its name contains the separator.
    static func canHold(_ namespace: Namespace) -> Bool {
        RedisKey(RedisKey(namespace, id: "i").bytes)?.namespace == namespace
    }

    init(_ namespace: Namespace, id: String) {
        self.namespace = namespace
        self.id = id
        let separator = namespace.kind == .definitions ? Self.definitions : Self.instances
        bytes = Self.start + Array(namespace.tenant.utf8) + separator + Array(id.utf8)
    }

    /// - Parameter key: A key from `KeyLayout.definitionKey`.
    init(ofDefinition key: [UInt8], in namespace: Namespace) {
        self.init(namespace, id: String(decoding: key, as: UTF8.self))
    }

    /// Parses a Redis key. Returns nil if it is not an instance or definition key.
    init?(_ bytes: [UInt8]) {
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
