import YAML

/// Writes configuration files in which every setting is documented.
package enum SettingTemplate {
    /// The output of `check-config --template`, in which every setting is commented out. Explanations start with `# `,
    /// and settings with `#` and no space.
    ///
    /// Uncommenting any setting changes nothing, because it either shows its default or has no value.
    package static func text(_ table: SettingTable) -> String {
        ([introduction] + table.sections.map(section)).joined(separator: "\n\n")
    }

    /// Returns only the settings that have a value in `texts`, which is keyed by their names.
    package static func text(of texts: [String: String], _ table: SettingTable) -> String {
        table.sections.flatMap { section -> [String] in
            let entries: [String] = section.settings.compactMap { spec in
                guard let text = texts[spec.name] else { return nil }
                let items: [String] = text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
                let value: String = spec.isList && items.count > 1 ? YAMLText.list(items) : YAMLText.scalar(text)
                return "\(comment(spec.help))\n\(spec.name): \(value)"
            }
            return entries.isEmpty ? [] : [heading(section)] + entries
        }.joined(separator: "\n\n")
    }

    private static let introduction = comment(
        """
        Configuration file for regdns. Every setting below is commented out and shows its default; remove the leading \
        '#' to change one. Write lists as [A, B], and put IPv6 addresses in quotes. Flags and REGDNS_ environment \
        variables override this file. Validate it with 'regdns check-config --config FILE'. To apply settings marked \
        as reloadable, run 'systemctl reload regdns' or send SIGHUP; the others need a restart.
        """)

    private static func section(_ section: any SettingSection.Type) -> String {
        ([heading(section)] + section.settings.filter { $0.missingTrait == nil }.map(entry)).joined(separator: "\n\n")
    }

    private static func heading(_ section: any SettingSection.Type) -> String {
        "# --- \(section.title) " + String(repeating: "-", count: max(3, columns - section.title.count - 7))
    }

    private static func entry(_ spec: SettingSpec) -> String {
        let form = spec.placeholder + (spec.isList ? ", or a list" : "")
        let note = spec.defaultNote.map { "; default: \($0)" } ?? ""
        let change = spec.isReloadable ? "; reloadable" : ""
        let value = spec.defaultText.map { " " + $0 } ?? ""
        return "\(comment(spec.help))\n\(comment("(\(form)\(note)\(change))"))\n#\(spec.name):\(value)"
    }

    /// Wraps `text` into comment lines, breaking between words.
    package static func comment(_ text: String) -> String {
        var lines: [String] = []
        var line = "#"
        for word in text.split(separator: " ") {
            if line.count + 1 + word.count > columns, line != "#" {
                lines.append(line)
                line = "#"
            }
            line += " " + word
        }
        return (lines + [line]).joined(separator: "\n")
    }

    private static let columns = 100
}
