import ArgumentParser
import Basics
import Catalog
import CommandSupport
import JSON
import NIOHTTP1
import RegistryStore
import ServerRuntime
import Settings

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

            With --catalog, the file is for 'regdns apply'. It is YAML, or JSON with --output json or a name \
            that ends in .json.
            """,
            examples: "regdns export registry.jsonl", "regdns export --catalog services.yaml",
            "regdns export --namespace shop --token-file operator.token > shop.jsonl"))

    @Argument(
        help: ArgumentHelp("File to write (default: standard output).", valueName: "FILE"), completion: .file())
    var file: String?

    @Flag(help: "Include instances discovered by sources such as Docker.") var sources = false

    @Flag(help: "Write the permanent instances and the policies as a catalog file.") var catalog: Bool = false

    @Option(help: ArgumentHelp("With --catalog, write only what was applied under this name.", valueName: "NAME"))
    var managedBy: String?

    @Flag(help: ArgumentHelp(IncompleteData.flagHelp)) var allowIncomplete = false

    @OptionGroup(title: "Server") var client: ClientOptions

    private var target: String? { file.flatMap { $0 == "-" ? nil : $0 } }

    func run() async throws {
        guard catalog || managedBy == nil else {
            throw UserError(what: "--managed-by", why: "applies only to a catalog file", remedy: "add --catalog")
        }
        let server = try await BackupClient(client.api())
        guard !catalog else { return try await writeCatalog(from: server) }
        let progress = ProgressLine()
        defer { progress.clear() }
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
        report(count)
    }

    private func writeCatalog(from server: BackupClient) async throws {
        if managedBy != nil {
            // An earlier release would omit the policies, whose managers it does not know.
            var probe = ApplyClient(server: server.server, manager: managedBy)
            try await probe.send([], isDryRun: true) { _ in }
        }
        var export = CatalogExport(manager: managedBy)
        _ = try await server.export(includesSources: sources, incomplete: allowIncomplete ? .allowed : .refused) {
            if IncompleteData.isMarked($0) { StandardStreams.printError("regdns: the server may lack some entries") }
            guard $0.contains(name: BackupAPI.scopedHeader) else { return }
            StandardStreams.printError("regdns: the file has only the services that the token names")
        } _: {
            export.add($0)
        }
        if let managedBy, export.count == 0 { ApplyReport.printErrors(["--managed-by \(managedBy): has no entries"]) }
        let named = CatalogFile.Format(fileName: String(target?.split(separator: "/").last ?? ""))
        let lines: [String] = export.lines(as: client.output == .json ? .json : named ?? .yaml)
        try await LineWriter.write(to: target) { writer in for line in lines { try writer.write(Array(line.utf8)) } }
        if export.omittedCount > 0 {
            StandardStreams.printError(
                "regdns: omitted instances that have a lease or a holder, come from another API, or are not valid in a "
                    + "catalog file: \(export.omittedCount)")
        }
        report(export.count)
    }

    private func report(_ count: Int) {
        guard let target else { return }
        let entries = count == 1 ? "1 entry" : "\(count) entries"
        StandardStreams.printError("regdns: exported \(entries) to \(PlainText.oneLine(target))")
    }
}
