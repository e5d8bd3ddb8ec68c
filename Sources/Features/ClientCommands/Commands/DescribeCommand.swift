import ArgumentParser
import CommandSupport
import JSON
import ServerRuntime
import Settings

/// `regdns describe`: shows the definition of a service.
struct DescribeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "describe", abstract: "Show the definition of a service.",
        usage: "regdns describe [<options>] <SERVICE>",
        discussion: CommandHelp.discussion(
            """
            JSON output is the text given to 'regdns define', with control characters escaped. Exits with status 1 \
            if the service has no definition.
            """,
            examples: "regdns describe web"))

    @Argument(help: ArgumentHelp("Name of the service.", valueName: "SERVICE"))
    var service: String

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        guard let text = try await client.api().definition(of: service) else { throw UserError.undefined(service) }
        switch client.format {
        case .table:
            var reader = JSONReader(text, skipsByteOrderMark: true)
            guard let definition = try? reader.readValue() else {
                throw UserError(
                    .refused, what: service, why: "its definition is not valid JSON",
                    remedy: "replace it with 'regdns define'")
            }
            StandardStreams.print(DefinitionReport.table(definition).text(on: .standardOutput))
        case .json:
            let lineBreak = text.last == UInt8(ascii: "\n") ? [] : [UInt8(ascii: "\n")]
            StandardStreams.output(TerminalSafeJSON.escaped(text) + lineBreak)
        }
    }
}

extension UserError {
    static func undefined(_ service: String) -> UserError {
        UserError(
            .refused, what: service, why: "has no definition",
            remedy: "run 'regdns definitions' to list the defined services")
    }
}
