import ArgumentParser
import CommandSupport
import JSON
import ServerRuntime

/// `regdns definitions`: lists all service definitions.
struct DefinitionsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "definitions", abstract: "List all service definitions.",
        usage: "regdns definitions [<options>]",
        discussion: CommandHelp.discussion(examples: "regdns definitions"))

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let definitions = try await client.api().definitions()
        client.format.print(table: DefinitionReport.table(definitions), json: .object(definitions))
        if definitions.isEmpty, client.format == .table {
            StandardStreams.printError("regdns: no services are defined; add one with 'regdns define SERVICE FILE'")
        }
    }
}
