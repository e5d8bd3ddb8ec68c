import JSON
import RegistryStore

/// The `details` of an export line: what an instance has beyond the fields of the HTTP API.
struct InstanceDetails: Sendable, Equatable {
    /// The origin of instances registered through the native HTTP API, which is based on Amalgam8's.
    static let httpOrigin = "amalgam8"

    /// The API that registered the instance.
    var origin = httpOrigin
    /// The fields that only the `origin` API has, as compact JSON.
    var extra: [UInt8]?
    /// The metadata, if `instance.metadata` cannot reproduce its bytes.
    var metadata: [UInt8]?
    /// The SkyDNS fields, if they do not follow from the endpoint. Eureka, for example, resolves to `ipAddr`.
    var dns: Registration?
    /// Whether the lease is suspended, if the status does not imply it.
    var isSuspended: Bool?
    /// See `ScopedAccess.Rule.savedClaims`.
    var claims: [JSONValue] = []

    init() {}

    init(_ json: JSONValue) throws(SavedEntry.ParseError) {
        guard let origin = json.member("origin")?.stringValue, !origin.isEmpty,
            !origin.utf8.contains(UInt8(ascii: "@")),
            origin != SkyDNSMessage.etcdOrigin
        else { throw .expected("an API such as \"consul\" or \"eureka\" in \"details\".\"origin\"") }
        self.origin = origin
        let extraText = try json.bytes("extra_text")
        extra = try Self.compact(json.member("extra")?.serialized() ?? extraText, "extra_text")
        guard extra == nil || extra?.first == UInt8(ascii: "{") else {
            throw .expected("an object in \"details\".\"extra\"")
        }
        metadata = try Self.compact(try json.bytes("metadata_text"), "metadata_text")
        if let fields = json.member("dns") {
            dns = try? SkyDNSMessage.decode(fields.serialized())
            guard dns != nil else { throw .expected("a SkyDNS value in \"details\".\"dns\"") }
        }
        if let suspended = json.member("suspended") {
            isSuspended = suspended.boolValue
            guard isSuspended != nil else { throw .expected("true or false in \"details\".\"suspended\"") }
        }
        if let list = json.member("claims") {
            guard let claims = list.arrayValue else { throw .expected("an array in \"details\".\"claims\"") }
            self.claims = claims
        }
    }

    private static func compact(_ text: [UInt8]?, _ field: String) throws(SavedEntry.ParseError) -> [UInt8]? {
        guard let text else { return nil }
        guard let compact = try? JSONText.compact(text) else { throw .expected("JSON in \"details\".\"\(field)\"") }
        return compact
    }

    var json: JSONValue {
        var fields: [(String, JSONValue)] = [("origin", .string(origin))]
        if let dns, let value = try? JSONValue.parse(SkyDNSMessage.encode(dns)) { fields.append(("dns", value)) }
        if let isSuspended { fields.append(("suspended", .bool(isSuspended))) }
        if !claims.isEmpty { fields.append(("claims", .array(claims))) }
        if let metadata { fields.append(JSONValue.field("metadata_text", bytes: metadata)) }
        if let extra {
            let value = Self.embeddable(extra).flatMap { $0.serialized() == extra ? $0 : nil }
            fields.append(value.map { ("extra", $0) } ?? JSONValue.field("extra_text", bytes: extra))
        }
        return .object(fields)
    }

    /// Parses stored JSON. Returns nil if it is nested so deeply that a line containing it could not be parsed.
    static func embeddable(_ text: [UInt8]) -> JSONValue? {
        let wrapped = try? JSONValue.parse(Array("[[".utf8) + text + Array("]]".utf8))
        return wrapped?.arrayValue?.first?.arrayValue?.first
    }

    /// Like `embeddable`, but also returns nil if parsing may have replaced a lone surrogate or invalid UTF-8.
    static func losslessValue(_ text: [UInt8]) -> JSONValue? {
        guard let value = embeddable(text) else { return nil }
        let written = value.serialized()
        return written == text || !String(decoding: written, as: UTF8.self).unicodeScalars.contains("\u{fffd}")
            ? value : nil
    }

    /// Adds the details to the registration that the fields of the HTTP API describe.
    func applied(to plain: Registration) -> Registration {
        var registration = plain
        if let dns {
            (registration.host, registration.port) = (dns.host, dns.port)
            (registration.mail, registration.group) = (dns.mail, dns.group)
            registration.targetStrip = dns.targetStrip
        }
        registration.instance = plain.instance?.withHealth(nil)
            .replacing(metadata: metadata, extra: extra.map(Optional.some), origin: origin)
        return registration
    }
}
