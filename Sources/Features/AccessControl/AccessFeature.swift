import APISupport
package import CommandSupport
package import DNSServer
package import FeatureAPI
import ServerRuntime
package import Settings

/// Authenticates the clients of all APIs.
package struct AccessFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [
        .access: AccessSettings.all + [RuntimeSettings.insecure.spec], .registry: [AccessSettings.namespaceRate.spec],
    ]
    package static let subcommands: Subcommands = [.security: [TokenCommand.self]]

    package let configuration: AccessConfiguration

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        configuration = try AccessConfiguration(values)
        try AccessConfiguration.refuseOpenListener(plan.http.endpoints, values)
        plan.isOpen = configuration.isOpen
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        AccessConfiguration.warnings(values) + AccessConfiguration.openListenerWarnings(plan.apiListeners, values)
    }

    package func connect(_ server: Server, dns: DNSPart) throws(UserError) {
        let access = try AccessControl(configuration, clock: server.clock, logger: server.context.logs.logger("access"))
        server.access = access
        server.add(access)
    }
}

extension AccessControl: AccessPolicy {}
