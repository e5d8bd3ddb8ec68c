package import RegistryStore
package import ServerRuntime
package import Settings

/// Applies reloaded settings for lease durations and namespace capacity.
package struct RegistrySettingsPart: ServerPart {
    private let registry: Registry
    private let leases: LeasePolicy

    package init(registry: Registry, leases: LeasePolicy) {
        self.registry = registry
        self.leases = leases
    }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard
            change.concerns(
                RegistrySettings.leaseDefault.spec, RegistrySettings.minLease.spec, RegistrySettings.maxLease.spec,
                RegistrySettings.namespaceCapacity.spec)
        else { return nil }
        let configuration = try RegistryConfiguration(change.values)
        return { [registry, leases] in
            leases.use(configuration.leaseBounds)
            registry.setNamespaceCapacity(configuration.namespaceCapacity)
        }
    }
}
