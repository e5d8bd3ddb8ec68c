import Catalogs

enum CatalogSettings: SettingSection {
    static let title = "Discovery sources"

    static let files = Setting(
        "catalog-files", "DIR", .path, canBeOff: true, variables: [DropInVariable("A8_FS_CATALOG")],
        help: "Directory of catalog files (NAMESPACE.json or NAMESPACE.yaml), watched for changes.")

    /// Declares the setting for the DNS TTL of a source's instances.
    static func dnsTTL(_ name: String, help: String) -> Setting<Int> {
        Setting(name, "SECONDS", .seconds, default: "\(CatalogItem.defaultDNSTTL)", help: help)
    }

    /// The value of such a setting. 0 is rejected, because an instance with a TTL of 0 has no TTL of its own.
    static func dnsTTL(_ setting: Setting<Int>, _ values: SettingValues) throws(UserError) -> UInt32 {
        guard let seconds = values.value(setting) else { return CatalogItem.defaultDNSTTL }
        guard seconds > 0 else {
            throw UserError(
                what: values.place(setting.spec.name), why: "0 is not a valid TTL", remedy: "use 1 second or more")
        }
        return UInt32(clamping: seconds)
    }

    /// Returns a setting's value, or nil for `off` and `false`, the only values that the first release accepted for
    /// these settings.
    static func text(_ setting: Setting<String>, _ values: SettingValues) -> String? {
        values.value(setting).flatMap { ["off", "false"].contains($0) ? nil : $0 }
    }

    /// Returns a "has no effect" warning, with `reason`, for each of `specs` that is set to a non-default value.
    static func warnings(_ specs: [SettingSpec], _ values: SettingValues, _ reason: String) -> [String] {
        specs.filter { spec in
            guard let entry = values.entry(spec.name) else { return false }
            return entry.origin != .byDefault && ![spec.defaultText, "off", "false"].contains(entry.text)
        }.map { "\(values.place($0.name)) has no effect: \(reason)" }
    }

    static let settings: [SettingSpec] =
        [files.spec] + DockerSettings.all + KubernetesSettings.all + EurekaCatalogSettings.all
        + ConsulCatalogSettings.all + SSDPSettings.all
}

extension CatalogSettings {
    /// Declares a setting that is reserved for a later version. Only `off` and `false` are accepted, since they request
    /// nothing.
    static func later<Value>(
        _ name: String, _ placeholder: String, _ form: ValueParser<Value>, default defaultText: String? = nil,
        list: Bool = false, secret: Bool = false, variables: [DropInVariable] = [], _ help: String
    ) -> SettingSpec {
        Setting(
            name, placeholder, form, default: defaultText, list: list, secret: secret,
            .later(harmless: ["off", "false"]), variables: variables, help: help
        ).spec
    }
}
