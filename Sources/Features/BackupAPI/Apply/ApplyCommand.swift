import ArgumentParser
import Basics
import CommandSupport
import JSON
import RegistryClient
import ServerRuntime
import Settings

/// `regdns apply`: makes the registry match catalog files.
struct ApplyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "apply", abstract: "Make the registry match files of instances and policies.",
        usage: "regdns apply [<options>] <PATH> ...",
        discussion: CommandHelp.discussion(
            """
            A file is YAML or JSON, with the lists 'instances' and 'policies'. 'regdns export --catalog' writes one \
            to start from. The instances are permanent. Nothing is written unless every entry is valid, entries \
            that already match are left alone, and one 'regdns undo' reverts the rest.

            The exit status is 2 if a file is invalid, and 1 if the server refuses an entry.
            """,
            examples: "regdns apply services.yaml --dry-run", "regdns apply services/ --managed-by shop --prune"))

    private static let maxPrintedProblems: Int = 100

    @Argument(
        help: ArgumentHelp("A file, a directory to search for files, or - for standard input.", valueName: "PATH"),
        completion: .file())
    var paths: [String]

    @Flag(name: .customLong("dry-run"), help: "Show what would change, without changing anything.")
    var isDryRun: Bool = false

    @Flag(name: .customLong("check"), help: "Like --dry-run, but exit with status 1 if anything would change.")
    var failsOnDifference: Bool = false

    @Option(help: ArgumentHelp("Remember the entries under this name, such as your team's.", valueName: "NAME"))
    var managedBy: String?

    @Flag(help: "Delete the entries of --managed-by that the files no longer list.") var prune: Bool = false

    @Flag(help: "Let --prune delete everything of that name if the files list nothing.") var allowEmpty: Bool = false

    @Flag(help: "Replace or adopt entries that a client, a source or another name wrote.") var takeOver: Bool = false

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        try checkFlags()
        let input = try await CatalogInput(paths: paths)
        try Self.fail(for: input.problems, status: .usage, effect: "nothing was written")
        let api: APIClient = try client.api()
        var server = ApplyClient(server: try await BackupClient(api).server, manager: managedBy, takesOver: takeOver)
        var planned: [ApplyItem] = []
        try await server.send(input.items, isDryRun: true) { planned.append($0) }
        let unlisted: [ApplyItem] = try await deletions(after: input, on: server)
        if !unlisted.isEmpty { try await server.send(unlisted, isDryRun: true) { planned.append($0) } }

        let due: [ApplyItem] = planned.filter(\.result.action.isWrite)
        let isRefused: Bool = planned.contains { $0.result.action == .refused }
        let change: UndoableChange? = due.isEmpty || isRefused ? nil : try await prepare(due, api)
        guard let change, !isDryRun, !failsOnDifference else {
            try report(planned, isDryRun: isDryRun || failsOnDifference || isRefused, effect: "nothing was written")
            if failsOnDifference, !due.isEmpty { throw ExitStatus.refused }
            return
        }
        server.server.link.historyTicket = change.ticket
        try await change.run { _ in try await write(due, besides: planned.filter { !$0.result.action.isWrite }, server)
        }
    }

    private func checkFlags() throws(UserError) {
        if let managedBy, !ApplyAPI.isValid(name: managedBy) {
            throw UserError(
                what: "--managed-by", why: "\(PlainText.quoted(managedBy)) is not a valid name",
                remedy: "use \(ApplyAPI.expectedName)")
        }
        if prune, managedBy == nil {
            throw UserError(
                what: "--prune", why: "deletes only what was applied under a name", remedy: "add --managed-by NAME")
        }
        if allowEmpty, !prune {
            throw UserError(what: "--allow-empty", why: "has no effect without --prune", remedy: "add or remove a flag")
        }
    }

    private func deletions(after input: CatalogInput, on server: ApplyClient) async throws -> [ApplyItem] {
        let unlisted: [ApplyItem] = try await server.managedItems().filter { !input.lists($0) }
        guard !unlisted.isEmpty else { return [] }
        let count: String = unlisted.count == 1 ? "1 entry" : "\(unlisted.count) entries"
        let what: String = "--managed-by \(managedBy ?? "")"
        guard prune else {
            let notice = UserError(
                what: what, why: "has \(count) that the files do not list", remedy: "add --prune to delete")
            StandardStreams.printError(notice.description)
            return []
        }
        guard !input.items.isEmpty || allowEmpty else {
            throw UserError(
                what: what, why: "has \(count), but the files list nothing",
                remedy: "add --allow-empty if you mean to delete everything")
        }
        // A file with a mistyped extension may be why the entries are missing.
        for path in input.skippedFiles.prefix(10) {
            StandardStreams.printError(
                PlainText.oneLine("regdns: \(path): skipped, because it is not .yaml, .yml or .json"))
        }
        return unlisted
    }

    private func prepare(_ due: [ApplyItem], _ api: APIClient) async throws -> UndoableChange {
        var size = UndoableChange.Size()
        for item in due {
            // A policy is stored in parts, one of which is its manager.
            size.changes += item.instance == nil ? 2 : 1
            size.bytes += (item.result.action == .change ? 2 : 1) * ((item.entry?.json.count ?? 200) + 100)
        }
        return try await UndoableChange("apply", size, with: api, arguments: client.repeatedArguments)
    }

    /// Deletes last, so that a service whose instances are replaced is never left without one.
    private func write(_ due: [ApplyItem], besides unchanged: [ApplyItem], _ server: ApplyClient) async throws {
        var done: [ApplyItem] = unchanged
        var failure: UserError?
        do throws(UserError) {
            for group in [due.filter { $0.entry != nil }, due.filter { $0.entry == nil }]
            where !group.isEmpty && !done.contains(where: { $0.result.action == .refused }) {
                try await server.send(group, isDryRun: false) { done.append($0) }
            }
        } catch {
            failure = error
        }
        try report(done, isDryRun: false, effect: "run the command again to finish")
        if let failure { throw failure }
    }

    // MARK: Reporting

    /// Throws if an entry was refused.
    private func report(_ items: [ApplyItem], isDryRun: Bool, effect: String) throws {
        func count(_ action: ApplyResult.Action) -> Int { items.count { $0.result.action == action } }
        let writes: [(action: ApplyResult.Action, past: String)] = [
            (.create, "created"), (.change, "changed"), (.delete, "deleted"),
        ]
        let totals: [String] =
            writes.map { "\(count($0.action)) " + (isDryRun ? "to \($0.action.rawValue)" : $0.past) }
            + ["\(count(.unchanged)) unchanged"] + (count(.refused) > 0 ? ["\(count(.refused)) refused"] : [])
        let fields: [(String, JSONValue)] =
            [("dry_run", .bool(isDryRun))] + writes.map { ($0.past, .integer(count($0.action))) } + [
                ("unchanged", .integer(count(.unchanged))), ("refused", .integer(count(.refused))),
                ("changes", .array(items.filter { $0.result.action != .unchanged }.map(\.json))),
            ]
        let summary: String = (isDryRun ? "dry run: " : "") + totals.joined(separator: ", ")
        client.format.print(items.filter(\.result.action.isWrite).flatMap(\.lines) + [summary], json: .object(fields))
        let refusals: [String] = items.compactMap { item in
            item.result.reason.map { [item.entry?.location, item.name, $0].compactMap(\.self).joined(separator: ": ") }
        }
        try Self.fail(for: refusals, status: .refused, effect: effect)
    }

    private static func fail(for problems: [String], status: ExitStatus, effect: String) throws(ExitStatus) {
        guard !problems.isEmpty else { return }
        for problem in problems.prefix(maxPrintedProblems) {
            StandardStreams.printError(PlainText.oneLine("regdns: \(problem)"))
        }
        StandardStreams.printError(
            "regdns: apply: \(problems.count) \(problems.count == 1 ? "error" : "errors"); \(effect)")
        throw status
    }
}
