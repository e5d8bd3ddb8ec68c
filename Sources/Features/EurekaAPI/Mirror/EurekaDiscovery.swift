package import Discovery
package import Settings

/// Mirrors the instances of the Eureka servers in `--catalog-eureka`.
package struct EurekaDiscovery: DiscoverySource {
    static let flags = RegistryAddresses.Flags(
        "catalog-eureka", product: "Eureka", variables: [DropInVariable("A8_EUREKA_URL")],
        help: "Mirror the instances of this Eureka server. Further URLs are used for failover.")
    static let interval = Setting(
        "catalog-eureka-interval", "DURATION", .duration, default: "30s",
        help: "Interval between polls of Eureka.")
    package static let settings = [flags.urls.spec] + flags.others + [interval.spec]

    private let addresses: RegistryAddresses
    private let interval: Duration

    package init?(_ values: SettingValues, environment: SourceEnvironment) throws(UserError) {
        let example = "http://eureka.example:8761/eureka"
        guard let addresses = try RegistryAddresses(Self.flags, values, example: example) else {
            return nil
        }
        self.addresses = addresses
        interval = values.value(Self.interval) ?? .seconds(30)
        guard interval >= .milliseconds(100) else {
            throw UserError(
                what: values.location(of: Self.interval.spec.name),
                why: "the interval is too short", remedy: "use 100ms or more")
        }
    }

    package func makeSource(_ context: SourceContext) -> RunningSource {
        let servers = RegistryServers(addresses, maxConcurrentRequests: 1, logger: context.logger)
        let catalog = EurekaFeed(servers, interval: interval, clock: context.clock)
        return context.makeMirror(catalog, name: EurekaInstance.origin, addresses: addresses)
    }
}
