extension SettingValues {
    /// Returns a "has no effect" warning, with `reason`, for each of `specs` that is set to a non-default value.
    package func noEffectWarnings(_ specs: [SettingSpec], because reason: String) -> [String] {
        specs.filter { spec in
            guard let entry = entry(spec.name) else { return false }
            return entry.origin != .byDefault && ![spec.defaultText, "off", "false"].contains(entry.text)
        }.map { "\(location(of: $0.name)) has no effect: \(reason)" }
    }

    /// Warnings about `REGDNS_` variables that match no setting.
    package var unknownVariableWarnings: [String] {
        unknownVariables.map { name, nearest in
            "\(name) is not a regdns variable" + (nearest.map { "; did you mean \($0)?" } ?? "")
        }
    }
}
