import APISupport
import RegistryStore

/// The indexes that let the lists of services, nodes and checks avoid reading every instance.
///
/// They are separate, so that one that is too large for its memory, such as the nodes of a registry with an address for
/// each instance, slows down only the lists that are equally large.
struct CatalogSummary: Sendable {
    let services: LazyIndex<ServiceTags>
    let nodeNames: LazyIndex<NodeNames>
    let nodeInstances: LazyIndex<NodeInstances>
    private let checked: LazyIndex<CheckedEntries>
    private let failing: LazyIndex<CheckedEntries>

    init(of registry: Registry, in memory: IndexMemory) {
        services = LazyIndex(ServiceTags(registry), of: registry, in: memory)
        nodeNames = LazyIndex(NodeNames(), of: registry, in: memory)
        nodeInstances = LazyIndex(NodeInstances(registry), of: registry, in: memory)
        checked = LazyIndex(CheckedEntries(onlyFailing: false), of: registry, in: memory)
        failing = LazyIndex(CheckedEntries(onlyFailing: true), of: registry, in: memory)
    }

    /// Returns the entries that may have a check in a state of `health/state`.
    func entries(inState state: String) -> LazyIndex<CheckedEntries> {
        state == "any" || state == "passing" ? checked : failing
    }
}
