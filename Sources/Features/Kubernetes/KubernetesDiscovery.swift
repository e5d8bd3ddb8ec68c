import DNSServer
package import Discovery
package import Settings

/// Discovers the services of the Kubernetes cluster in `--catalog-kubernetes`.
package struct KubernetesDiscovery: DiscoverySource {
    package static let settings = KubernetesSettings.all

    /// How long instances stay after the last node that watches the Kubernetes cluster stops.
    private static let leaseMilliseconds: Int64 = 600_000

    private let configuration: KubernetesConfiguration

    package init?(_ values: SettingValues, environment: SourceEnvironment) throws(UserError) {
        guard let parsed = try KubernetesConfiguration(values) else { return nil }
        configuration = parsed
    }

    package var warnings: [String] { configuration.access.warnings }

    package func makeSource(_ context: SourceContext) -> RunningSource {
        var rules = SourceRules(
            source: "kubernetes", node: context.node, scope: .shared(configuration.scope),
            lease: Self.leaseMilliseconds)
        // Watches should miss nothing. An hourly list catches anything that an API server bug would hide.
        rules.relist = 3_600_000
        rules.hasIDSuffixes = true
        let catalog = KubernetesFeed(configuration, clock: context.clock) { [view = context.view] in
            view.setKubernetesService($0.name, namespace: $0.namespace, exists: $1)
        }
        let initialLoad = context.beginInitialLoad(of: configuration.scope)
        var source = RunningSource(
            follower: context.makeFollower(catalog, rules, initialLoad: initialLoad),
            location: configuration.access.description)
        source.credentials = { [access = configuration.access] in access.certificates }
        return source
    }
}
