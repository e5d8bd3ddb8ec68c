import APISupport
import ArgumentParser
import Basics
import CommandSupport
import ServerRuntime
import Settings

/// `regdns restore`: writes a backup to a running server.
struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Restore a backup to a running server or cluster.",
        usage: "regdns restore [<options>] <FILE>",
        discussion: CommandHelp.discussion(
            """
            The whole file is validated before anything is written. Entries are written as new versions, so a \
            restore through one node takes effect on every node. Leased and discovered instances, sessions and locks \
            are never changed. Each set of dynamic DNS records in the backup replaces the one on the server. Use \
            --namespace to restore one namespace of the backup. Revocations are added, and never removed. It is safe \
            to run a restore again. One 'regdns undo' reverts the restore of a namespace, and the command says \
            beforehand what that will not cover.
            """,
            examples: "regdns restore registry.backup --dry-run", "regdns restore registry.backup --service billing",
            "regdns restore registry.backup --token-file operator.token",
            "gunzip -c registry.backup.gz | regdns restore - --prune --yes"))

    @Argument(
        help: ArgumentHelp("File written by 'regdns backup', or - for standard input.", valueName: "FILE"),
        completion: .file())
    var file: String

    @Option(
        help: ArgumentHelp(
            "Restore and prune only this service's instances, their drains, its policy and its definition.",
            valueName: "NAME"))
    var service: String?

    @Flag(help: "Show what would change, without changing anything.") var dryRun = false

    @Flag(help: "Also delete permanent entries that are not in the backup, in the backup's namespaces only.")
    var prune = false

    @Flag(help: "With an etcd store, skip the keys outside --path-prefix, which other applications may own.")
    var skipSharedKeys: Bool = false

    @Flag(help: "Do not prompt before pruning or changing shared etcd keys.") var yes = false

    @OptionGroup(title: "Server") var client: ClientOptions

    private var confirmation: Confirmation { Confirmation(command: "restore", path: file) }

    func run() async throws {
        let needsConfirmation = prune && !yes && !dryRun
        if needsConfirmation, !confirmation.canPrompt {
            throw UserError(
                what: "--prune", why: "needs confirmation, but standard input is not available for a prompt",
                remedy: "review the deletions with --dry-run, then add --yes")
        }
        let backup = try await BackupFile(path: file, prunes: prune)
        let plans = try limitedToService(selectedPlans(of: backup))
        let server = try await BackupClient(client)
        var restore = RestoreRun(client: server, plans: plans, skipsSharedKeys: skipSharedKeys)
        StandardStreams.printError(
            PlainText.oneLine("verified the backup of node \(backup.header.node) from \(backup.header.created)"))
        let revocations: [Revocation] = backup.header.revocations.filter {
            service == nil && [nil, $0.tenant].contains(client.namespace)
        }
        if !revocations.isEmpty {
            StandardStreams.printError(
                "it has \(Revocation.text(count: revocations.count)), which a restore adds and nothing removes")
        }
        try await restore.prepare()
        let preview = RestoreReport(plans: restore.plans, isDryRun: true)
        let rejected = restore.count(.failed)
        if dryRun { preview.print(client.format) }
        guard rejected == 0 else {
            if !dryRun { preview.printToStandardError { $0.outcome == .failed } }
            throw UserError(
                .refused, what: "restore", why: "the server cannot accept \(rejected) of the entries",
                remedy: "nothing was changed")
        }
        try await restore.beginChanges(client)
        let sharedKeys: Int = skipSharedKeys ? 0 : restore.count(where: \.result.changesSharedKey)
        try confirmation.warn(aboutSharedKeys: sharedKeys, prompts: !yes && !dryRun) {
            preview.printToStandardError(where: \.result.changesSharedKey)
        }
        guard !dryRun else { return }
        if needsConfirmation, restore.count(.deleted) > 0 { try confirm(restore.count(.deleted), preview) }

        // First, so that a revoked token cannot use what is restored.
        try await server.restore(revocations)
        do throws(UserError) {
            try await restore.apply()
        } catch {
            if error.status != .unreachable { await restore.offerUndo() }
            throw error
        }
        try await finish(restore)
    }

    private func finish(_ restore: RestoreRun) async throws(UserError) {
        let report = RestoreReport(plans: restore.plans, isDryRun: false)
        report.print(client.format)
        if client.format == .json { report.printToStandardError { $0.result.reason != nil } }
        await restore.offerUndo()
        let failed = restore.count(.failed)
        guard failed == 0 else {
            throw UserError(
                .refused, what: "restore", why: "the server refused \(failed) of the entries",
                remedy: "the others were restored, so fix the cause and run it again")
        }
        // Not an error, because a cluster with loopback checks is restored by running the command on each node.
        let omitted: Int = restore.count { $0.isOmitted && !$0.result.changesSharedKey }
        guard omitted > 0 else { return }
        let notice = UserError(
            what: "restore", why: "is incomplete, because it skipped \(omitted) of the backup's entries",
            remedy: "the output has the reason for each")
        StandardStreams.printError(notice.description)
    }

    private func selectedPlans(of backup: BackupFile) throws(UserError) -> [RestorePlan] {
        guard let namespace = client.namespace else { return backup.plans }
        let plans = backup.plans.filter { $0.namespace.utf8.elementsEqual(namespace.utf8) }
        guard !plans.isEmpty else {
            let names = backup.plans.prefix(10).map(\.namespace).joined(separator: ", ")
            throw UserError(
                what: "--namespace", why: "the backup does not contain \(PlainText.quoted(namespace))",
                remedy: "use one of its namespaces: \(names)\(backup.plans.count > 10 ? ", ..." : "")")
        }
        return plans
    }

    private func limitedToService(_ all: [RestorePlan]) throws(UserError) -> [RestorePlan] {
        guard let service else { return all }
        let plans: [RestorePlan] = all.map { $0.limited(to: service) }.filter { !$0.steps.isEmpty }
        let instances = all.lazy.flatMap(\.steps).filter { $0.id.kind == .instance }
        let names: Set<String> = Set(instances.map { String(decoding: $0.id.name, as: UTF8.self) })
        // A policy applies to every spelling of a name, so it does not show that this one is right.
        if plans.allSatisfy({ $0.steps.allSatisfy { $0.id.kind == .policy } }),
            let spelling = names.filter({ $0.lowercased() == service.lowercased() }).min()
        {
            throw UserError(
                what: "--service", why: "the backup has no instances of \(PlainText.quoted(service))",
                remedy: "did you mean \(PlainText.quoted(spelling))? service names are case-sensitive")
        }
        guard !plans.isEmpty else {
            throw UserError(
                what: "--service", why: "the backup does not contain \(PlainText.quoted(service))",
                remedy: EditDistance.suggestionText(service, among: names)
                    + "a backup omits leased and discovered instances")
        }
        guard plans.count == 1 else {
            throw UserError(
                what: "--service", why: "the backup has \(PlainText.quoted(service)) in \(plans.count) namespaces",
                remedy: "add --namespace, such as \(plans.prefix(3).map(\.namespace).joined(separator: " or "))")
        }
        return plans
    }

    private func confirm(_ count: Int, _ preview: RestoreReport) throws(UserError) {
        preview.printToStandardError { $0.outcome == .deleted }
        try confirmation.ask("Delete \(count) \(count == 1 ? "entry" : "entries") on all nodes?")
    }
}
