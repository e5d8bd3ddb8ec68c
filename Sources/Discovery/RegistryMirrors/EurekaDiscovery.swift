/// The settings of `--catalog-eureka`.
enum EurekaCatalogSettings {
    static let flags = RegistryAddresses.Flags(
        "catalog-eureka", product: "Eureka", variables: [DropInVariable("A8_EUREKA_URL")],
        help: "Mirror the instances of this Eureka server. Further URLs are used for failover.")
    static let interval = Setting(
        "catalog-eureka-interval", "DURATION", .duration, default: "30s",
        help: "Interval between polls of Eureka.")

    static let all: [SettingSpec] = [flags.urls.spec] + others
    /// The settings that have no effect without a server URL.
    static let others = flags.others + [interval.spec]
}

/// The validated settings of the Eureka source.
struct EurekaCatalogConfiguration: Sendable {
    let addresses: RegistryAddresses
    let interval: Duration

    /// Returns nil if no Eureka server is configured.
    init?(_ values: SettingValues) throws(UserError) {
        let example = "http://eureka.example:8761/eureka"
        guard let addresses = try RegistryAddresses(EurekaCatalogSettings.flags, values, example: example) else {
            return nil
        }
        self.addresses = addresses
        interval = values.value(EurekaCatalogSettings.interval) ?? .seconds(30)
        guard interval >= .milliseconds(100) else {
            throw UserError(
                what: values.place(EurekaCatalogSettings.interval.spec.name),
                why: "the interval is too short", remedy: "use 100ms or more")
        }
    }
}
