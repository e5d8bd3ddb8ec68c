import Basics
import DNSWire
import JSON
import RegistryStore

/// An instance in the format of Amalgam8's registry: its Go struct encoded as JSON.
///
/// Fields that the struct lacks are stored in `Extension.regdns`, which Amalgam8 preserves.
struct StoredInstance {
    var registration: Registration
    /// The lease length, or 0 for a permanent instance.
    var leaseMilliseconds: Int64
    /// The time of the last renewal in Unix milliseconds.
    var lastRenewal: Int64
    /// The registration time that was read, in Unix milliseconds.
    var registeredAt: Int64 = 0

    /// Whether the owner has taken the instance out of service, in which case its lease does not expire. A drained
    /// instance shows the same status, but its lease keeps running.
    var isOutOfService: Bool { registration.instance?.ownerStatus == "OUT_OF_SERVICE" }

    /// Derives the DNS host and port from an endpoint.
    typealias Address = @Sendable (_ endpoint: String) -> (host: ServiceHost, port: Int)
}

/// The reason why a Redis value is not a valid instance.
struct UnusableValueError: Error, CustomStringConvertible {
    let description: String
}

// MARK: Reading

extension StoredInstance {
    /// - Parameter id: The ID from the Redis key, which is the one that heartbeats use.
    init(_ bytes: [UInt8], id: String, address: Address) throws(UnusableValueError) {
        let value = try Self.parse(bytes)
        let service = try value.checkedText("ServiceName")
        guard !service.isEmpty, !service.utf8.contains(0) else {
            throw UnusableValueError(description: "ServiceName is missing or invalid")
        }
        let endpoint = value.member("Endpoint") ?? .null
        let further = try Extension(value.member("Extension") ?? .null)
        let endpointText = try endpoint.checkedText("Value")
        let instance = InstanceAttributes(
            service: service, id: id, tags: try value.checkedTexts("Tags"), status: try value.checkedText("Status"),
            endpointType: try endpoint.checkedText("Type"), endpoint: endpointText, metadata: try Self.metadata(value),
            storedExtra: further.extra, origin: further.origin)
        registration = further.plain
        if registration.host == .none {
            (registration.host, registration.port) = further.address(of: endpointText, address)
        }
        registration.instance = instance
        let nanoseconds = value.member("TTL")?.int64Value ?? 0
        leaseMilliseconds = max(0, nanoseconds / 1_000_000)
        lastRenewal = CivilTime.unixMilliseconds(rfc3339: try value.checkedText("LastRenewal")) ?? 0
        registeredAt = Self.registrationTime(in: value) ?? 0
    }

    private static func parse(_ bytes: [UInt8]) throws(UnusableValueError) -> JSONValue {
        do throws(JSONError) {
            let value = try JSONValue.parse(bytes)
            guard case .object = value else { throw JSONError(offset: 0, expected: "an object") }
            return value
        } catch {
            throw UnusableValueError(description: error.description)
        }
    }

    private static func metadata(_ value: JSONValue) throws(UnusableValueError) -> [UInt8]? {
        let text = try value.checkedText("Metadata")
        if text.isEmpty { return nil }
        guard let bytes = Base64Text.decode(text.utf8), let json = try? JSONText.compact(bytes) else {
            throw UnusableValueError(description: "Metadata is not Base64-encoded JSON")
        }
        return json
    }
}

extension JSONValue {
    /// Returns a string field, or an empty string if it is absent.
    fileprivate func checkedText(_ name: String) throws(UnusableValueError) -> String {
        guard let value = member(name) else { return "" }
        guard let text = value.stringValue else { throw UnusableValueError(description: "\(name) is not a string") }
        return text
    }

    fileprivate func checkedTexts(_ name: String) throws(UnusableValueError) -> [String] {
        guard let value = member(name) else { return [] }
        let texts = value.arrayValue?.compactMap(\.stringValue)
        guard let texts, texts.count == value.arrayValue?.count else {
            throw UnusableValueError(description: "\(name) is not an array of strings")
        }
        return texts
    }
}

// MARK: Writing

extension StoredInstance {
    /// Encodes the instance as JSON.
    ///
    /// - Parameter registeredAt: The registration time in Unix milliseconds.
    func encoded(registeredAt: Int64, address: Address) -> [UInt8] {
        guard let instance = registration.instance else { return [] }
        var json = JSONWriter()
        func member(_ name: String, _ value: JSONValue) { json.member(name, json: value) }
        json.beginObject()
        member("ID", .string(instance.id))
        member("ServiceName", .string(instance.service))
        member("Endpoint", .object([("Type", .string(instance.endpointType)), ("Value", .string(instance.endpoint))]))
        member("Status", .string(instance.status))
        member("Metadata", instance.metadata.map { .string(Base64Text.encode($0)) } ?? .null)
        member("RegistrationTime", .string(CivilTime(unixMilliseconds: registeredAt).rfc3339))
        member("LastRenewal", .string(CivilTime(unixMilliseconds: lastRenewal).rfc3339))
        member("TTL", .number("\(leaseMilliseconds.multipliedReportingOverflow(by: 1_000_000).partialValue)"))
        member("Tags", instance.tags.isEmpty ? .null : .array(instance.tags.map { .string($0) }))
        member("Extension", Extension(registration, instance, address).json)
        json.endObject()
        return json.bytes
    }

