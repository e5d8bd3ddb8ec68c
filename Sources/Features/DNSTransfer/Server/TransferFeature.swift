import DNSServer
package import FeatureAPI
import RegistryService
import ServerRuntime
package import Settings
import TSIG

/// Serves zone transfers and notifies secondaries.
package struct TransferFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.dns: TransferSettings.all]

    private let configuration: TransferConfiguration

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        configuration = try TransferConfiguration(values)
        guard configuration.isEnabled else { return }
        plan.unusedMemory.remove(.transferJournal)
        plan.registryCopies.insert(.zoneSnapshots)
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] { configuration.warnings(values) }

    package func checkFiles(_ values: SettingValues, plan: ServerPlan) throws(UserError) -> [String] {
        try configuration.checkKeys()
        return []
    }

    package func start(_ server: Server, _ services: SharedServices) throws(UserError) {
        var peers: TransferEnvironment.Peers = server.plan.store.isExternal ? .externalStore : .none
        if let cluster = server.cluster {
            peers = .gossip(marker: cluster.revisionMarker, exchange: { cluster.exchangeZoneSerials($0) })
        }
        let environment = TransferEnvironment(
            peers: peers, dataDirectory: server.storage?.directory, listen: server.plan.dns.listen)
        let part = try TransferPart(
            configuration, context: server.context, server: services.dns, keyring: server.tsigKeyring,
            environment: environment, clock: server.clock)
        server.publishSerial = { await part.publishSerial(of: $0) }
        server.add(part, .zones)
    }
}
