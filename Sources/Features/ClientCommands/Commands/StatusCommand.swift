import ArgumentParser
import CommandSupport
import JSON
import ServerRuntime
import Settings

/// `regdns status`: shows a node's health, configuration and counts.
struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show a node's health, configuration and counts.",
        usage: "regdns status [<options>]",
        discussion: CommandHelp.discussion(
            """
            Exits with status 1 if the node is not ready. With --output table to a file or pipe, it prints one \
            unrounded row per field of the JSON output.
            """,
            examples: "regdns status", "regdns status --output json"))

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let api = try client.nodeAPI(command: "status")
        let status = try await api.status()
        let screen = Screen.standardOutput
        switch client.format {
        case .json: StandardStreams.print(status.line)
        case .table where screen.isTerminal:
            StandardStreams.print(StatusReport.page(status, on: screen).joined(separator: "\n"))
        case .table: StandardStreams.print(StatusReport.table(status).text(on: screen))
        }
        guard status.member("ready")?.boolValue != true else { return }
        let reasons = status.member("not_ready")?.arrayValue?.compactMap(\.stringValue) ?? []
        throw UserError(
            .refused, what: "server \(api.http.server)",
            why: "is not ready: " + (reasons.isEmpty ? "no reason given" : reasons.joined(separator: ", ")),
            remedy: "wait, or check the server's log")
    }
}
