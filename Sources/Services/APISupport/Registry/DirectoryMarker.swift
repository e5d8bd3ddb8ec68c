package import JSON
package import RegistryStore

/// The store entry that records an explicitly created etcd v2 directory and its expiry, in a namespace of its own.
///
/// Values are JSON objects so that they do not break programs that parse every key of an etcd cluster as a service.
package struct DirectoryMarker: Sendable, Hashable {
    /// The expiry time in Unix milliseconds, or nil if the directory has no TTL.
    package var end: Int64?
    /// The TTL, which a node restarts after an outage. Releases up to 0.3.0 neither write nor read it.
    package var ttlMilliseconds: Int64?
    /// The services of the scoped token that set the TTL. The keys of other services then outlive the directory.
    package var services: [String]?

    /// The prefix of marker keys. No key layout interprets such keys as services.
    private static let prefix = Array("dir".utf8)
    /// The key that holds the latest `DirectoryOperation`. A suffix distinguishes several such keys.
    package static let operationKey = Array("last".utf8)

    package static func key(of path: [UInt8]) -> [UInt8] { prefix + path }

    /// Returns the directory path for a marker key, or nil for other keys in the namespace.
    package static func path(of key: [UInt8]) -> [UInt8]? {
        guard key.starts(with: prefix), key.count > prefix.count + 1 else { return nil }
        return Array(key.dropFirst(prefix.count))
    }

    /// Returns all markers of a tenant.
    ///
    /// - Parameter namespace: The tenant's directories namespace.
    package static func all(in registry: Registry, of namespace: Namespace) -> [Entry] {
        let keys = KeyRange(prefix: prefix)
        return registry.range(namespace: namespace, lower: keys.lower, upper: keys.upper).entries
    }

    /// Returns where an external etcd cluster stores the default tenant's markers: under `_regdns`, which v2 listings
    /// hide and which is not a label of any name in the domain.
    package static func keyMappings(below prefix: [UInt8]) -> [MirrorKeyMapping] {
        [("_regdns/directories/", key(of: prefix)), ("_regdns/last", operationKey)].map { name, localPrefix in
            MirrorKeyMapping(
                namespace: Namespace.default.with(.directories), prefix: localPrefix,
                storePrefix: prefix + Array(name.utf8))
        }
    }

    /// Returns the markers of the directory at `path` and of its descendants.
    package static func all(in registry: Registry, of namespace: Namespace, at path: [UInt8]) -> [Entry] {
        let below = KeyRange(prefix: key(of: path) + [UInt8(ascii: "/")])
        let entries = registry.range(namespace: namespace, lower: below.lower, upper: below.upper).entries
        return [registry.entry(namespace: namespace, key: key(of: path))].compactMap { $0 } + entries
    }

    /// Which keys expire with a directory.
    package enum Expiry: Sendable {
        case all
        case owned(by: TokenScope)
    }

    /// Nil if the directory has no TTL.
    package var expiry: Expiry? { end == nil ? nil : scope.map(Expiry.owned) ?? .all }

    /// Whether a key or a directory expires with a directory at or above its path.
    ///
    /// - Parameters:
    ///   - isOwned: Whether it belongs to the scope that set a TTL (`Registry.belongs`).
    ///   - lookUp: Returns the `expiry` of the directory at a path.
    package static func expires(_ path: [UInt8], isOwned: (TokenScope) -> Bool, lookUp: ([UInt8]) -> Expiry?) -> Bool {
        ancestors(of: path).contains { directory in
            guard directory.count > 1, let expiry = lookUp(directory) else { return false }
            guard case .owned(let scope) = expiry, directory != path else { return true }
            return isOwned(scope)
        }
    }

    /// The field of an export that has `services`, and the v2 parameter with which an import sets them.
    package static let servicesField: String = "scoped_services"
    /// The largest value of `servicesField`, which holds the services of any token.
    package static let maxServicesBytes: Int = 8_192

    /// Parses the value of `servicesField`. Returns nil unless it is a list of service patterns.
    package static func services(from json: JSONValue) -> [String]? {
        let patterns: [String] = json.arrayValue?.map { $0.stringValue ?? "" } ?? []
        return !patterns.isEmpty && patterns.allSatisfy(TokenScope.isValid) ? patterns : nil
    }

    /// `services` as a scope.
    package var scope: TokenScope? { services.map { TokenScope(services: $0, keyPrefixes: [], isReadOnly: false) } }

    /// Returns the parents of a path below the root, and the path itself.
    package static func ancestors(of path: [UInt8]) -> [[UInt8]] {
        path.indices.dropFirst().filter { path[$0] == UInt8(ascii: "/") }.map { Array(path[..<$0]) } + [path]
    }

    package init(end: Int64?, ttlMilliseconds: Int64? = nil, services: [String]? = nil) {
        self.end = end
        self.ttlMilliseconds = ttlMilliseconds
        self.services = services
    }

    /// Decodes a stored marker. A malformed value is treated as a directory without a TTL.
    package init(_ entry: Entry) {
        let value = entry.storedValue.flatMap { try? JSONValue.parse($0) }
        end = value?.member("ends")?.int64Value
        ttlMilliseconds = value?.member("ttl_ms")?.int64Value
        services = value?.member("services")?.arrayValue?.compactMap(\.stringValue)
    }

    package var value: [UInt8] {
        var fields: [(String, JSONValue)] = []
        if let end { fields.append(("ends", .number(String(end)))) }
        if let ttlMilliseconds { fields.append(("ttl_ms", .number(String(ttlMilliseconds)))) }
        if let services { fields.append(("services", .array(services.map(JSONValue.string)))) }
        return JSONValue.object(fields).serialized()
    }
}
