package import FeatureAPI
import RegistryStore
package import Settings

/// Verifies and signs messages with the keys that updates and transfers use.
package struct TSIGFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.dns: TSIGSettings.all]

    private let configuration: TSIGConfiguration

    package init(_ values: SettingValues, plan: inout ServerPlan) { configuration = TSIGConfiguration(values) }

    package func start(_ server: Server, _ services: SharedServices) throws(UserError) {
        let part = try TSIGPart(configuration, context: server.context, server: services.dns) {
            [clock = server.clock] in clock.unixMilliseconds() / 1000
        }
        server[TSIGKeyring.self] = part.keyring
        server.add(part, .zones)
    }
}

extension Server {
    /// The keys of `TSIGFeature`, which must precede its users in the list of features.
    package var tsigKeyring: TSIGKeyring {
        guard let keyring = self[TSIGKeyring.self] else { preconditionFailure("TSIGFeature has not started") }
        return keyring
    }
}
