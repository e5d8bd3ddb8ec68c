package import ArgumentParser
package import Settings

/// The headings of `regdns --help`, in order.
package enum CommandHeading: String, CaseIterable, Sendable {
    case server = "Server"
    case service = "Service"
    case traffic = "Traffic"
    case definition = "Definition"
    case monitoring = "Monitoring"
    case data = "Data"
    case security = "Security"
}

/// Subcommands, by their heading in `regdns --help`.
package typealias Subcommands = [CommandHeading: [any ParsableCommand.Type]]

/// A subcommand that reads the server's configuration, so it needs the settings of all features.
package protocol ServerSettingsCommand: ParsableCommand {
    func run(table: SettingTable) async throws
}
