import APISupport
import JSON

/// The first line of a backup file.
struct BackupHeader: Hashable, Sendable {
    static let format = "regdns backup"
    static let version = 1

    /// When the snapshot was taken, in RFC 3339 format.
    let created: String
    /// The node that took the snapshot.
    let node: String
    /// False if the backup is limited to one namespace.
    let hasAllNamespaces: Bool
    /// Whether the node may have lacked entries, which makes the backup unsafe for pruning.
    var isIncomplete: Bool = false
    /// The revoked tokens, if an operator took the backup.
    var revocations: [Revocation] = []
}

extension BackupHeader {
    init(line: [UInt8]) throws(BackupFormatError) {
        let json = try? JSONValue.parse(line)
        let format = json?.member("format")?.stringValue
        guard let json, format == Self.format else { throw .notABackup(format: format) }
        let version = json.member("version")?.int64Value
        if let version, version != Int64(Self.version) { throw .unsupportedVersion(version) }
        guard version != nil, let created = json.member("created")?.stringValue,
            let node = json.member("node")?.stringValue, let hasAll = json.member("all_namespaces")?.boolValue
        else { throw .corrupted(line: 1, reason: "the header is incomplete") }
        let revocations: [Revocation?] = json.elements("revocations").map(Revocation.init)
        guard !revocations.contains(nil) else { throw .corrupted(line: 1, reason: "a revocation is invalid") }
        self.init(
            created: created, node: node, hasAllNamespaces: hasAll,
            isIncomplete: json.member("incomplete")?.boolValue == true, revocations: revocations.compactMap(\.self))
    }

    var line: [UInt8] {
        var fields: [(String, JSONValue)] = [
            ("format", .string(Self.format)), ("version", .number("\(Self.version)")), ("created", .string(created)),
            ("node", .string(node)), ("all_namespaces", .bool(hasAllNamespaces)),
        ]
        if isIncomplete { fields.append(("incomplete", .bool(true))) }
        if !revocations.isEmpty { fields.append(("revocations", .array(revocations.map(\.json)))) }
        return JSONValue.object(fields).serialized()
    }
}

/// Why a file is not a complete, intact backup.
enum BackupFormatError: Error, Hashable, Sendable {
    /// `format` is the format that the first line names instead, if any.
    case notABackup(format: String?)
    case unsupportedVersion(Int64)
    /// The trailer is missing.
    case truncated
    /// `line` is 1-based, or nil if the damage cannot be located.
    case corrupted(line: Int?, reason: String)
}
