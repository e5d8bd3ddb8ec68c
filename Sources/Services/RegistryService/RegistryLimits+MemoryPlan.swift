package import RegistryStore
package import ServerRuntime

extension RegistryLimits {
    /// Creates the default limits, lowered to the registry's shares of a memory plan.
    package init(_ plan: MemoryPlan) {
        self.init()
        guard plan.limit != nil else { return }
        ceilings = MemoryCeilings(dividing: plan.registryBytes)
        feedBytes = plan.bytes(for: .history)
        tombstoneBytes = plan.bytes(for: .tombstones)
        journalBytes = plan.bytes(for: .journal)
        bulkLoadBytes = plan.bytes(for: .sync)
    }
}
