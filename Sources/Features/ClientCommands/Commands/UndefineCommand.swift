import ArgumentParser
import CommandSupport
import JSON
import Settings

/// `regdns undefine`: deletes the definition of a service.
struct UndefineCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "undefine", abstract: "Delete the definition of a service.",
        usage: "regdns undefine [<options>] <SERVICE>",
        discussion: CommandHelp.discussion(
            """
            The service's instances stay registered.
            """,
            examples: "regdns undefine web"))

    @Argument(help: ArgumentHelp("Name of the service.", valueName: "SERVICE"))
    var service: String

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        guard try await client.api().undefine(service) else { throw UserError.undefined(service) }
        client.format.print(["deleted the definition of \(service)"], json: ["deleted": .texts([service])])
    }
}
