/// A setting together with the parser for its values.
package struct Setting<Value: Sendable>: Sendable {
    package let spec: SettingSpec
    package let form: ValueParser<Value>

    package init(
        _ name: String, _ placeholder: String, _ form: ValueParser<Value>, default defaultText: String? = nil,
        note: String? = nil, list: Bool = false, secret: Bool = false, reloadable: Bool = false,
        canBeOff: Bool = false, createsPath: Bool = false,
        missingTrait: String? = nil, variables: [DropInVariable] = [], help: String
    ) {
        self.form = form
        spec = SettingSpec(
            name: name, placeholder: placeholder, isBoolean: Value.self == Bool.self, help: help,
            defaultText: defaultText, defaultNote: note, isList: list, isSecret: secret, isReloadable: reloadable,
            canBeOff: canBeOff || (defaultText == "off" && Value.self != Bool.self), createsPath: createsPath,
            missingTrait: missingTrait, variables: variables,
            noun: form.noun,
            example: form.example, accepts: { form.read($0) != nil }, diagnose: form.diagnose)
    }
}
