import APISupport
import DNSServer
package import FeatureAPI
import RegistryService
import RegistryStore
import ServerRuntime
package import Settings

/// Exports services to other sites, and follows theirs.
package struct SitesFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.sites: SiteSettings.all]

    private let configuration: SiteConfiguration

    package static func adjustDefaults(_ values: inout SettingValues) {
        let datacenter: String = "consul-datacenter"
        guard let site = values.value(SiteSettings.site), values.entry(datacenter)?.origin == .byDefault else { return }
        values.replace(datacenter, by: SettingValues.Entry(text: site, origin: .byDefault))
    }

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        configuration = try SiteConfiguration(values)
        guard !configuration.peers.isEmpty else { return }
        plan.unusedMemory.remove(.siteCopies)
        plan.maxOutgoingSockets.append { [count = configuration.peers.count] _ in count }
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        let unused: [SettingSpec] = configuration.name == nil ? [SiteSettings.export.spec] : []
        return values.noEffectWarnings(unused, because: "--site is not set")
            + RegistryAddresses.warnings(SiteSettings.peers, SiteSettings.peerOptions, values)
            + configuration.warnings
    }

    package func checkFiles(_ values: SettingValues, plan: ServerPlan) throws(UserError) -> [String] {
        try configuration.checkTokens()
        return []
    }

    package func prepare(_ server: Server) throws(UserError) {
        try configuration.checkTokens()
        server.sites = configuration.name.map { PeerSites(local: $0, peers: configuration.peers.map(\.name)) }
    }

    package func start(_ server: Server, _ services: SharedServices) {
        let view: DNSView = services.dns.view
        let api = ExportAPI(
            site: configuration.name, patterns: configuration.exports, registry: server.registry, view: view,
            logger: server.context.logs.logger("sites"), makeDetails: server.makeExportDetails
        ) { [cluster = server.cluster, store = server.externalStore?.store] in
            store?.status.staleSeconds == nil ? cluster?.isolationReason : "this node is out of sync with its store"
        }
        api.addRoutes(to: &server.http.routes)
        server.isExported = { api.exports($0) }
        let peers = PeerSitesPart(configuration, context: server.context, view: view)
        server.http.status.peerSites = { peers.summaries }
        server.add(api)
        server.add(peers)
    }
}
