import Basics
import Catalogs
import NIOHTTP1

/// Creates the sources that mirror external registries.
extension SourceFactory {
    /// How long, in milliseconds, mirrored instances stay in the cluster after the last node that mirrors them stops.
    private static let registryLease: Int64 = 90_000
    /// The maximum size of a response, in bytes.
    private static let maxResponseBytes = 256 << 20

    func eureka() throws(UserError) -> CatalogsPart.Source? {
        guard let choice = settings.eureka else { return nil }
        let servers = RegistryServers(
            choice.addresses, bodyMax: Self.maxResponseBytes, maxConcurrentRequests: 1, logger: logs.logger("catalogs"))
        return mirror(
            EurekaCatalog(servers, interval: choice.interval, clock: clock), "eureka", choice.addresses)
    }

    func consul() throws(UserError) -> CatalogsPart.Source? {
        guard let choice = settings.consul else { return nil }
        let servers = RegistryServers(
            choice.addresses, headers: choice.token.map { ["X-Consul-Token": $0] } ?? [:],
            bodyMax: Self.maxResponseBytes,
            maxConcurrentRequests: ConsulCatalog.maxConcurrentRequests, logger: logs.logger("catalogs"))
        return mirror(ConsulCatalog(servers, clock: clock), "consul", choice.addresses)
    }

    private func mirror(
        _ source: some CatalogSource, _ kind: String, _ addresses: RegistryAddresses
    ) -> CatalogsPart.Source {
        let rules = CatalogRules(
            source: kind, node: settings.node, scope: .shared(addresses.name), lease: Self.registryLease)
        let logger = logs.logger("catalogs")
        return CatalogsPart.Source(
            follower: follow(source, rules), place: addresses.place, reload: { addresses.tls?.reload(logger) })
    }
}