    /// Returns the value with only `LastRenewal` changed, or nil if it is not a JSON object.
    static func renewed(_ bytes: [UInt8], at unixMilliseconds: Int64) -> [UInt8]? {
        guard case .object(var members)? = try? JSONValue.parse(bytes) else { return nil }
        members.removeAll { JSONText.matches($0.0, field: "LastRenewal") }
        let index = members.firstIndex { JSONText.matches($0.0, field: "TTL") } ?? members.endIndex
        let time = CivilTime(unixMilliseconds: unixMilliseconds).rfc3339
        members.insert(("LastRenewal", .string(time)), at: index)
        return JSONValue.object(members).serialized()
    }

    /// Whether two values are equal except for `LastRenewal`.
    static func isSame(_ a: [UInt8], _ b: [UInt8]) -> Bool { a == b || renewed(a, at: 0) == renewed(b, at: 0) }

    /// Whether `a` has an earlier `RegistrationTime` than `b`. Every regdns write except a renewal updates that time.
    static func isOlder(_ a: [UInt8], than b: [UInt8]) -> Bool {
        guard let a = registrationTime(of: a), let b = registrationTime(of: b) else { return false }
        return a < b
    }

    /// Returns a value's `RegistrationTime` in Unix milliseconds.
    static func registrationTime(of bytes: [UInt8]) -> Int64? {
        (try? JSONValue.parse(bytes)).flatMap(registrationTime(in:))
    }

    private static func registrationTime(in value: JSONValue) -> Int64? {
        value.member("RegistrationTime")?.stringValue.flatMap { CivilTime.unixMilliseconds(rfc3339: $0) }
    }
}

// MARK: Extension

/// The `Extension` field, which holds data specific to one API.
private struct Extension {
    /// The SkyDNS fields. The host is omitted if it can be derived from the endpoint.
    var plain = Registration(host: .none)
    var extra: [UInt8]?
    /// The API through which the instance was registered.
    var origin = "amalgam8"

    init(_ registration: Registration, _ instance: InstanceAttributes, _ address: StoredInstance.Address) {
        plain = registration
        plain.instance = nil
        extra = instance.storedExtra
        origin = instance.origin
        let (host, port) = self.address(of: instance.endpoint, address)
        if host == plain.host, port == plain.port { (plain.host, plain.port) = (.none, 0) }
    }

    /// Returns the default DNS host and port. A Eureka endpoint has the host name, so its `ipAddr` field is preferred.
    func address(of endpoint: String, _ address: StoredInstance.Address) -> (host: ServiceHost, port: Int) {
        let (host, port) = address(endpoint)
        guard origin == "eureka", let extra, let instance = try? JSONValue.parse(extra) else { return (host, port) }
        switch instance.member("ipAddr")?.stringValue.map({ ServiceHost(text: $0) }) {
        case .ipv4(let bits)?: return (.ipv4(bits), port)
        case .ipv6(let high, let low)?: return (.ipv6(high, low), port)
        case .name?, ServiceHost.none?, nil: return (host, port)
        }
    }

    init(_ value: JSONValue) throws(UnusableValueError) {
        if case .null = value { return }
        guard case .object = value else { throw UnusableValueError(description: "Extension is not an object") }
        // Amalgam8 stores the Eureka instance as a string of JSON.
        if let text = value.member("eureka")?.stringValue, let json = try? JSONText.compact(Array(text.utf8)),
            json.first == UInt8(ascii: "{")
        {
            extra = json
            origin = "eureka"
        }
        guard let own = value.member("regdns") else { return }
        if let fields = own.member("dns"), let read = try? SkyDNSMessage.decode(fields.serialized()) { plain = read }
        if let extra = own.member("extra") { self.extra = extra.serialized() }
        origin = own.member("origin")?.stringValue ?? origin
    }

    var json: JSONValue {
        var members: [(String, JSONValue)] = []
        var own: [(String, JSONValue)] = []
        let fields = SkyDNSMessage.encode(plain)
        // Two bytes are the empty object, `{}`.
        if fields.count > 2, let fields = try? JSONValue.parse(fields) { own.append(("dns", fields)) }
        if let extra, origin != "eureka", let value = try? JSONValue.parse(extra) { own.append(("extra", value)) }
        if !["amalgam8", "eureka"].contains(origin) { own.append(("origin", .string(origin))) }
        if !own.isEmpty { members.append(("regdns", .object(own))) }
        if origin == "eureka", let extra {
            members.insert(("eureka", .string(String(decoding: extra, as: UTF8.self))), at: 0)
            let address = (try? JSONValue.parse(extra))?.member("vipAddress")?.stringValue ?? ""
            members.append(("vipAddress", .string(address)))
        }
        return members.isEmpty ? .null : .object(members)
    }
}
