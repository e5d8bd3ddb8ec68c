import Basics
import JSON

/// Records that a scoped credential wrote a SkyDNS key below directories that its scope does not name.
///
/// Those directories then act like tags: the key never joins the names of other services. The record is separate from
/// the key, whose value belongs to its client. Releases up to 0.3.0 replicate it and otherwise ignore it.
package struct ConfinedKey: Hashable, Sendable {
    package let key: [UInt8]
    /// The number of directories above the key that belong to the scope. The first is always its service.
    package let levels: Int

    /// The prefix of the records in `Namespace.Kind.health`.
    package static let recordPrefix: [UInt8] = ScopeRecord.keyPrefix + "key/".utf8
    /// A name has at most 127 labels.
    package static let validLevels: ClosedRange<Int> = 1...127

    package init(key: [UInt8], levels: Int) {
        self.key = key
        self.levels = levels
    }

    /// Returns nil if the entry is not a valid record.
    package init?(_ entry: Entry) {
        guard entry.key.starts(with: Self.recordPrefix), entry.namespace.kind == .health,
            let json = entry.storedValue.flatMap({ try? JSONValue.parse($0) }),
            let key = json.member("key")?.stringValue.flatMap({ Base64Text.decode($0.utf8) }),
            let levels = json.member("levels")?.int64Value.map({ Int($0) }), Self.validLevels.contains(levels),
            entry.key == Self.recordKey(of: key)
        else { return nil }
        self.init(key: key, levels: levels)
    }

    /// Returns the key of the record for a SkyDNS key.
    package static func recordKey(of key: [UInt8]) -> [UInt8] { recordPrefix + ScopeRecord.segment(for: key) }

    /// Returns an upper bound on the `Entry.cost` of a key's record.
    static func maxRecordCost(of key: [UInt8]) -> Int { emptyRecordCost + (key.count + 2) / 3 * 4 }

    private static let emptyRecordCost: Int =
        Entry.fixedCost + recordKey(of: []).count + #"{"key":"","levels":127}"#.utf8.count

    /// Returns the write that stores the record.
    package func put(in tenant: Namespace) -> Intent {
        let value = JSONValue.object([("key", .string(Base64Text.encode(key))), ("levels", .integer(levels))])
        return .put(
            namespace: tenant.with(.health), key: Self.recordKey(of: key), value: .bytes(value.serialized().compacted),
            lease: .permanent)
    }
}

/// The entries that record what scoped credentials wrote. They are in `Namespace.Kind.health`, which every store holds,
/// but unlike health they cannot be determined again, and cannot use the reserve. `ScopeRecordLedger` limits them.
package enum ScopeRecord {
    /// What a record describes.
    package enum Subject: Sendable {
        case key
        case instance
    }

    package static let keyPrefix: [UInt8] = Array("scope/".utf8)

    /// Returns a key segment that stands for a name of any length.
    package static func segment(for name: [UInt8]) -> [UInt8] { Array(SHA256.hex(name, digits: 32).utf8) }
}

extension Entry {
    var isScopeRecord: Bool {
        !isService && ByteOrder.starts(key, with: ScopeRecord.keyPrefix) && namespace.kind == .health
    }
}
