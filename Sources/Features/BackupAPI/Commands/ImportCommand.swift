import ArgumentParser
import Basics
import CommandSupport
import Files
import JSON
import RegistryClient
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
            import, run it again. Refused lines are listed at the end, and the exit status is then 1. One \
            'regdns undo' reverts the import, and the command says beforehand what that will not cover.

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

    @Flag(help: "With an etcd store, skip the keys outside --path-prefix, which other applications may own.")
    var skipSharedKeys: Bool = false

    @Flag(help: "Do not prompt before changing shared etcd keys.") var yes: Bool = false

    @OptionGroup(title: "Server") var client: ClientOptions

    private var path: String { file ?? "-" }
    private var confirmation: Confirmation { Confirmation(command: "import", path: path) }

    func run() async throws {
        let lease = try leaseOverride()
        let api = try client.api()
        var lines = try LineReader(path: path)
        try await readHeader(&lines)

        let progress = ProgressLine()
        defer { progress.clear() }
        let server = try await BackupClient(api, connections: RegistryImport.maxConcurrentRequests)
        var existing: [Int: Int] = [:]
        var replaced: [Int: ImportPreview.Replaced] = [:]
        var keySpace: KeySpace?
        let isLossless = try await server.export(includesSources: true, opened: { keySpace = KeySpace($0) }) { entry in
            existing[entry.id.hashValue] = entry.contentHash
            replaced[entry.id.hashValue] = .init(
                bytes: entry.line.count, hasHistory: keySpace?.hasHistory(entry) == true)
            progress.show("reading the server: \(existing.count) entries")
        }
        guard keySpace != nil || !skipSharedKeys else {
            throw UserError(
                .refused, what: "--skip-shared-keys",
                why: "the server runs an earlier release, which cannot import without those keys",
                remedy: "use an upgraded node")
        }
        var importer = RegistryImport(
            upload: EntryUpload(server: server.server, isLossless: isLossless), keySpace: keySpace,
            skipsSharedKeys: skipSharedKeys, existing: existing, lease: lease, isDryRun: isDryRun)
        var preview = try await ImportPreview(of: importer, reading: &lines, over: replaced)
        try await preview.findDiscoveredInstances(on: server)
        progress.clear()
        let change: UndoableChange? = try await prepare(preview, isKnown: keySpace != nil, api)
        try confirmation.warn(aboutSharedKeys: preview.sharedKeyCount, prompts: !yes && !isDryRun) {
            for name in preview.sharedKeys { StandardStreams.printError(PlainText.oneLine(name)) }
        }
        importer.upload.server.link.historyTicket = change?.ticket
        let write: (APIClient) async throws -> Void = { _ in try await run(&importer, &lines, after: preview, progress)
        }
        if let change, !isDryRun { try await change.run(write) } else { try await write(api) }
    }

    /// Warns about what cannot be reverted. Returns nil if there is nothing that an undo could revert.
    private func prepare(_ preview: ImportPreview, isKnown: Bool, _ api: APIClient) async throws -> UndoableChange? {
        preview.coverage.warn(about: "import")
        guard preview.coverage.size.changes > 0 || !preview.isComplete || !isKnown else { return nil }
        let change = try await UndoableChange(
            "import", preview.coverage.size, with: api, arguments: client.repeatedArguments)
        if change.ticket != nil, !preview.isComplete {
            let notice = UserError(
                what: "import", why: "may not be undoable: the rest of its input is not known yet",
                remedy: "import from a file to know beforehand")
            StandardStreams.printError(notice.description)
        }
        return change
    }

    private func run(
        _ importer: inout RegistryImport, _ lines: inout LineReader, after preview: ImportPreview,
        _ progress: ProgressLine
    ) async throws {
        let size = lines.regularPath.flatMap { FileStatus($0) }?.size ?? 0
        var failure: (any Error)?
        do {
            if let path = lines.regularPath, importer.upload.isLossless, !isDryRun {
                var firstPass = try LineReader(path: path)
                try await importer.sendLateDrains(&firstPass)
            }
            var count = 0
            try await importer.run(&lines) { bytesRead in
                count += 1
                let percentage = size > 0 ? ", \(min(100, bytesRead * 100 / size))%" : ""
                progress.show(always: count == 1, "importing: line \(count)\(percentage)")
            } onEntry: { outcome, entry in
                guard client.format == .table, outcome != .unchanged else { return }
                progress.clear()
                StandardStreams.print(PlainText.oneLine("\(outcome.rawValue) \(entry.name)"))
            }
        } catch {
            failure = error
        }
        progress.clear()
        report(importer.summary, of: lines, client.format)
        try confirmation.warn(aboutSharedKeys: importer.summary.sharedKeys - preview.sharedKeyCount, prompts: false)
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

    private func report(_ summary: RegistryImport.Summary, of lines: LineReader, _ format: OutputFormat) {
        let inputName: String = lines.name
        func count(_ outcome: RegistryImport.Outcome) -> Int { summary.counts[outcome] ?? 0 }
        switch format {
        case .table:
            let counts = RegistryImport.Outcome.allCases.filter { count($0) > 0 }.map { "\(count($0)) \($0.rawValue)" }
            let what = counts.isEmpty ? "no entries" : counts.joined(separator: ", ")
            StandardStreams.print(isDryRun ? "dry run: \(what)" : what)
        case .json:
            let outcomes = RegistryImport.Outcome.allCases.filter { $0 != .skipped || skipSharedKeys }
            let counts = outcomes.map { ($0.rawValue, JSONValue.integer(count($0))) }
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
        if summary.lateDrains > 0, lines.regularPath == nil {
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
