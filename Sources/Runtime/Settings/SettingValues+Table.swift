extension SettingValues {
    /// Warnings about settings that are given, but that this version accepts without acting on them.
    package var ineffectiveSettingWarnings: [String] {
        table.all.compactMap { spec in
            guard case .withoutEffect(let warning) = spec.availability, let entry = entry(spec.name),
                entry.text != spec.defaultText
            else { return nil }
            return "\(location(of: spec.name)) has no effect: \(warning)"
        }
    }

    /// Warnings about `REGDNS_` variables that match no setting.
    package var unknownVariableWarnings: [String] {
        unknownVariables.map { name, nearest in
            "\(name) is not a regdns variable" + (nearest.map { "; did you mean \($0)?" } ?? "")
        }
    }
}
