import Basics
package import Discovery
package import Settings

/// Discovers the devices that announce themselves on the interfaces in `--catalog-ssdp`.
package struct SSDPDiscovery: DiscoverySource {
    package static let settings = SSDPSettings.settings

    /// How long a device stays in the cluster after the last node that receives its announcements stops.
    private static let leaseMilliseconds: Int64 = 300_000

    private let configuration: SSDPConfiguration

    package init?(_ values: SettingValues, environment: SourceEnvironment) throws(UserError) {
        guard let parsed = try SSDPConfiguration(values) else { return nil }
        configuration = parsed
    }

    package func check() throws(UserError) -> [String] {
        _ = try SSDPURNList(file: configuration.urns, registry: nil)
        return []
    }

    package func makeSource(_ context: SourceContext) throws(UserError) -> RunningSource {
        var rules = SourceRules(source: SSDPDevice.source, node: context.node, lease: Self.leaseMilliseconds)
        // Retry quickly: checking for the interface is cheap, and an operator is waiting for it.
        rules.pauses.longest = 2_000
        // Each relist starts with a search.
        if let search = configuration.search { rules.relist = search.wholeMilliseconds }
        let list = try SSDPURNList(file: configuration.urns, registry: context.registry)
        let catalog = SSDPFeed(configuration, list, clock: context.clock)
        let api = SSDPAPI(list: list, registry: context.registry, writer: context.writer)
        var source = RunningSource(
            follower: context.makeFollower(catalog, rules),
            location: configuration.interfaces?.joined(separator: ", ") ?? "all interfaces")
        source.metrics = { catalog.metrics() }
        source.addRoutes = { api.addRoutes(to: &$0) }
        return source
    }
}
