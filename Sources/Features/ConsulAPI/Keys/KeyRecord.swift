import Basics
import JSON
import RegistryStore

/// A KV key with its value and attributes, as clients see it.
struct KeyRecord: Sendable {
    let name: [UInt8]
    var value: [UInt8] = []
    var attributes = KeyAttributes()
    /// Each revision is nil while it is that of a transaction that has not committed yet.
    var createRevision: Int64?
    var modRevision: Int64?

    init(name: [UInt8]) { self.name = name }

    init(name: [UInt8], _ entry: Entry, _ attributes: KeyAttributes, in registry: Registry) {
        self.name = name
        self.attributes = attributes
        let long = name.count > LongKey.maxPlainBytes ? LongKey.expand(entry) : nil
        value = long.map { Array($0.value) } ?? registry.value(of: entry)
        (createRevision, modRevision) = (entry.createRevision, entry.modRevision)
    }

    /// Whether a client's `cas` or `Index` is this key's `ModifyIndex`.
    func hasIndex(_ index: UInt64) -> Bool { modRevision.map(ConsulIndex.of) == Int64(clamping: index) }

    var withoutValue: KeyRecord {
        var record = self
        record.value = []
        return record
    }

    /// - Parameter committed: The revision of the transaction that wrote the key.
    func rendered(committed: Int64 = 0) -> JSONValue {
        var fields: [(String, JSONValue)] = [
            ("LockIndex", .number("\(attributes.lockIndex)")),
            ("Key", .string(String(decoding: name, as: UTF8.self))),
            ("Flags", .number("\(attributes.flags)")),
            ("Value", value.isEmpty ? .null : .string(Base64Text.encode(value))),
        ]
        if let session = attributes.session { fields.append(("Session", .string(session))) }
        fields.append(("CreateIndex", .number("\(ConsulIndex.of(createRevision ?? committed))")))
        fields.append(("ModifyIndex", .number("\(ConsulIndex.of(modRevision ?? committed))")))
        return .object(fields)
    }
}
