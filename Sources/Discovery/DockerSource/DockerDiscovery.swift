import Catalogs
import HTTPServer
import RegistryStore

extension SourceFactory {
    func docker() throws(UserError) -> CatalogsPart.Source? {
        guard let docker = settings.docker else { return nil }
        var rules = CatalogRules(source: "docker", node: settings.node, lease: docker.lease)
        rules.renewal = docker.renewal
        rules.relist = docker.relist
        rules.check = min(rules.check, docker.renewal)
        if docker.cleansUp {
            rules.replaces = { [node = settings.node] in docker.containers.leftovers($0, node: node) }
        }
        let logger = logs.logger("catalogs")
        let checks = ContainerChecks { [registry] id in
            registry.entry(namespace: .default, id: id)?.instance?.isAnswering ?? false
        }
        return CatalogsPart.Source(
            follower: follow(DockerCatalog(docker, clock: clock, checks: checks), rules), place: "\(docker.origin)",
            checks: checks, reload: { docker.tls?.reload(logger) },
            metrics: {
                [
                    MetricFamily(
                        "regdns_catalog_checks", .gauge, help: "Container health checks run by this node.",
                        value: checks.count)
                ]
            })
    }
}
