package import DNSServer
package import FeatureAPI
package import Settings

/// Serves hosts files and applies blocklists.
package struct HostsFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.dns: HostsSettings.all]

    private let configuration: HostsConfiguration

    package init(_ values: SettingValues, plan: inout ServerPlan) { configuration = HostsConfiguration(values) }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        configuration.warnings(isForwardingOff: plan.isForwardingOff)
    }

    package func checkFiles(_ values: SettingValues, plan: ServerPlan) throws(UserError) -> [String] {
        try configuration.checkFiles()
    }

    package func connect(_ server: Server, dns: DNSPart) {
        server.add(HostsPart(configuration, context: server.context, server: dns.server))
    }
}
