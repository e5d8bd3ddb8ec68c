package import CommandSupport
package import FeatureAPI
package import Settings

/// The subcommands for the native HTTP API. It adds nothing to the server.
package struct ClientFeature: Feature {
    package static let subcommands: Subcommands = [
        .service: [
            AddCommand.self, RunCommand.self, GetCommand.self, ListCommand.self, DeleteCommand.self, WatchCommand.self,
            LookupCommand.self,
        ],
        .traffic: [SetCommand.self, DrainCommand.self, UndrainCommand.self, PolicyCommand.self],
        .definition: [DefineCommand.self, DescribeCommand.self, DefinitionsCommand.self, UndefineCommand.self],
        .monitoring: [StatusCommand.self, DoctorCommand.self, TopCommand.self],
        .data: [NamespacesCommand.self],
    ]

    package init(_ values: SettingValues, plan: inout ServerPlan) {}
}
