package import ArgumentParser

/// The subcommands of this module, in the groups and the order of `regdns --help`.
package enum ClientCommands {
    /// Returns the command groups.
    ///
    /// `ready` and `token` read the server's settings, so the executable declares them and passes them in.
    package static func groups(ready: any ParsableCommand.Type, token: any ParsableCommand.Type) -> [CommandGroup] {
        [
            CommandGroup(
                name: "Service",
                subcommands: [
                    AddCommand.self, RunCommand.self, GetCommand.self, ListCommand.self, DeleteCommand.self,
                    WatchCommand.self,
                    LookupCommand.self,
                ]),
            CommandGroup(name: "Traffic", subcommands: [DrainCommand.self, UndrainCommand.self, PolicyCommand.self]),
            CommandGroup(
                name: "Definition",
                subcommands: [DefineCommand.self, DescribeCommand.self, DefinitionsCommand.self, UndefineCommand.self]),
            CommandGroup(
                name: "Monitoring", subcommands: [StatusCommand.self, ready, TopCommand.self, MembersCommand.self]),
            CommandGroup(
                name: "Data",
                subcommands: [
                    BackupCommand.self, RestoreCommand.self, ExportCommand.self, ImportCommand.self, CacheCommand.self,
                ]),
            CommandGroup(name: "Security", subcommands: [KeygenCommand.self, token, KeysCommand.self]),
        ]
    }
}
