package import JSON

/// Encodes and decodes SkyDNS's JSON service value, including the instance fields that regdns adds to it.
///
/// Decoding follows Go's `encoding/json` with SkyDNS's struct: field names are case-insensitive, unknown fields are
/// ignored, `null` leaves the default, and a wrong type invalidates the whole value. SkyDNS does not know the instance
/// fields, so a wrong type in one of those only results in a registration without `instance`.
///
/// Unlike SkyDNS, integer fields also accept a quoted integer, as templates and shell scripts often write them.
package enum SkyDNSMessage {
    /// The default `origin` of a value that has a `service` field and was written by an etcd client.
    package static let etcdOrigin = "etcd"

    /// Decodes a value. The error gives the byte offset and what was expected there.
    package static func decode(_ bytes: [UInt8]) throws(JSONError) -> Registration {
        try SkyDNSValue(bytes).registration
    }

    /// Encodes a registration so that it round-trips through `decode`. SkyDNS's own fields come first, in SkyDNS's
    /// order, and defaults are omitted.
    package static func encode(_ registration: Registration) -> [UInt8] {
        var json = JSONWriter()
        json.object { writeFields(of: registration, into: &$0) }
        return json.bytes
    }

    private static func writeFields(of registration: Registration, into json: inout JSONWriter) {
        json.member("host", unlessEmpty: registration.host.canonical.text)
        json.member("port", unlessZero: registration.port)
        json.member("priority", unlessZero: registration.priority)
        json.member("weight", unlessZero: registration.weight)
        json.member("text", unlessEmpty: registration.text)
        if registration.mail { json.member("mail", json: true) }
        json.member("ttl", unlessZero: Int(registration.ttl))
        json.member("targetstrip", unlessZero: registration.targetStrip)
        json.member("group", unlessEmpty: registration.group)
        guard let instance = registration.instance else { return }
        json.member("service", instance.service)
        json.member("id", unlessEmpty: instance.id)
        if !instance.tags.isEmpty { json.member("tags", instance.tags) }
        json.member("status", instance.status)
        json.member("type", instance.endpointType)
        if !ByteOrder.same(instance.endpoint, defaultEndpoint(registration.host, registration.port)) {
            json.member("endpoint", instance.endpoint)
        }
        json.member("metadata", verbatim: instance.metadata)
        json.member("extra", verbatim: instance.storedExtra)
        json.member("origin", instance.origin)
    }

    /// Encodes an alias value, which makes SkyDNS and CoreDNS serve the registration under an additional key. Its
    /// `alias_of` field names the primary key and tells regdns to ignore it.
    package static func encodeAlias(of key: [UInt8], _ registration: Registration) -> [UInt8] {
        var plain = registration
        plain.instance = nil
        var json = JSONWriter()
        json.object { json in
            writeFields(of: plain, into: &json)
            json.member("alias_of", String(decoding: key, as: UTF8.self))
        }
        return json.bytes
    }

    /// Returns the primary key that an alias value refers to, or nil if the value is not an alias.
    package static func aliasedKey(_ bytes: [UInt8]) -> [UInt8]? {
        (try? SkyDNSValue(bytes))?.aliasOf.map { Array($0.utf8) }
    }

    /// Returns the endpoint for a value without an `endpoint` field: `host:port`, or just `host` if the port is 0.
    package static func defaultEndpoint(_ host: ServiceHost, _ port: Int) -> String {
        let text = host.canonical.text
        guard port != 0 else { return text }
        if case .ipv6 = host.canonical { return "[\(text)]:\(port)" }
        return "\(text):\(port)"
    }
}

/// A parsed SkyDNS value.
struct SkyDNSValue {
    private(set) var registration = Registration(host: .none)
    /// The primary key if this value is an alias, which regdns ignores (`--store etcd` writes aliases for CoreDNS).
    /// Empty if `alias_of` is not a string.
    private(set) var aliasOf: String?
    private var instance = InstanceFields()

    init(_ bytes: [UInt8]) throws(JSONError) {
        var reader = JSONReader(bytes)
        if reader.peek() == UInt8(ascii: "n") {
            // Go treats a top-level null as a no-op.
            _ = try reader.readValue()
        } else {
            var value = self
            try reader.readObject { (name, reader) throws(JSONError) in try value.read(name, &reader) }
            self = value
        }
        try reader.finish()
        registration.instance = instance.attributes(of: registration)
    }

    private enum Field: String, CaseIterable {
        case host, port, priority, weight, text, mail, ttl, targetstrip, group
    }

