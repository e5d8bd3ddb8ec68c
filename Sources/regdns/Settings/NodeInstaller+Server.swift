import FeatureAPI
import NodeSetup
import Persistence
import Settings

extension NodeInstaller {
    /// Connects `init` and `join` to the settings of all features.
    init(_ options: SetupOptions, settings: SettingOptions) throws(UserError) {
        // `REGDNS_CONFIG` may name the very file that is to be written, and other programs' variables may hold secrets.
        let environment: [String: String] = ProcessEnvironment.environment.filter { $0.key.hasPrefix("REGDNS_") }
        let file = try settings.config.map { path throws(UserError) in try SettingsFile(path: path, table: .server) }
        try self.init(
            options,
            given: SettingValues(.server, flags: settings.providedValues, environment: environment, file: file),
            server: ServerSupport(table: .server, validate: Self.validate, countEntries: DataDirectory.countEntries))
    }

    private static func validate(_ values: SettingValues) throws(UserError) -> [String] {
        var values: SettingValues = values
        values.adjustDefaults()
        let settings = try ServeSettings(values, hostName: ProcessEnvironment.hostName)
        return settings.warnings + (try settings.checkFiles(values))
    }
}
