extension SettingValues {
    /// The password in the file that the setting names; nil if the setting is not given.
    func storePassword(_ setting: Setting<String> = StoreSettings.passwordFile) throws(UserError) -> String? {
        let file = SecretFile(setting, self, remedy: "name a file that holds the password alone")
        return try file.map { file throws(UserError) in String(decoding: try file.read(), as: UTF8.self) }
    }
}