    private mutating func read(_ name: String, _ reader: inout JSONReader) throws(JSONError) {
        let isNull = reader.peek() == UInt8(ascii: "n")
        let start = reader.offset
        guard let field = Field.allCases.first(where: { JSONText.matches(name, field: $0.rawValue) }) else {
            if JSONText.matches(name, field: "alias_of"), !isNull {
                aliasOf = try reader.readValue().stringValue ?? ""
            } else {
                try instance.read(name, &reader)
            }
            return
        }
        let value = try reader.readValue()
        if isNull { return }
        switch field {
        case .host: registration.host = ServiceHost(text: try Self.expect(value.stringValue, "a string", field, start))
        case .port: registration.port = try Self.integer(value, field, start)
        case .priority: registration.priority = try Self.integer(value, field, start)
        case .weight: registration.weight = try Self.integer(value, field, start)
        case .text: registration.text = try Self.expect(value.stringValue, "a string", field, start)
        case .mail: registration.mail = try Self.expect(value.boolValue, "true or false", field, start)
        case .ttl:
            registration.ttl = try Self.expect(
                value.unquotingInteger.uint32Value, "an unsigned 32-bit integer", field, start)
        case .targetstrip: registration.targetStrip = try Self.integer(value, field, start)
        case .group: registration.group = try Self.expect(value.stringValue, "a string", field, start)
        }
    }

    private static func integer(_ value: JSONValue, _ field: Field, _ offset: Int) throws(JSONError) -> Int {
        Int(try expect(value.unquotingInteger.int64Value, "an integer", field, offset))
    }

    private static func expect<T>(
        _ value: T?, _ expected: String, _ field: Field, _ offset: Int
    ) throws(JSONError) -> T {
        guard let value else { throw JSONError(offset: offset, expected: "\(expected) for \(field.rawValue)") }
        return value
    }
}

extension JSONValue {
    /// The number for a string that contains only an integer, such as `"80"`; any other value unchanged.
    package var unquotingInteger: JSONValue {
        guard let number = stringValue.flatMap({ Int64($0) }) else { return self }
        return .number(String(number))
    }
}

/// The instance fields that regdns adds to a SkyDNS value.
private struct InstanceFields {
    private var texts: [Field: String] = [:]
    private var tags: [String] = []
    private var metadata: [UInt8]?
    private var extra: [UInt8]?
    /// Whether a field had the wrong type, in which case all instance fields are ignored.
    private var isBroken = false

    private enum Field: String, CaseIterable {
        case service, id, status, type, endpoint, origin
    }

    mutating func read(_ name: String, _ reader: inout JSONReader) throws(JSONError) {
        if JSONText.matches(name, field: "metadata") {
            metadata = try reader.readCompact()
        } else if JSONText.matches(name, field: "extra") {
            let first = reader.peek()
            let value = try reader.readCompact()
            if first == UInt8(ascii: "n") { return }
            if first == UInt8(ascii: "{") { extra = value } else { isBroken = true }
        } else if JSONText.matches(name, field: "tags") {
            let value = try reader.readValue()
            if case .null = value { return }
            let texts = value.arrayValue?.map(\.stringValue) ?? [nil]
            tags = texts.compactMap { $0 }
            isBroken = isBroken || tags.count != texts.count
        } else {
            let value = try reader.readValue()
            guard let field = Field.allCases.first(where: { JSONText.matches(name, field: $0.rawValue) }) else {
                return
            }
            if case .null = value { return }
            if let text = value.stringValue { texts[field] = text } else { isBroken = true }
        }
    }

    func attributes(of registration: Registration) -> InstanceAttributes? {
        guard !isBroken, let service = texts[.service], !service.isEmpty, !service.utf8.contains(0) else { return nil }
        return InstanceAttributes(
            service: service, id: texts[.id] ?? "", tags: tags, status: texts[.status] ?? "UP",
            endpointType: texts[.type] ?? "tcp",
            endpoint: texts[.endpoint] ?? SkyDNSMessage.defaultEndpoint(registration.host, registration.port),
            metadata: metadata, storedExtra: extra, origin: texts[.origin] ?? SkyDNSMessage.etcdOrigin)
    }
}

/// Fields that are omitted when they have their default value, like Go's `omitempty`.
extension JSONWriter {
    fileprivate mutating func member(_ name: String, unlessEmpty value: String) {
        if !value.isEmpty { member(name, value) }
    }

    fileprivate mutating func member(_ name: String, unlessZero value: Int) {
        if value != 0 { member(name, Int64(value)) }
    }

    fileprivate mutating func member(_ name: String, verbatim json: [UInt8]?) {
        guard let json else { return }
        self.name(name)
        verbatim(json)
    }
}
