package import CommandSupport
package import FeatureAPI
import History
import RegistryService
package import Settings

/// Serves apply, export, import, backup, restore and undo.
package struct BackupFeature: Feature {
    package static let subcommands: Subcommands = [
        .data: [
            ApplyCommand.self, UndoCommand.self, BackupCommand.self, RestoreCommand.self, ExportCommand.self,
            ImportCommand.self,
        ]
    ]

    package init(_ values: SettingValues, plan: inout ServerPlan) {}

    package func start(_ server: Server, _ services: SharedServices) {
        let api = BackupAPI(
            registry: server.registry, writer: services.writer, health: services.health, leases: server.leases,
            clock: server.clock, isOpen: server.plan.isOpen, sections: server.backupSections,
            scopeRules: server.http.scopeRules, externalKeys: server.externalKeys,
            externalStore: server.externalStore?.store
        )
        api.addRoutes(to: &server.http.routes)
        ApplyAPI(api: api).addRoutes(to: &server.http.routes)
        server[ChangeHistory.self].map { UndoAPI(api: api, history: $0) }?.addRoutes(to: &server.http.routes)
        // Room for the largest value of the store, even if JSON has to escape every byte.
        server.http.bodyLimits[BackupAPI.importPath] = 10 << 20
        server.http.bodyLimits[BackupAPI.restorePath] = RestoreOperation.bodyLimit
        server.http.bodyLimits[ApplyAPI.path] = ApplyAPI.bodyLimit
    }
}
