import DNSServer
package import FeatureAPI
package import Settings
import SignedResponses

/// Signs responses.
package struct DNSSECFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.dns: DNSSECSettings.all]

    package static func adjustDefaults(_ values: inout SettingValues) { values = values.withSkyDNSDenialDefault() }

    package let configuration: DNSSECConfiguration

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        configuration = DNSSECConfiguration(values, domains: plan.servedDomains, zoneFileApexes: plan.zoneFileApexes)
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        DNSSECConfiguration.warnings(values)
    }

    package func checkFiles(_ values: SettingValues, plan: ServerPlan) throws(UserError) -> [String] {
        try configuration.checkFiles()
    }

    package func start(_ server: Server, _ services: SharedServices) throws(UserError) {
        let part = try DNSSECPart(configuration, context: server.context)
        services.dns.view.use(signer: part.signer)
        server.add(part, .zones)
    }
}
