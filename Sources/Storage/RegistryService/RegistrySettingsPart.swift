import HTTPServer
import RegistryStore

/// Applies reloaded settings for lease durations and namespace capacity.
struct RegistrySettingsPart: ServerPart {
    let registry: Registry
    let leases: LeasePolicy

    func prepare(_ change: SettingChange) -> SettingChange.Step? {
        guard
            change.concerns(
                RegistrySettings.leaseDefault.spec, RegistrySettings.leaseMin.spec, RegistrySettings.leaseMax.spec,
                RegistrySettings.namespaceCapacity.spec)
        else { return nil }
        return { [registry, leases] in
            leases.use(change.settings.leaseBounds)
            registry.setNamespaceCapacity(change.settings.namespaceCapacity)
        }
    }
}

extension ServeSettings {
    /// The default, minimum and maximum lease of instances registered through the HTTP APIs.
    var leaseBounds: LeasePolicy.Bounds {
        LeasePolicy.Bounds(
            usual: leaseDefault.wholeMilliseconds, shortest: leaseMin.wholeMilliseconds,
            longest: leaseMax.wholeMilliseconds)
    }
}
