import APISupport
import Basics
import DNSWire
import JSON
import RegistryStore

extension DrainRecord {
    /// The `drain` field of a line, in the format of `GET /api/v1/drains`, with the instance's service.
    var exported: JSONValue {
        let (field, name) = target.exported
        var fields: [(String, JSONValue)] = [(field, .string(drain.host ?? name)), ("reason", .string(drain.reason))]
        if drain.since > 0 { fields.append(("since", .string(CivilTime(unixMilliseconds: drain.since).rfc3339))) }
        if let name = service ?? owner, !name.isEmpty {
            fields.append(("service", .string(name)))
            if service != nil { fields.append(("scoped", .bool(true))) }
        }
        return .object(fields)
    }

    /// - Parameter warnings: Gets one for each invalid field that is ignored.
    init(exported json: JSONValue, warnings: inout [String]) throws(SavedEntry.ParseError) {
        let fields = ["instance", "host"].filter { json.member($0) != nil }
        guard fields.count == 1, let field = fields.first, let name = json.member(field)?.stringValue,
            let target = Target(field: field, name: name)
        else { throw .expected("either an ID in \"drain\".\"instance\" or an address in \"drain\".\"host\"") }
        guard let reason = (json.member("reason") ?? .string("")).stringValue, reason.utf8.count <= Drain.maxReasonBytes
        else { throw .expected("a string of at most \(Drain.maxReasonBytes) bytes in \"drain\".\"reason\"") }
        var since: Int64 = 0
        if let value = json.member("since") {
            guard let time = value.stringValue.flatMap({ CivilTime.unixMilliseconds(rfc3339: $0) }), time > 0 else {
                throw .expected("an RFC 3339 time in \"drain\".\"since\"")
            }
            since = time
        }
        self.init(target, reason: reason, since: since)
        let known: [String] = ["instance", "host", "reason", "since", "service", "scoped"]
        warnings += IgnoredField.unknown(in: json.objectValue ?? [], known: known).map(\.warning)
        if let value = json.member("service") {
            owner = value.stringValue.flatMap { $0.isEmpty || field != "instance" ? nil : $0 }
            if owner == nil {
                warnings.append(IgnoredInput.warning("service", value, expected: "the service of a drained instance"))
            }
        }
        switch json.member("scoped") {
        case nil, .bool(false)?: break
        case .bool(true)? where owner != nil: service = owner
        case let value?:
            warnings.append(IgnoredInput.warning("scoped", value, expected: "false, or true together with service"))
        }
    }
}

extension DrainRecord.Target {
    /// The name of the drain in a backup: `instance/<ID>` or `host/<address>`.
    var entryName: String { "\(exported.field)/\(exported.name)" }

    init?(entryName: [UInt8]) {
        let parts = entryName.split(separator: UInt8(ascii: "/"), maxSplits: 1)
        guard parts.count == 2 else { return nil }
        self.init(field: String(decoding: parts[0], as: UTF8.self), name: String(decoding: parts[1], as: UTF8.self))
    }

    fileprivate var exported: (field: String, name: String) {
        switch self {
        case .instance(let id): ("instance", id)
        case .host(let host): ("host", host.canonical.text.lowercased())
        }
    }

    fileprivate init?(field: String, name: String) {
        guard !name.isEmpty else { return nil }
        switch field {
        case "instance": self = .instance(id: name)
        case "host" where !name.utf8.contains(0): self = .host(ServiceHost(text: name))
        default: return nil
        }
    }
}

extension DynamicRecord {
    /// The name of the record in a backup, such as `laptop.skydns.local. A 10.0.0.7`.
    var entryName: String { "\(owner) \(type) \(RecordText.format(type: type, rdata: canonicalData))" }

    /// Returns the store key of the record with this `entryName`, or nil if the name is not valid.
    static func key(entryName: [UInt8]) -> [UInt8]? {
        let parts = entryName.split(separator: UInt8(ascii: " "), maxSplits: 2).map {
            String(decoding: $0, as: UTF8.self)
        }
        guard parts.count == 3, let owner = try? OwnerName(parts[0]), let type = RRType(name: parts[1]),
            let rdata = try? RecordText.parse(type: type, text: parts[2])
        else { return nil }
        return try? DynamicRecord(owner: owner, type: type, ttl: 0, rdata: rdata, keyName: "", updatedAt: 0).key
    }
}
