import APISupport
import Basics
import HTTPServer
import JSON
import RegistryStore

/// The body of `PATCH /api/v1/instances/{id}`. As in RFC 7396, an absent field is unchanged, and `null` resets one.
struct InstancePatch: Sendable {
    static let failure: String = "Failed to change instance"
    private static let fields: [String] = ["weight", "priority", "tags", "locality", "ttl_answer"]

    /// The inner nil selects the default. The same holds for `priority` and `locality`.
    private var weight: Int??
    private var priority: Int??
    private var locality: Locality??
    private var tags: [String]?
    /// 0 selects the default.
    private var ttl: UInt32?

    init(parsing bytes: [UInt8]) throws(APIError) {
        let expected: String = "expected weight, priority, tags, locality or ttl_answer (the DNS TTL)"
        let invalid = APIError(.badRequest, Self.failure, detail: "body: no fields; \(expected)")
        let body = try JSONMembers(parsing: bytes, failure: invalid)
        if let other = body.fields(otherThan: Self.fields).first {
            throw invalid.with(detail: "body: \(PlainText.quoted(other.name)) cannot be changed; \(expected)")
        }
        func has(_ field: String) -> Bool { body.raw(field) != nil }
        guard Self.fields.contains(where: has) else { throw invalid }
        if has("weight") { weight = .some(try body.integer("weight", in: 0...65_535).map(Int.init)) }
        if has("priority") { priority = .some(try body.integer("priority", in: 0...65_535).map(Int.init)) }
        if has("locality") { locality = .some(try Locality.parse(body.string("locality"), failing: Self.failure)) }
        if has("tags") { tags = try body.strings("tags") ?? [] }
        if has("ttl_answer") { ttl = UInt32(try body.integer("ttl_answer", in: 0...Int64(Int32.max)) ?? 0) }
    }

    /// Returns why the changes cannot be made to an entry, or nil if they can.
    func conflict(with entry: Entry) -> String? {
        if let reason = entry.readOnlyReason { return reason }
        guard ttl != nil, let api = StoredAPI.owner(ofOrigin: entry.instance?.origin), api.derivesTTL else {
            return nil
        }
        return "ttl_answer: the TTL of a \(api.name) service follows from its checks and the server's settings"
    }

    /// - Parameter defaultTTL: Returns the TTL that a registration with these checks gets if it requests none.
    func applied(to stored: Registration, region: String?, defaultTTL: ([HealthCheck]) -> UInt32) -> Registration {
        var registration: Registration = stored
        if let weight {
            let api: StoredAPI? = StoredAPI.owner(ofOrigin: stored.instance?.origin)
            if let field = api?.weightField, let fields = stored.instance?.apiFields {
                let number: Int = max(1, weight ?? field.default)
                registration.instance?.apiFields = Self.replacing(field.path[...], in: fields, by: number)
            }
            registration.srvWeight = weight ?? api?.weightField?.default
        }
        if let priority { registration.srvPriority = priority }
        if let locality {
            registration.instance?.explicitLocality = locality
            registration.instance = registration.instance?.withDefault(region: region)
        }
        if let tags { registration.instance = registration.instance?.replacing(tags: tags) }
        if let ttl { registration.ttl = ttl == 0 ? defaultTTL(stored.instance?.health?.checks ?? []) : ttl }
        return registration
    }

    private static func replacing(_ path: ArraySlice<String>, in fields: [(String, JSONValue)], by number: Int)
        -> [(String, JSONValue)]
    {
        fields.map { name, value in
            guard name == path.first else { return (name, value) }
            let nested: JSONValue? = value.objectValue.map { .object(replacing(path.dropFirst(), in: $0, by: number)) }
            return (name, path.count == 1 ? .integer(number) : nested ?? value)
        }
    }
}

extension Entry {
    /// Why the HTTP API cannot change the instance, or nil if it can. etcd clients would not expect their value to
    /// change, and a source would overwrite the change.
    var readOnlyReason: String? {
        if storedValue != nil { return "this instance was written through the etcd API; update its key there" }
        return sourceOrigin.map(APIError.managedInstanceDetail)
    }
}
