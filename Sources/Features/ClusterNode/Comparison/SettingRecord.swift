import JSON
import RegistryStore
import ServerRuntime

/// The fingerprints of a node's shared settings, as it sends them to its peers.
struct SettingRecord: Equatable, Sendable {
    struct Fingerprints: Equatable, Sendable {
        var current: Set<String>
        /// The values that a recent reload has replaced, if the setting is replaced node by node.
        var replaced: Set<String> = []
    }

    enum Difference: Equatable, Sendable {
        /// A correct rotation passes through this state.
        case rotating
        case conflicting
    }

    /// Far above the size of a record with the most keys that a node accepts.
    static let maxBytes: Int = 16_384

    /// By the name of the setting.
    var settings: [String: Fingerprints] = [:]

    /// Returns the settings that both records have, and in which they differ.
    ///
    /// - Parameter rotations: How each setting is replaced, by name.
    func differences(from other: SettingRecord, rotations: [String: SharedSetting.Rotation]) -> [String: Difference] {
        let pairs: [(name: String, own: Fingerprints, other: Fingerprints)] = settings.compactMap { name, own in
            other.settings[name].map { (name, own, $0) }
        }
        var differences: [String: Difference] = [:]
        for (name, own, other) in pairs where own.current != other.current {
            let isRotating: Bool
            switch rotations[name] ?? .none {
            case .none: isRotating = false
            case .overlapping:
                let group = pairs.filter { rotations[$0.name] == rotations[name] }
                isRotating =
                    group.allSatisfy { $0.own.current.isSubset(of: $0.other.current) }
                    || group.allSatisfy { $0.other.current.isSubset(of: $0.own.current) }
            case .nodeByNode:
                isRotating =
                    !own.replaced.isDisjoint(with: other.current) || !other.replaced.isDisjoint(with: own.current)
            }
            differences[name] = isRotating ? .rotating : .conflicting
        }
        return differences
    }
}

extension SettingRecord {
    /// Returns nil if the bytes are not a record, or exceed `maxBytes`.
    init?(_ bytes: [UInt8]) {
        guard bytes.count <= Self.maxBytes, let fields = (try? JSONValue.parse(bytes))?.member("settings")?.objectValue
        else { return nil }
        for (name, value) in fields {
            settings[name] = Fingerprints(
                current: Set(value.strings("current")), replaced: Set(value.strings("replaced")))
        }
    }

    var bytes: [UInt8] {
        let fields: [(String, JSONValue)] = settings.sorted { $0.key < $1.key }.map { name, value in
            (name, ["current": .texts(value.current.sorted()), "replaced": .texts(value.replaced.sorted())])
        }
        return JSONValue.object([("settings", .object(fields))]).serialized()
    }

    /// Changes with the record.
    var digest: String { SHA256.hex(bytes, digits: 16) }
}
