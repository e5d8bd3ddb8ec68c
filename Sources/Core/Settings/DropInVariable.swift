/// An environment variable of a program that regdns replaces, mapped to a setting. `REGDNS_` variables override it.
package struct DropInVariable: Sendable {
    package let name: String
    /// Converts the variable's value, possibly using other variables, to the setting's value. Returns nil to leave the
    /// setting unset.
    let translate: @Sendable (_ text: String, _ environment: [String: String]) -> String?
    /// Whether the variable holds a secret directly, while the setting names a file that holds it.
    package let isSecret: Bool
    /// Whether an invalid value is ignored with a warning, as the original program ignores it. Otherwise it is an
    /// error.
    let isLenient: Bool

    package init(_ name: String, lenient: Bool = false, translate: @escaping @Sendable (String) -> String? = { $0 }) {
        self.init(name, lenient: lenient) { text, _ in translate(text) }
    }

    package init(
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
        translate = { _, _ in Self.location(ofSecret: name) }
        isSecret = true
        isLenient = false
    }

    /// Creates a variable that holds the secret that would otherwise be in the setting's file.
    package static func secret(_ name: String) -> DropInVariable { DropInVariable(secret: name) }

    /// Returns the pseudo-path, `$NAME`, that represents such a variable in the setting's value.
    package static func location(ofSecret name: String) -> String { "$" + name }
}
