package import Discovery
import HTTPClient
import HealthChecks
import Metrics
import RegistryStore
package import Settings

/// Discovers the containers of the Docker or Podman engine in `--catalog-docker`.
package struct DockerDiscovery: DiscoverySource {
    package static let settings = DockerSettings.settings

    private let configuration: DockerSourceConfiguration

    package init?(_ values: SettingValues, environment: SourceEnvironment) throws(UserError) {
        guard let parsed = try DockerSourceConfiguration(values, hostName: environment.hostName) else { return nil }
        configuration = parsed
    }

    /// An engine that is reached over TCP may be on another machine.
    package var hostAddresses: [String] {
        guard configuration.origin.socketPath != nil else { return [] }
        return [configuration.containers.address, configuration.hostAddress].compactMap(\.self)
    }

    package func makeSource(_ context: SourceContext) -> RunningSource {
        var rules = SourceRules(source: "docker", node: context.node, lease: configuration.lease)
        rules.renewal = configuration.renewal
        rules.relist = configuration.relist
        rules.check = min(rules.check, configuration.renewal)
        if configuration.cleansUp {
            rules.replaces = { [node = context.node] in configuration.containers.leftovers($0, node: node) }
        }
        let checks = ContainerChecks(running: context.health.checks, clock: context.clock) {
            [registry = context.registry] id in
            registry.entry(namespace: .default, id: id)?.instance
        } willDeregister: { [registry = context.registry, monitor = context.health.downServices] id in
            if let entry = registry.entry(namespace: .default, id: id) { monitor.report(entry, cause: .check) }
        }
        let catalog = DockerFeed(configuration.served(at: context.address), clock: context.clock, checks: checks)
        var source = RunningSource(follower: context.makeFollower(catalog, rules), location: "\(configuration.origin)")
        source.reload = { [logger = context.logger] in configuration.tls?.reload(logger) }
        source.credentials = { configuration.tls?.credentials ?? [] }
        source.metrics = {
            [
                .gauge("regdns_catalog_checks", "Container health checks run by this node.", checks.count)
            ]
        }
        return source
    }
}
