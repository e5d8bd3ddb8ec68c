import Basics

/// All settings of `regdns serve`. The flags, the help, the file keys and `check-config` are derived from this table.
package struct SettingTable: Sendable {
    package let sections: [any SettingSection.Type]
    package let all: [SettingSpec]
    package let byName: [String: SettingSpec]

    package init(_ sections: [any SettingSection.Type]) {
        self.sections = sections
        all = sections.flatMap { $0.settings }
        byName = Dictionary(all.map { ($0.name, $0) }) { first, _ in first }
    }

    /// Returns a "did you mean" hint for an unknown setting name, based on longer names that start with it or on
    /// similar spelling.
    package func suggestionText(_ name: String) -> String {
        let longer = all.map(\.name).filter { $0.hasPrefix(name + "-") }
        guard longer.isEmpty else { return "did you mean \(longer.joined(separator: " or "))? " }
        return EditDistance.suggestionText(name, among: all.map(\.name))
    }
}

/// A group of settings under one heading in the help.
package protocol SettingSection: SendableMetatype {
    static var title: String { get }
    static var settings: [SettingSpec] { get }
}
