import APISupport
import HTTPServer
import JSON
import RegistryStore

/// The Consul KV store.
///
/// Each value is stored under `/consul/kv/<key>`, where etcd clients can also see it. Its attributes (flags and lock)
/// are stored in `Namespace.Kind.consul`. With an external store, which is mirrored only for SkyDNS keys and tenant
/// data, the values are in that kind too. `LongKey` describes how names of more than 501 bytes are stored.
struct KeyValues: Sendable {
    let registry: Registry
    let writer: any RegistryWriter

    /// Whether writes are serialized, so that conditional writes are safe. False in a gossip cluster.
    let supportsConditionalWrites: Bool
    let clock: RegistryClock

    private static let start: [UInt8] = StoredAPI.consul.keyPrefix ?? []
    private static let attributesStart = Array("kv/".utf8)

    /// Returns the stored name in a store key; nil if it is not under `/consul/kv/`.
    static func name(ofKey key: [UInt8]) -> ArraySlice<UInt8>? {
        key.starts(with: start) ? key[start.count...] : nil
    }

    /// Returns the stored name that an attributes entry belongs to; nil for other store keys.
    static func name(ofAttributes key: [UInt8]) -> ArraySlice<UInt8>? {
        key.starts(with: attributesStart) ? key[attributesStart.count...] : nil
    }

    /// Returns the name that clients see for a value entry.
    static func name(of entry: Entry) -> ArraySlice<UInt8> {
        LongKey.expand(entry)?.name[...] ?? name(ofKey: entry.key) ?? []
    }

    static func key(of name: some Sequence<UInt8>) -> [UInt8] { start + LongKey.storedName(name) }
    static func attributesKey(of name: some Sequence<UInt8>) -> [UInt8] { attributesStart + LongKey.storedName(name) }

    /// Returns a key as tokens and exports name it. For a long name, it differs from the store key.
    static func fullKey(of name: some Sequence<UInt8>) -> [UInt8] { start + name }

    /// Lets a scoped token write the entries of a long key, if the token's scope includes its whole name.
    static func authorizeStoredKey(of name: [UInt8]) {
        guard name.count > LongKey.maxPlainBytes else { return }
        ScopedAccess.current?.allow(storedKey: key(of: name), standingFor: fullKey(of: name))
    }

    /// Returns the ranges of the values and attributes with a prefix. If the prefix is longer than the head of a
    /// `LongKey`, they contain other keys too.
    static func ranges(prefix: some Sequence<UInt8>) -> (values: KeyRange, attributes: KeyRange) {
        let head = Array(prefix.prefix(LongKey.headBytes))
        return (KeyRange(prefix: start + head), KeyRange(prefix: attributesStart + head))
    }

    /// The store namespace that holds a tenant's values.
    func namespace(of tenant: Namespace) -> Namespace { registry.isMirror ? tenant.with(.consul) : tenant }

    // MARK: Reading

    /// Returns the topic that a query depends on: one key, or the folder that contains the requested prefix.
    func topics(_ request: ConsulRequest) -> [ChangeIndex.Topic] {
        // Topics have stored names, in which the folders of a long key end with its head.
        let name = LongKey.storedName(request.name.utf8)[...]
        guard Self.isListing(request) else { return [.keys(request.namespace, name)] }
        return [.keys(request.namespace, ChangeIndex.folder(ofPrefix: name.prefix(LongKey.headBytes)))]
    }

    static func isListing(_ request: ConsulRequest) -> Bool { request.has("recurse") || request.has("keys") }

    /// Redirects a path with empty or dot segments, as Consul does, unless a key has exactly that name. Earlier
    /// versions stored such keys, and transactions still can.
    ///
    /// - Parameter isPrefix: Whether the request is for all keys that start with the name.
    func checkPath(_ request: ConsulRequest, isPrefix: Bool) throws(APIError) {
        guard request.hasUncleanKey else { return }
        guard isPrefix ? !entries(under: request).isEmpty : entry(request) != nil else { throw ConsulPath.notClean }
    }

    /// Returns the readable value entries whose names start with the request's, in the order of their names.
    private func entries(under request: ConsulRequest) -> [Entry] {
        let prefix = Array(request.name.utf8)
        let range = Self.ranges(prefix: prefix).values
        let found: [Entry] = Self.readable(
            registry.range(namespace: namespace(of: request.namespace), lower: range.lower, upper: range.upper).entries)
        guard prefix.count > LongKey.headBytes || found.contains(where: { LongKey.expand($0) != nil }) else {
            return found
        }
        return found.filter { LongKey.mayStart($0, with: prefix) }
            .map { (name: Self.name(of: $0), entry: $0) }.filter { $0.name.starts(with: prefix) }
            .sorted { $0.name.lexicographicallyPrecedes($1.name) }.map(\.entry)
    }

    func respond(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        guard Self.isListing(request) else { return try one(request) }
        let found = entries(under: request)
        guard !found.isEmpty else { return HTTPResponse(status: .notFound) }
        let index = ConsulIndex.of(found.lazy.map(\.modRevision).max() ?? 0)
        if request.has("keys") { return try .consul(list: names(found, request), request).withIndex(index) }
        let attributes = Self.ranges(prefix: request.name.utf8).attributes
        let others = registry.range(
            namespace: request.namespace.with(.consul), lower: attributes.lower, upper: attributes.upper
        ).entries
        var known: [ArraySlice<UInt8>: KeyAttributes] = [:]
        for entry in others { known[Self.name(ofAttributes: entry.key) ?? []] = KeyAttributes(entry) }
        let response = try HTTPResponse.consul(entries: found, request) { [known] entry in
            rendered(entry, known[Self.name(ofKey: entry.key) ?? []] ?? KeyAttributes())
        }
        return response.withIndex(index)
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
        let value = KeyRecord(name: Array(request.name.utf8), entry, KeyAttributes(), in: registry).value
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
        let range = Self.ranges(prefix: prefix).attributes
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
            var name = Self.name(of: entry)
            if !separator.isEmpty, let range = name.dropFirst(prefixLength).firstRange(of: separator) {
                name = name[..<range.upperBound]
            }
            if names.last != name { names.append(name) }
        }
        return names.lazy.map { JSONValue.string(String(decoding: $0, as: UTF8.self)) }
    }

    private func rendered(_ entry: Entry, _ attributes: KeyAttributes) -> JSONValue {
        KeyRecord(name: Array(Self.name(of: entry)), entry, attributes, in: registry).rendered()
    }
}
