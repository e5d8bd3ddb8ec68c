/// The declaration of one setting, from which its flag, environment variable, file key and help text are derived.
package struct SettingSpec: Sendable {
    /// The flag name without the leading dashes. The variable and file key are derived from it.
    package let name: String
    /// The name of the value in the help, such as `FILE`.
    package let placeholder: String
    /// Whether the value is a boolean, so that the flag alone means true.
    package let isBoolean: Bool
    package let help: String
    /// The default value as text, if there is one.
    package let defaultText: String?
    /// A description of the default behaviour, for a setting without a literal default.
    package let defaultNote: String?
    /// Whether several values may be given, repeated or comma separated.
    package let isList: Bool
    /// Whether the value must never be printed or logged.
    package let isSecret: Bool
    /// Whether SIGHUP applies a changed value. Other settings require a restart.
    package let isReloadable: Bool
    /// Whether the value is an address, name or path that can be `off`, or a boolean word for it. See `OffSwitch`.
    package let canBeOff: Bool
    /// Whether the value is a path that the server creates, so that a mistaken value would go unnoticed.
    package let createsPath: Bool
    /// The package trait that this build lacks for the setting. It is then hidden, and can only be turned off.
    package let missingTrait: String?
    /// Variables of the programs that regdns replaces, highest precedence first.
    package let variables: [DropInVariable]
    /// A description of a valid value, such as "a duration", for error messages.
    package let noun: String
    package let example: String
    /// Returns whether a single value is well formed.
    package let accepts: @Sendable (String) -> Bool
    /// Returns a specific explanation for a value that `accepts` rejects, if there is one.
    var diagnose: @Sendable (String) -> ValueDiagnosis? = { _ in nil }

    /// The name of the environment variable, such as `REGDNS_LEASE_DEFAULT`.
    package var environmentName: String {
        "REGDNS_" + String(name.uppercased().map { $0 == "-" ? "_" : $0 })
    }

    /// The default as shown in the help.
    package var shownDefault: String? { defaultNote ?? defaultText }

    /// The help text, followed by notes on the default and reloading.
    package var fullHelp: String {
        let shown = shownDefault.map { "default: \($0)" }
        let notes = [shown, isReloadable ? "reloadable" : nil].compactMap { $0 }
        return notes.isEmpty ? help : "\(help) (\(notes.joined(separator: "; ")))"
    }
}
