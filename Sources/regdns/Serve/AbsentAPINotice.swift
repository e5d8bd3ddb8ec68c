import APISupport
import FeatureAPI
import Logging
import RegistryStore
import ServerRuntime

/// Warns about stored instances that depend on an API which this build lacks.
struct AbsentAPINotice: ServerPart {
    let statusWarnings: [String]

    /// Create it before the node joins, because its peers may already have removed its services.
    init(_ api: StoredAPI, in registry: Registry, plan: ServerPlan, logger: Logger) {
        let snapshot: RegistrySnapshot = registry.snapshot()
        let entries: [Entry] = snapshot.namespaces.flatMap { namespace in
            snapshot.entries(in: namespace).filter { $0.instance?.origin == api.origin }
        }
        let cause: String = "this build lacks the \(api.name) API"
        let checked: Int = entries.count { $0.health != nil }
        if checked > 0 {
            logger.warning(
                "\(cause), so this node does not run the checks of its stored instances",
                metadata: ["count": "\(checked)"])
        }
        let own: Int = entries.count { $0.indexedID.map(NodeServiceID.node(of:)) == registry.node }
        let removal: String =
            "\(cause), so peers that have it remove the services of this node's former agent (\(own)); "
            + "register them with another agent"
        statusWarnings = own > 0 && plan.gossipAddress != nil ? [removal] : []
        for warning in statusWarnings { logger.warning("\(warning)") }
    }
}
