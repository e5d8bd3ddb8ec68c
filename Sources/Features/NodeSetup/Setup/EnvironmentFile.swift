import Basics
import Files
import Settings

/// `/etc/regdns/environment`, whose variables override the configuration file of the service.
struct EnvironmentFile: Sendable {
    /// The package writes these if other programs use the default ports. A new node takes over their ports.
    private static let listeners: Set<String> = ["REGDNS_DNS", "REGDNS_HTTP", "REGDNS_ETCD"]

    let path: String
    private let lines: [String]

    /// Returns nil if the file does not exist.
    init?(path: String) throws(UserError) {
        guard FileStatus(path) != nil else { return nil }
        do {
            self.init(path: path, text: try TextFile.text(path, maxBytes: 1 << 20))
        } catch {
            throw UserError(what: path, why: error.why, remedy: "fix or remove the file")
        }
    }

    init(path: String, text: String) {
        self.path = path
        lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map(String.init)
    }

    /// The variables that are not empty.
    var variables: [String: String] {
        Dictionary(lines.compactMap(Self.variable)) { _, last in last }.filter { !$0.value.isEmpty }
    }

    /// Returns the text with the listeners commented out, or nil if it has none.
    var withoutListeners: String? {
        guard variables.keys.contains(where: Self.listeners.contains) else { return nil }
        return lines.map { line in
            Self.listeners.contains(Self.variable(line)?.name ?? "") ? "# Replaced by regdns.yaml: \(line)" : line
        }.joined(separator: "\n")
    }

    /// Throws if another variable would make the service differ from the settings that are written for it.
    ///
    /// - Parameter reserved: Further settings, which the file must not set at all.
    func checkOverrides(of settings: [String: String], reserved: Set<String>, table: SettingTable) throws(UserError) {
        let variables: [String: String] = variables.filter { !Self.listeners.contains($0.key) }
        let values = try SettingValues(table, flags: [:], environment: variables)
        for spec in table.all where settings[spec.name] != nil || reserved.contains(spec.name) {
            guard let entry = values.entry(spec.name), case .variable(let name) = entry.origin,
                entry.text != settings[spec.name] ?? spec.defaultText
            else { continue }
            throw UserError(
                what: "\(path): \(name)", why: "would override the node's \(spec.name)",
                remedy: "remove the line, and run the command again")
        }
    }

    private static func variable(_ line: String) -> (name: String, value: String)? {
        let parts: [String] = line.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            .map { PlainText.trimmed($0, \.isWhitespace) }
        guard parts.count == 2, !parts[0].hasPrefix("#"), !parts[0].hasPrefix(";") else { return nil }
        return (parts[0], PlainText.trimmed(parts[1]) { $0 == "\"" || $0 == "'" })
    }
}
