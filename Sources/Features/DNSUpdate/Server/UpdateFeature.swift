package import FeatureAPI
package import Settings
import TSIG

/// Accepts dynamic updates.
package struct UpdateFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.dns: UpdateSettings.all]

    private let configuration: UpdateConfiguration

    package init(_ values: SettingValues, plan: inout ServerPlan) { configuration = UpdateConfiguration(values) }

    package func checkFiles(_ values: SettingValues, plan: ServerPlan) throws(UserError) -> [String] {
        try configuration.check(keys: TSIGConfiguration(values).loadKeys())
        return []
    }

    package func start(_ server: Server, _ services: SharedServices) throws(UserError) {
        let part = try UpdatePart(
            configuration, context: server.context, server: services.dns, keyring: server.tsigKeyring,
            registry: server.registry, writer: services.writer, clock: server.clock,
            publishSerial: server.publishSerial)
        server.add(part, .zones)
    }
}
