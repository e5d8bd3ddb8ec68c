/// The declaration of one setting, from which its flag, environment variable, file key and help text are derived.
struct SettingSpec: Sendable {
    /// The flag name without the leading dashes. The variable and file key are derived from it.
    let name: String
    /// The name of the value in the help, such as `FILE`. Nil for a flag that takes no value.
    let placeholder: String?
    let help: String
    /// The default value as text, if there is one.
    let defaultText: String?
    /// A description of the default behaviour, for a setting without a literal default.
    let defaultNote: String?
    /// Whether several values may be given, repeated or comma separated.
    let isList: Bool
    /// Whether the value must never be printed or logged.
    let isSecret: Bool
    /// Whether SIGHUP applies a changed value. Other settings require a restart.
    let isReloadable: Bool
    let availability: Availability
    /// Variables of the programs that regdns replaces, highest precedence first.
    let variables: [DropInVariable]
    /// A description of a valid value, such as "a duration", for error messages.
    let noun: String
    let example: String
    /// Returns whether a single value is well formed.
    let accepts: @Sendable (String) -> Bool

    /// The name of the environment variable, such as `REGDNS_LEASE_DEFAULT`.
    var environmentName: String {
        "REGDNS_" + String(name.uppercased().map { $0 == "-" ? "_" : $0 })
    }

    /// The default as shown in the help.
    var shownDefault: String? { defaultNote ?? defaultText }

    /// The help text, followed by notes on availability, the default and reloading.
    var fullHelp: String {
        let shown = placeholder == nil ? nil : shownDefault.map { "default: \($0)" }
        let notes = [missing, shown, isReloadable ? "reloadable" : nil].compactMap { $0 }
        return notes.isEmpty ? help : "\(help) (\(notes.joined(separator: "; ")))"
    }

    /// A note that the setting, or some of its choices, is not available in this version. Nil if it is fully supported.
    var missing: String? {
        guard case .later(let harmless) = availability else { return nil }
        let words = placeholder?.split(separator: "|").map(String.init) ?? []
        let absent = words.filter { $0 != defaultText && !harmless.contains($0) }
        let isWhole = absent.count == words.count
        return "\(isWhole ? "" : absent.joined(separator: ", ") + " ")not available in this version"
    }
}

/// How far this version supports a setting.
enum Availability: Sendable {
    case now
    /// Reserved for a later version. Only the default and the `harmless` values are accepted.
    case later(harmless: [String])
    /// Accepted but ignored, with this warning in the log.
    case withoutEffect(warning: String)
}

/// An environment variable of a program that regdns replaces, mapped to a setting. `REGDNS_` variables override it.
struct DropInVariable: Sendable {
    let name: String
    /// Converts the variable's value, possibly using other variables, to the setting's value. Returns nil to leave the
    /// setting unset.
    let translate: @Sendable (_ text: String, _ environment: [String: String]) -> String?
    /// Whether the variable holds a secret directly, while the setting names a file that holds it.
    let isSecret: Bool
    /// Whether an invalid value is ignored with a warning, as the original program ignores it. Otherwise it is an
    /// error.
    let isLenient: Bool

    init(_ name: String, lenient: Bool = false, translate: @escaping @Sendable (String) -> String? = { $0 }) {
        self.init(name, lenient: lenient) { text, _ in translate(text) }
    }

    init(
        _ name: String, lenient: Bool = false,
        among translate: @escaping @Sendable (String, [String: String]) -> String?
    ) {
        self.name = name
        self.translate = translate
        isSecret = false
        isLenient = lenient
    }

    private init(secret name: String) {
        self.name = name
        translate = { _, _ in Self.place(ofSecret: name) }
        isSecret = true
        isLenient = false
    }

    /// Creates a variable that holds the secret that would otherwise be in the setting's file.
    static func secret(_ name: String) -> DropInVariable { DropInVariable(secret: name) }

    /// Returns the pseudo-path, `$NAME`, that represents such a variable in the setting's value.
    static func place(ofSecret name: String) -> String { "$" + name }
}

/// A setting together with the parser for its values.
struct Setting<Value: Sendable>: Sendable {
    let spec: SettingSpec
    let form: ValueParser<Value>

    init(
        _ name: String, _ placeholder: String?, _ form: ValueParser<Value>, default defaultText: String? = nil,
        note: String? = nil, list: Bool = false, secret: Bool = false, reloadable: Bool = false,
        _ availability: Availability = .now, variables: [DropInVariable] = [], help: String
    ) {
        self.form = form
        spec = SettingSpec(
            name: name, placeholder: placeholder, help: help, defaultText: defaultText, defaultNote: note,
            isList: list, isSecret: secret, isReloadable: reloadable, availability: availability, variables: variables,
            noun: form.noun,
            example: form.example, accepts: { form.read($0) != nil })
    }
}

/// A group of settings under one heading in the help.
protocol SettingSection: SendableMetatype {
    static var title: String { get }
    static var settings: [SettingSpec] { get }
}

/// All settings of `regdns serve`. Every other list of settings is derived from this table.
enum SettingTable {
    static let sections: [any SettingSection.Type] = [
        ListenerSettings.self, DNSSettings.self, ForwardSettings.self, RegistrySettings.self,
        AccessSettings.self, StoreSettings.self, ClusterSettings.self, CatalogSettings.self, OperationSettings.self,
    ]
    static let all: [SettingSpec] = sections.flatMap { $0.settings }
    static let byName: [String: SettingSpec] = Dictionary(all.map { ($0.name, $0) }) { first, _ in first }

    /// Returns a "did you mean" hint for an unknown setting name, based on longer names that start with it or on
    /// similar spelling.
    static func suggestionText(_ name: String) -> String {
        let longer = all.map(\.name).filter { $0.hasPrefix(name + "-") }
        guard longer.isEmpty else { return "did you mean \(longer.joined(separator: " or "))? " }
        return EditDistance.suggestionText(name, among: all.map(\.name))
    }
}
