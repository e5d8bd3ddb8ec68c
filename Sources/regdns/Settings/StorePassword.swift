extension SettingValues {
    /// The password in the file that the setting names; nil if the setting is not given.
    func storePassword(_ setting: Setting<String> = StoreSettings.passwordFile) throws(UserError) -> String? {
        let file = SecretFile(setting, self, remedy: "specify a file that contains only the password")
        guard let file else { return nil }
        guard let password = String(validating: try file.read(), as: UTF8.self) else {
            throw file.error("is not valid UTF-8")
        }
        return password
    }
}
