import HTTPServer
import JSON
import RegistryStore

/// The Consul KV store.
///
/// Each value is stored under `/consul/kv/<key>`, where etcd clients can also see it. Its attributes (flags and lock)
/// are stored in `Namespace.Kind.consul`. With an external store, which is mirrored only for SkyDNS keys and tenant
/// data, the values are in that kind too.
struct KeyValues: Sendable {
    let registry: Registry
    let writer: any RegistryWriter

    /// Whether writes are serialized, so that conditional writes are safe. False in a gossip cluster.
    let supportsConditionalWrites: Bool
    let clock: RegistryClock

    private static let start = Array("/consul/kv/".utf8)
    private static let attributesStart = Array("kv/".utf8)

    /// Returns the Consul key for a store key; nil if it is not under `/consul/kv/`.
    static func name(ofKey key: [UInt8]) -> ArraySlice<UInt8>? {
        key.starts(with: start) ? key[start.count...] : nil
    }

    /// Returns the Consul key that an attributes entry belongs to; nil for other store keys.
    static func name(ofAttributes key: [UInt8]) -> ArraySlice<UInt8>? {
        key.starts(with: attributesStart) ? key[attributesStart.count...] : nil
    }

    static func key(of name: some Sequence<UInt8>) -> [UInt8] { start + name }
    static func attributesKey(of name: some Sequence<UInt8>) -> [UInt8] { attributesStart + name }

    /// The store namespace that holds a tenant's values.
    func namespace(of tenant: Namespace) -> Namespace { registry.isMirror ? tenant.with(.consul) : tenant }

    // MARK: Reading

    /// Returns the topic that a query depends on: one key, or the folder that contains the requested prefix.
    func topics(_ request: ConsulRequest) -> [ChangeIndex.Topic] {
        let name = Array(request.name.utf8)[...]
        return [.keys(request.namespace, Self.isListing(request) ? ChangeIndex.folder(ofPrefix: name) : name)]
    }

    static func isListing(_ request: ConsulRequest) -> Bool { request.has("recurse") || request.has("keys") }

    /// Redirects a path with empty or dot segments, as Consul does, unless a key has exactly that name. Earlier
    /// versions stored such keys, and transactions still can.
    ///
    /// - Parameter isPrefix: Whether the request is for all keys that start with the name.
    func checkPath(_ request: ConsulRequest, isPrefix: Bool) throws(APIError) {
        guard request.hasUncleanKey else { return }
        let key = Self.key(of: request.name.utf8)
        let range = isPrefix ? KeyRange(prefix: key) : KeyRange(key: key, end: [])
        let values = namespace(of: request.namespace)
        guard registry.range(namespace: values, lower: range.lower, upper: range.upper, limit: 1).totalCount > 0 else {
            throw ConsulPath.notClean
        }
    }

    func respond(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        guard Self.isListing(request) else { return try one(request) }
        let range = KeyRange(prefix: Self.key(of: request.name.utf8))
        let found = registry.range(
            namespace: namespace(of: request.namespace), lower: range.lower, upper: range.upper
        ).entries
        guard !found.isEmpty else { return HTTPResponse(status: .notFound) }
        let index = ConsulIndex.of(found.lazy.map(\.modRevision).max() ?? 0)
        if request.has("keys") { return try .consul(list: names(found, request), request).withIndex(index) }
        let attributes = KeyRange(prefix: Self.attributesKey(of: request.name.utf8))
        let others = registry.range(
            namespace: request.namespace.with(.consul), lower: attributes.lower, upper: attributes.upper
        ).entries
        var known: [ArraySlice<UInt8>: KeyAttributes] = [:]
        for entry in others { known[Self.name(ofAttributes: entry.key) ?? []] = KeyAttributes(entry) }
        let values = found.lazy.map { [known] entry in
            rendered(entry, known[Self.name(ofKey: entry.key) ?? []] ?? KeyAttributes())
        }
        return try .consul(list: values, request).withIndex(index)
    }

    /// Responds to a request for a single key.
    private func one(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        guard !request.name.isEmpty else { throw Self.missingName }
        guard let entry = entry(request) else { return HTTPResponse(status: .notFound) }
        let index = ConsulIndex.of(entry.modRevision)
        guard request.has("raw") else {
            let attributes = attributes(of: request.name.utf8, request.namespace)
            return try .consul(.array([rendered(entry, attributes)]), request).withIndex(index)
        }
        let value = registry.value(of: entry)
        // The type is never guessed from the value, so that a browser cannot be made to run it.
        let headers: HTTPFields = value.isEmpty ? [:] : [.contentType: "text/plain; charset=utf-8"]
        return HTTPResponse(status: .ok, headers: headers, body: .bytes(value)).withIndex(index)
    }

    static let missingName = APIError(.badRequest, "Missing key name", detail: "")

    private func entry(_ request: ConsulRequest) -> Entry? {
        registry.entry(namespace: namespace(of: request.namespace), key: Self.key(of: request.name.utf8))
    }

    func attributes(of name: some Sequence<UInt8>, _ tenant: Namespace) -> KeyAttributes {
        registry.entry(namespace: tenant.with(.consul), key: Self.attributesKey(of: name)).map { KeyAttributes($0) }
            ?? KeyAttributes()
    }

    /// Returns the attributes entries of the locked keys with a prefix.
    func locks(prefix: some Sequence<UInt8>, _ tenant: Namespace) -> [Entry] {
        let range = KeyRange(prefix: Self.attributesKey(of: prefix))
        return registry.range(namespace: tenant.with(.consul), lower: range.lower, upper: range.upper).entries
            .filter { KeyAttributes($0).session != nil }
    }

    /// Returns the key names, each truncated after the first separator that follows the prefix.
    private func names(_ entries: [Entry], _ request: ConsulRequest) -> some Sequence<JSONValue> {
        // Consul also accepts the misspelling of its first releases.
        let separator = Array((request.value("separator") ?? request.value("seperator") ?? "").utf8)
        let prefixLength = request.name.utf8.count
        var names: [ArraySlice<UInt8>] = []
        for entry in entries {
            guard var name = Self.name(ofKey: entry.key) else { continue }
            if !separator.isEmpty, let range = name.dropFirst(prefixLength).firstRange(of: separator) {
                name = name[..<range.upperBound]
            }
            if names.last != name { names.append(name) }
        }
        return names.lazy.map { JSONValue.string(String(decoding: $0, as: UTF8.self)) }
    }

    private func rendered(_ entry: Entry, _ attributes: KeyAttributes) -> JSONValue {
        KeyRecord(name: Array(Self.name(ofKey: entry.key) ?? []), entry, attributes, in: registry).rendered()
    }
}
