import Basics

/// Handles boolean words in settings whose value is an address, a name or a path.
///
/// YAML 1.1 tools such as Ansible read an unquoted `off` as a boolean and write it back as `false`. That must still
/// turn the feature off, and must never become a file name, a domain or a host.
enum OffSwitch {
    /// The text with `false` and `no` replaced by `off`, if the setting can be turned off.
    static func normalized(_ text: String, for spec: SettingSpec) -> String {
        spec.canBeOff && boolean(text) == false ? "off" : text
    }

    /// Rejects a value that is well formed but would be misread. `location` names the setting in the error.
    static func check(_ text: String, for spec: SettingSpec, location: String) throws(UserError) {
        let why = "\(PlainText.quoted(text)) is a boolean"
        if spec.canBeOff, boolean(text) == true {
            throw UserError(what: location, why: why, remedy: "use \(spec.placeholder), or off")
        }
        guard spec.createsPath else { return }
        if boolean(text) != nil {
            throw UserError(
                what: location, why: why + ", not a path", remedy: "remove this setting, or write it as ./\(text)")
        }
        if text.hasPrefix("~/") {
            throw UserError(what: location, why: "regdns does not expand ~ in paths", remedy: "use an absolute path")
        }
    }

    private static func boolean(_ text: String) -> Bool? {
        // Single letters and digits can be names.
        text.count > 1 ? ValueParser<Bool>.boolean.read(text) : nil
    }
}
