import Basics
package import DNSWire

extension SettingValues {
    /// Parses a setting as a domain name. Returns nil if it is not set.
    package func domainName(_ setting: Setting<String>) throws(UserError) -> OwnerName? {
        guard let text = value(setting) else { return nil }
        return try Self.domainName(text, location: location(of: setting.spec.name))
    }

    /// Parses a domain name. `location` names its setting in errors.
    package static func domainName(_ text: String, location: String) throws(UserError) -> OwnerName {
        // DNS allows any byte in a label, but these come from a mistyped list or from quotes that were not removed.
        if let stray = text.first(where: { $0.isWhitespace || ",;\"'".contains($0) }) {
            let found = stray.isWhitespace ? "a space" : ",;".contains(stray) ? "'\(stray)'" : "a quotation mark"
            throw UserError(
                what: location, why: "\(PlainText.quoted(text)) is not a domain name: it contains \(found)",
                remedy: "use a name such as skydns.local, and separate the values of a list with commas")
        }
        guard !["true", "false"].contains(text.lowercased()) else {
            throw UserError(
                what: location, why: "\(PlainText.quoted(text)) is a boolean, not a domain name",
                remedy: "use a name such as skydns.local, or remove this setting")
        }
        do {
            return try OwnerName(text)
        } catch {
            throw UserError(
                what: location, why: "\(PlainText.quoted(text)) is not a domain name: \(error)",
                remedy: "use a name such as skydns.local")
        }
    }
}
