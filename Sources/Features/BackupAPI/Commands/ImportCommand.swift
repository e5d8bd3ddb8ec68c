import ArgumentParser
import Basics
import CommandSupport
import Files
import JSON
import RegistryStore
import ServerRuntime
import Settings

/// `regdns import`: loads a file written by `regdns export` into a server.
struct ImportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Load a file written by 'regdns export' into one namespace.",
        usage: "regdns import [<options>] [<FILE>]",
        discussion: CommandHelp.discussion(
            """
            Existing entries are replaced where they differ, and nothing is deleted. To resume an interrupted \
            import, run it again. Refused lines are listed at the end, and the exit status is then 1.

            Imported entries with a lease expire unless their services renew them. Use --lease never to make them \
            permanent. With the operator token, --namespace selects the namespace.
            """,
            examples: "regdns import registry.jsonl --dry-run",
            "regdns export --server old:8080 | regdns import --server new:8080"))

    @Argument(
        help: ArgumentHelp("File to read (default: standard input).", valueName: "FILE"), completion: .file())
    var file: String?

    @Flag(name: .customLong("dry-run"), help: "Show what would change, without changing anything.") var isDryRun = false

    @Option(
        help: ArgumentHelp(
            "Replace every lease in the file with this duration, or with never to make the entries permanent.",
            valueName: "DURATION"))
    var lease: String?

    @OptionGroup(title: "Server") var client: ClientOptions

    private var path: String { file ?? "-" }
    private var canReadTwice: Bool { path != "-" && FileStatus(path)?.kind == .file }

    func run() async throws {
        let lease = try leaseOverride()
        let format = client.format
        let api = try client.api()
        var lines = try LineReader(path: path)
        try await readHeader(&lines)

        let progress = ProgressLine()
        defer { progress.clear() }
        let server = try await BackupClient(api, connections: RegistryImport.maxConcurrentRequests)
        var existing: [Int: Int] = [:]
        let isLossless = try await server.export(includesSources: true) { entry in
            existing[entry.id.hashValue] = entry.contentHash
            progress.show("reading the server: \(existing.count) entries")
        }
        let isDryRun = isDryRun
        let upload = EntryUpload(server: server.server, isLossless: isLossless)
        var importer = RegistryImport(upload: upload, existing: existing, lease: lease, isDryRun: isDryRun) {
            outcome, entry in
            guard format == .table, outcome != .unchanged else { return }
            progress.clear()
            StandardStreams.print(PlainText.oneLine("\(outcome.rawValue) \(entry.name)"))
        }
        let size = path == "-" ? 0 : FileStatus(path)?.size ?? 0
        var failure: (any Error)?
        do {
            if canReadTwice, isLossless, !isDryRun {
                var firstPass = try LineReader(path: path)
                try await importer.sendLateDrains(&firstPass)
            }
            var count = 0
            try await importer.run(&lines) { bytesRead in
                count += 1
                let percentage = size > 0 ? ", \(min(100, bytesRead * 100 / size))%" : ""
                progress.show(always: count == 1, "importing: line \(count)\(percentage)")
            }
        } catch {
            failure = error
        }
        progress.clear()
        report(importer.summary, of: lines.name, format)
        if let failure { throw failure }
        if !importer.summary.rejections.isEmpty { throw ExitStatus.refused }
    }

    // MARK: Reading

    private func readHeader(_ lines: inout LineReader) async throws(UserError) {
        let line: LineReader.Line? = try await lines.next()
        let location = "\(lines.name):\(line?.number ?? 1)"
        let header = line?.text.flatMap { try? JSONValue.parse($0) }
        guard header?.member("format")?.stringValue != BackupHeader.format else {
            throw UserError(
                what: lines.name, why: "is a backup, not an export file", remedy: "load it with 'regdns restore'")
        }
        guard header?.member("format")?.stringValue == ExportFormat.format else {
            throw UserError(
                what: location, why: "expected \(String(decoding: ExportFormat.header(), as: UTF8.self))",
                remedy: "use a file written by 'regdns export'")
        }
        guard header?.member("version")?.int64Value == Int64(ExportFormat.version) else {
            throw UserError(
                what: location,
                why: "the file has format version \(header?.member("version")?.line ?? "none"), expected "
                    + "\(ExportFormat.version)",
                remedy: "use the version of regdns that wrote it")
        }
    }

    private func leaseOverride() throws(UserError) -> SavedEntry.Lease? {
        guard let lease else { return nil }
        if lease == "never" { return .never }
        guard let duration = ValueParser.duration.read(lease), duration.components.attoseconds == 0,
            duration >= .seconds(1), duration.components.seconds <= Int64(UInt32.max)
        else {
            throw UserError(
                what: "--lease", why: "\(PlainText.quoted(lease)) is not a valid lease",
                remedy: "use a value such as 30s or 1m30s, or never")
        }
        return .seconds(duration.components.seconds)
    }

    // MARK: Reporting

    private func report(_ summary: RegistryImport.Summary, of inputName: String, _ format: OutputFormat) {
        func count(_ outcome: RegistryImport.Outcome) -> Int { summary.counts[outcome] ?? 0 }
        switch format {
        case .table:
            let counts = RegistryImport.Outcome.allCases.filter { count($0) > 0 }.map { "\(count($0)) \($0.rawValue)" }
            let what = counts.isEmpty ? "no entries" : counts.joined(separator: ", ")
            StandardStreams.print(isDryRun ? "dry run: \(what)" : what)
        case .json:
            let counts = RegistryImport.Outcome.allCases.map { ($0.rawValue, JSONValue.integer(count($0))) }
            let rejections = summary.rejections.map { rejection in
                JSONValue.object(
                    [("line", .integer(rejection.line))] + (rejection.name.map { [("name", .string($0))] } ?? [])
                        + [("why", .string(rejection.why))])
            }
            StandardStreams.print(
                JSONValue.object([("dry_run", .bool(isDryRun))] + counts + [("refusals", .array(rejections))]).line)
        }
        for (line, text) in summary.warnings {
            StandardStreams.printError(PlainText.oneLine("regdns: \(inputName):\(line): \(text)"))
        }
        for rejection in summary.rejections {
            let name = rejection.name.map { "\($0): " } ?? ""
            StandardStreams.printError(
                PlainText.oneLine("regdns: \(inputName):\(rejection.line): \(name)\(rejection.why)"))
        }
        let more = count(.refused) - summary.rejections.count
        if more > 0 { StandardStreams.printError("regdns: \(inputName): \(more) more lines were refused") }
        if summary.lateDrains > 0, !canReadTwice {
            StandardStreams.printError(
                "regdns: \(inputName): drains that follow their instances: \(summary.lateDrains); those resolve until "
                    + "their drain is imported, unless you import from a file")
        }
        if summary.leases > 0, !isDryRun {
            StandardStreams.printError(
                "regdns: imported entries with a lease: \(summary.leases); they expire unless their services renew "
                    + "them, or you import them with '--lease never'")
        }
    }
}
