import CommandSupport
import JSON
import RegistryStore
import Settings

/// The output of `regdns check-config`.
enum SettingReport {
    struct Row: Sendable {
        let name: String
        /// The effective value, or `(hidden)` for a secret.
        let text: String
        let origin: String
    }

    /// - Parameters:
    ///   - note: Appended to the value in parentheses, such as the fingerprint of a hidden key.
    ///   - derived: The value that applies if the setting is not set, when it depends on the machine.
    static func row(
        _ spec: SettingSpec, entry: SettingValues.Entry?, node: String, note: String? = nil, derived: String? = nil
    ) -> Row {
        guard let entry else {
            let text = spec.name == "node" ? node : derived ?? spec.defaultNote ?? "-"
            return Row(name: spec.name, text: text, origin: SettingOrigin.byDefault.description)
        }
        let text = (spec.isSecret ? "(hidden)" : entry.text) + (note.map { " (\($0))" } ?? "")
        return Row(name: spec.name, text: text, origin: entry.origin.description)
    }

    static func table(_ rows: [Row]) -> String {
        TextTable(
            columns: [
                .init(title: "SETTING"), .init(title: "VALUE", cut: .middle), .init(title: "FROM", cut: .middle),
            ],
            rows: rows.map { [.init($0.name), .init($0.text), .init($0.origin)] }
        ).text(on: .standardOutput)
    }

    static func json(_ rows: [Row]) -> String {
        JSONValue.array(
            rows.map { row in
                .object([("name", .string(row.name)), ("value", .string(row.text)), ("from", .string(row.origin))])
            }
        ).line
    }
}
