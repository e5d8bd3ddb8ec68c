import APISupport
import DNSServer
package import FeatureAPI
import RegistryStore
package import Settings

/// The feature that runs one kind of source.
package struct SourceFeature<Source: DiscoverySource>: Feature {
    package static var settings: [SettingHeading: [SettingSpec]] { [.discovery: Source.settings] }

    /// Nil if the source is disabled.
    package let source: Source?

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        let namespaces: Set<Namespace>? = plan.isOpen ? Set(plan.dns.tenants.all.map(\.namespace)) : nil
        source = try Source(
            values, environment: SourceEnvironment(hostName: plan.hostName, reachableNamespaces: namespaces))
        if let addresses = source?.hostAddresses { plan.hostAddresses += addresses }
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        if let source { return source.warnings }
        guard let enabling = Source.settings.first else { return [] }
        let borrowed: [String] = plan.borrowedSettings.map(\.name)
        return values.noEffectWarnings(
            Source.settings.dropFirst().filter { !borrowed.contains($0.name) }, because: "--\(enabling.name) is not set"
        )
    }

    package func checkFiles(_ values: SettingValues, plan: ServerPlan) throws(UserError) -> [String] {
        try source?.check() ?? []
    }

    package func start(_ server: Server, _ services: SharedServices) throws(UserError) {
        guard let running = try source?.makeSource(SourceContext(server, services)) else { return }
        running.addRoutes(&server.http.routes)
        if let part = server[DiscoveryPart.self] { return part.add(running) }
        let part = DiscoveryPart()
        part.add(running)
        server[DiscoveryPart.self] = part
        server.http.status.sources = { part.summaries }
        server.add(part, .writers)
    }
}
