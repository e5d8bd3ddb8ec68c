package import Settings

/// The settings that limit leases and the size of a namespace.
package enum RegistrySettings {
    package static let leaseDefault = Setting(
        "lease-default", "DURATION", .duration, default: "30s", reloadable: true,
        variables: [DropInVariable("A8_DEFAULT_TTL")],
        help: "Lease of an instance that registers over HTTP without requesting one. It may be outside the minimum "
            + "and maximum.")
    package static let minLease = Setting(
        "lease-min", "DURATION", .duration, default: "10s", reloadable: true, variables: [DropInVariable("A8_MIN_TTL")],
        help: "Minimum lease that an instance can request over HTTP.")
    package static let maxLease = Setting(
        "lease-max", "DURATION", .duration, default: "10m", reloadable: true, variables: [DropInVariable("A8_MAX_TTL")],
        help: "Maximum lease that an instance can request over HTTP.")
    package static let namespaceCapacity = Setting(
        "namespace-capacity", "N", .integer(-1...Int.max), default: "-1",
        reloadable: true, variables: [DropInVariable("A8_NAMESPACE_CAPACITY")],
        help: "Maximum instances per namespace; applies separately to definitions, policies, plain keys and dynamic "
            + "records. -1 means no limit.")

    package static let all = [leaseDefault.spec, minLease.spec, maxLease.spec, namespaceCapacity.spec]
}
