import ArgumentParser
import Basics
import CommandSupport
import JSON
import RegistryStore
import ServerRuntime

/// `regdns export`: writes the entries of one namespace as JSON Lines.
struct ExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Write the entries of one namespace as JSON Lines.",
        usage: "regdns export [<options>] [<FILE>]",
        discussion: CommandHelp.discussion(
            """
            The file contains instances, definitions, keys and Consul state, including leased entries, and can be \
            edited and loaded with 'regdns import'. With the operator token, --namespace selects the namespace. For \
            disaster recovery, use 'regdns backup' instead.
            """,
            examples: "regdns export registry.jsonl",
            "regdns export --namespace shop --token-file operator.token > shop.jsonl"))

    @Argument(
        help: ArgumentHelp("File to write (default: standard output).", valueName: "FILE"), completion: .file())
    var file: String?

    @Flag(help: "Include instances discovered by sources such as Docker.") var sources = false

    @Flag(help: ArgumentHelp(IncompleteData.flagHelp)) var allowIncomplete = false

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let server = try await BackupClient(client.api())
        let progress = ProgressLine()
        defer { progress.clear() }
        let target = file.flatMap { $0 == "-" ? nil : $0 }
        var count = 0
        let isLossless = try await LineWriter.write(to: target) { writer in
            try await server.export(includesSources: sources, incomplete: allowIncomplete ? .allowed : .refused) {
                headers in
                let isIncomplete: Bool = IncompleteData.isMarked(headers)
                if isIncomplete { IncompleteData.warn() }
                try writer.write(ExportFormat.header(isIncomplete: isIncomplete))
            } _: { entry in
                try writer.write(TerminalSafeJSON.escaped(entry.line))
                count += 1
                progress.show("exporting: \(count) entries")
            }
        }
        progress.clear()
        if !isLossless {
            StandardStreams.printError(
                "regdns: this server is too old for a lossless export: health checks, Eureka and Consul fields, binary "
                    + "values and some keys are missing")
        }
        guard let target else { return }
        let entries = count == 1 ? "1 entry" : "\(count) entries"
        StandardStreams.printError("regdns: exported \(entries) to \(PlainText.oneLine(target))")
    }
}
