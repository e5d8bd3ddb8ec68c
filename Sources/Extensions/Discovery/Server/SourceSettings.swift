package import Settings

/// Helpers for declaring and parsing the settings of discovery sources, which flags call *catalogs*.
package enum SourceSettings {
    /// Declares the setting for the DNS TTL of a source's instances.
    package static func dnsTTL(_ name: String, help: String) -> Setting<Int> {
        Setting(name, "SECONDS", .seconds, default: "\(SourceItem.defaultDNSTTL)", help: help)
    }

    /// The value of such a setting. 0 is rejected, because an instance with a TTL of 0 has no TTL of its own.
    package static func dnsTTL(_ setting: Setting<Int>, _ values: SettingValues) throws(UserError) -> UInt32 {
        guard let seconds = values.value(setting) else { return SourceItem.defaultDNSTTL }
        guard seconds > 0 else {
            throw UserError(
                what: values.location(of: setting.spec.name), why: "0 is not a valid TTL",
                remedy: "use 1 second or more")
        }
        return UInt32(clamping: seconds)
    }

    /// Returns a setting's value, or nil for `off` and `false`, the only values that the first release accepted for
    /// these settings.
    package static func text(_ setting: Setting<String>, _ values: SettingValues) -> String? {
        values.value(setting).flatMap { ["off", "false"].contains($0) ? nil : $0 }
    }
}
