package import Settings

/// The validated settings of health checks.
package struct HealthConfiguration: Sendable {
    package let targetPolicy: TargetPolicy
    /// The most concurrent probes, or nil to derive that from the open file limit.
    package let concurrency: Int?

    package init(_ values: SettingValues) {
        targetPolicy = TargetPolicy(allowedNetworks: values.list(HealthSettings.targets))
        concurrency = values.value(HealthSettings.concurrency)
    }
}
