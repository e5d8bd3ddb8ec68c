import ServerRuntime
package import Settings

/// The validated settings of health checks.
package struct HealthConfiguration: Sendable {
    package let targetPolicy: TargetPolicy
    /// The most concurrent probes, or nil to derive that from the open file limit.
    package let concurrency: Int?

    /// The most concurrent probes that the open file limit allows. The listeners leave this many descriptors free.
    package var probeSlots: Int { concurrency.map(ProcessLimits.shareOfOpenFiles) ?? CheckScheduler.defaultSlots }

    package init(_ values: SettingValues) {
        targetPolicy = TargetPolicy(allowedNetworks: values.list(HealthSettings.targets), machineAddresses: .interfaces)
        concurrency = values.value(HealthSettings.concurrency)
    }
}
