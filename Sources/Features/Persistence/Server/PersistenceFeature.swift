package import FeatureAPI
import RegistryService
package import RegistryStore
import ServerRuntime
package import Settings

/// Keeps the registry in the data directory.
package struct PersistenceFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.storage: PersistenceSettings.all]

    /// Nil if the registry is not persisted.
    private let configuration: DataConfiguration?

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        plan.dataDirectory = values.value(PersistenceSettings.dataDirectory)
        configuration = plan.store.isExternal ? nil : try DataConfiguration(values)
        guard let configuration else { return }
        plan.storageLocation = "in \(configuration.directory), sync \(configuration.sync.rawValue)"
        plan.unusedMemory.remove(.journal)
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        DataConfiguration.warnings(values, externalStore: plan.hasHistory ? nil : plan.store.externalName)
    }

    package func prepare(_ server: Server) throws(UserError) {
        guard let configuration else { return }
        let data = try DataService(
            configuration, registry: server.registry, memory: server.context.memory, clock: server.clock,
            isGossipNode: server.plan.gossipAddress != nil, logger: server.context.logs.logger("data"))
        server.storage = data
        server.add(data, .storage)
    }
}

extension DataService: LocalStorage {
    package var directory: String { settings.directory }
    package var isNew: Bool { start.metadata.node == nil }
    package var wasDamaged: Bool { !start.isIntact }
    package var durability: any RegistryDurability { persister }

    package func saveDiscarded(_ entries: [DurableEntry]) throws -> String {
        try persister.directory.saveDiscarded(entries)
    }
}
