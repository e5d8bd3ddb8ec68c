import Basics
package import DNSWire
package import JSON

/// The key and the value of a record's entry.
///
/// The key is `<name>,<type>,<hash of the data>`, such as `local.skydns.laptop,A,4f1c…`. The name's labels are listed
/// from the root, so the records of one name are adjacent and are followed by those of the names below it.
extension DynamicRecord {
    private static let separator = UInt8(ascii: ",")
    private static let hashDigits = 32
    /// A longer name is shortened and completed with a hash, so that the key fits `RegistryLimits.maxKeyBytes`.
    private static let maxKeyNameBytes = 400

    package var key: [UInt8] {
        Self.keyPrefix(of: owner) + type.name.utf8 + [Self.separator]
            + SHA256.hex(canonicalData, digits: Self.hashDigits).utf8
    }

    /// Returns the keys of all records at exactly this name.
    package static func keyRange(of owner: OwnerName) -> KeyRange { KeyRange(prefix: keyPrefix(of: owner)) }

    private static func keyPrefix(of owner: OwnerName) -> [UInt8] {
        let labels = owner.labels.reversed().map { PercentText.encode($0, where: isPlain) }
        let name = Array(labels.joined(separator: ".".utf8))
        guard name.count > maxKeyNameBytes else { return name + [separator] }
        return Array(name.prefix(maxKeyNameBytes)) + "~\(SHA256.hex(owner.wire, digits: hashDigits))".utf8 + [separator]
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        PercentText.isUnreserved(byte) && byte != UInt8(ascii: ".") && byte != UInt8(ascii: "~")
    }

    /// The record as it is stored, listed and backed up.
    package var json: JSONValue {
        .object([
            ("name", .string(owner.description)), ("type", .string(type.name)), ("ttl", .integer(Int(ttl))),
            ("data", .string(dataText)), ("key_name", .string(keyName)),
            ("updated_at", .string(CivilTime(unixMilliseconds: updatedAt).rfc3339)),
        ])
    }

    /// Parses and validates the format of `json`. Unknown fields are ignored, so that later versions can add some.
    package init(_ json: JSONValue) throws(RegistryError) {
        guard case .object = json else { throw .invalid("record", json, expected: "an object") }
        func field(_ name: String) -> JSONField { JSONField(location: name, value: json.member(name) ?? .null) }
        func parse<Value>(_ name: String, _ expected: String, _ read: (String) -> Value?) throws(RegistryError) -> Value
        {
            guard let value = json.member(name)?.stringValue.flatMap(read) else {
                throw field(name).error(expected: expected)
            }
            return value
        }
        let type = try parse("type", "a record type") { RRType(name: $0) }
        try self.init(
            owner: parse("name", "a domain name") { try? OwnerName($0) }, type: type,
            ttl: UInt32(field("ttl").integer(in: 0...Int(Self.maxTTL))),
            rdata: parse("data", "\(type) data as in a zone file") { try? RecordText.parse(type: type, text: $0) },
            keyName: parse("key_name", "a key name") { $0.utf8.count <= Self.maxKeyNameTextBytes ? $0 : nil },
            updatedAt: parse("updated_at", "a time in RFC 3339 format") { CivilTime.unixMilliseconds(rfc3339: $0) })
    }

    /// The length of a domain name in which every byte is escaped.
    private static let maxKeyNameTextBytes = 1024

    /// Returns nil if the entry is not a valid record or is stored under another record's key. Either is possible only
    /// if it was written directly to an external store.
    package init?(_ entry: Entry) {
        guard entry.namespace.kind == .records, let json = entry.storedValue.flatMap({ try? JSONValue.parse($0) }),
            let record = try? DynamicRecord(json), record.key == entry.key
        else { return nil }
        self = record
    }

    /// Returns the write that adds the record to a tenant, or replaces the record that has the same data.
    package func put(in tenant: Namespace) -> Intent {
        .put(namespace: tenant.with(.records), key: key, value: .bytes(json.serialized()), lease: .permanent)
    }

    /// Returns the write that removes the record from a tenant.
    package func delete(in tenant: Namespace) -> Intent { .delete(namespace: tenant.with(.records), key: key) }
}

extension Registry {
    /// Returns all records that a tenant has at exactly this name, including those that other data hides.
    package func dynamicRecords(at owner: OwnerName, in tenant: Namespace) -> [DynamicRecord] {
        let keys = DynamicRecord.keyRange(of: owner)
        return range(namespace: tenant.with(.records), lower: keys.lower, upper: keys.upper).entries
            .compactMap { DynamicRecord($0) }
    }
}
