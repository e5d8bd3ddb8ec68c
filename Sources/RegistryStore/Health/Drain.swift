package import JSON

/// An operator's request to take an instance, or every instance on a host, out of service.
package struct Drain: Hashable, Sendable {
    package var reason: String
    /// When the drain began, in Unix milliseconds.
    package var since: Int64
    /// The drained host, or nil if only this instance is drained.
    package var host: String?

    package static let maxReasonBytes = 1_024

    package init(reason: String, since: Int64, host: String? = nil) {
        self.reason = reason
        self.since = since
        self.host = host
    }

    /// Decodes the stored form. Returns nil if it is malformed.
    package init?(_ json: JSONValue) {
        guard let reason = json.member("reason")?.stringValue, let since = json.member("since")?.int64Value else {
            return nil
        }
        self.init(reason: reason, since: since, host: json.member("host")?.stringValue)
    }

    /// The stored form.
    package var json: JSONValue { .object(fields) }

    var fields: [(String, JSONValue)] {
        [("reason", .string(reason)), ("since", .integer(Int(since)))] + (host.map { [("host", .string($0))] } ?? [])
    }
}

/// A drain as it is stored in `Namespace.Kind.health`. It is separate from the instance, so that it outlives it.
package struct DrainRecord: Hashable, Sendable {
    package enum Target: Hashable, Sendable {
        case instance(id: String)
        /// Every current and future instance of the namespace that has this host.
        case host(ServiceHost)

        package var key: [UInt8] {
            switch self {
            case .instance(let id): DrainRecord.instancePrefix + KeyLayout.definitionKey(of: id)
            case .host(let host):
                DrainRecord.hostPrefix + KeyLayout.definitionKey(of: host.canonical.text.lowercased())
            }
        }

        /// Returns nil if the key is not a drain's.
        package init?(key: [UInt8]) {
            if key.starts(with: DrainRecord.instancePrefix) {
                self = .instance(id: KeyLayout.decode(key.dropFirst(DrainRecord.instancePrefix.count), allowsNUL: true))
            } else if key.starts(with: DrainRecord.hostPrefix) {
                self = .host(ServiceHost(text: KeyLayout.decode(key.dropFirst(DrainRecord.hostPrefix.count))))
            } else {
                return nil
            }
        }
    }

    package var target: Target
    package var drain: Drain
    /// Since when the drained instance has not been registered, in Unix milliseconds. Nil while it exists.
    package var absentSince: Int64?
    /// If set, the drain does not apply to another service that takes over the instance's ID.
    package var service: String?
    /// The service of the drained instance. A scoped token must include it to change or end the drain, even if another
    /// service has the ID by then. Nil until the instance has been seen, and after a release up to 0.3.0 wrote the
    /// record.
    package var owner: String?

    /// The prefix of every drain's key.
    package static let keyPrefix = Array("drain/".utf8)
    private static let instancePrefix = keyPrefix + Array("instance/".utf8)
    private static let hostPrefix = keyPrefix + Array("host/".utf8)

    package init(_ target: Target, reason: String, since: Int64) {
        self.target = target
        drain = Drain(reason: reason, since: since)
        if case .host(let host) = target { drain.host = host.canonical.text }
    }

    /// Returns nil if the entry is not a drain.
    package init?(_ entry: Entry) {
        guard entry.namespace.kind == .health, let value = entry.storedValue else { return nil }
        self.init(key: entry.key, value: value)
    }

    package init?(key: [UInt8], value: [UInt8]) {
        guard let target = Target(key: key), let json = try? JSONValue.parse(value), let drain = Drain(json) else {
            return nil
        }
        self.target = target
        self.drain = drain
        absentSince = json.member("absent_since")?.int64Value
        service = json.member("service")?.stringValue
        owner = json.member("owner")?.stringValue
    }

    /// The value to store at `target.key`.
    package var value: [UInt8] {
        var fields = drain.fields
        if let absentSince { fields.append(("absent_since", .integer(Int(absentSince)))) }
        if let service { fields.append(("service", .string(service))) }
        if let owner { fields.append(("owner", .string(owner))) }
        return JSONValue.object(fields).serialized()
    }
}
