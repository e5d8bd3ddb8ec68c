import Basics
package import RegistryStore
package import Settings

/// The limits on leases and on the size of a namespace.
package struct RegistryConfiguration: Sendable {
    package let leaseDefault: Duration
    package let minLease: Duration
    package let maxLease: Duration
    /// The maximum number of instances in a namespace, or -1 for no limit.
    package let namespaceCapacity: Int

    package init(_ values: SettingValues) throws(UserError) {
        leaseDefault = values.value(RegistrySettings.leaseDefault) ?? .seconds(30)
        minLease = values.value(RegistrySettings.minLease) ?? .seconds(10)
        maxLease = values.value(RegistrySettings.maxLease) ?? .seconds(600)
        namespaceCapacity = values.value(RegistrySettings.namespaceCapacity) ?? -1
        for (name, lease) in [("lease-min", minLease), ("lease-default", leaseDefault), ("lease-max", maxLease)]
        where lease < .milliseconds(1) {
            throw UserError(
                what: values.location(of: name),
                why: "a lease of \(DurationText.format(lease)) would expire immediately",
                remedy: "use a longer duration, such as 30s")
        }
        guard minLease <= maxLease else {
            let (shortest, longest) = (DurationText.format(minLease), DurationText.format(maxLease))
            let isMinExplicit = values.entry("lease-min")?.origin != .byDefault
            throw UserError(
                what: values.location(of: isMinExplicit ? "lease-min" : "lease-max"),
                why: isMinExplicit
                    ? "\(shortest) is longer than the maximum lease, \(longest)"
                    : "\(longest) is shorter than the minimum lease, \(shortest)",
                remedy: "lower --lease-min or raise --lease-max")
        }
    }

    /// The default, minimum and maximum lease of instances registered through the HTTP APIs.
    package var leaseBounds: LeasePolicy.Bounds {
        LeasePolicy.Bounds(
            defaultMilliseconds: leaseDefault.wholeMilliseconds, minMilliseconds: minLease.wholeMilliseconds,
            maxMilliseconds: maxLease.wholeMilliseconds)
    }
}
