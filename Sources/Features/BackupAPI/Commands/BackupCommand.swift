import APISupport
import ArgumentParser
import Basics
import CommandSupport
import JSON
import RegistryStore
import ServerRuntime
import Settings
import Synchronization

/// `regdns backup`: saves a snapshot of the permanent entries.
struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Save a snapshot of all permanent entries to a file.",
        usage: "regdns backup [<options>] <FILE>",
        discussion: CommandHelp.discussion(
            """
            The backup contains permanent instances, definitions, routing policies, drains, dynamic DNS records, keys, \
            etcd directories and Consul nodes. It omits leased and discovered instances, sessions and locks. With the \
            operator token, or on a server without authentication, it also has the revocations, and covers all \
            namespaces unless --namespace selects one. \
            The file has mode 0600 and replaces an existing file only once it is complete.
            """,
            examples: "regdns backup registry.backup --token-file operator.token",
            "regdns backup - | gzip > registry.backup.gz"))

    @Argument(help: ArgumentHelp("File to write, or - for standard output.", valueName: "FILE"), completion: .file())
    var file: String

    @Flag(help: ArgumentHelp(IncompleteData.flagHelp)) var allowIncomplete = false

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let server = try await BackupClient(client)
        let (path, namespace) = (file, client.namespace)
        let summary: BackupDecoder.Summary
        if path == "-" {
            summary = try await save(from: server, namespace: namespace, to: nil)
        } else {
            // Handling the signal lets `save` remove its temporary file.
            let saved = Mutex<BackupDecoder.Summary?>(nil)
            try await Interruption.run {
                let summary = try await save(from: server, namespace: namespace, to: path)
                saved.withLock { $0 = summary }
            }
            guard let complete = saved.withLock({ $0 }) else {
                throw UserError(.refused, what: path, why: "the backup was interrupted", remedy: "run it again")
            }
            summary = complete
        }
        report(summary)
    }

    private func save(
        from server: BackupClient, namespace: String?, to path: String?
    ) async throws -> BackupDecoder.Summary {
        let progress = ProgressLine()
        defer { progress.clear() }
        var count = 0
        return try await LineWriter.write(to: path) { writer in
            try await server.download(namespace: namespace, incomplete: allowIncomplete ? .allowed : .refused) {
                line, isEntry in
                if isEntry { count += 1 }
                progress.show("backing up: \(count) entries")
                try writer.write(line)
            }
        }
    }

    private func report(_ summary: BackupDecoder.Summary) {
        if summary.header.isIncomplete { IncompleteData.warn() }
        let onlyNamespace = summary.header.hasAllNamespaces ? nil : summary.namespaces.first
        if let onlyNamespace, client.namespace == nil {
            StandardStreams.printError(
                PlainText.oneLine(
                    "regdns: the backup covers only namespace \(onlyNamespace); use the operator token to include all"))
        }
        let namespaces = summary.namespaces.count
        let revocations: Int = summary.header.revocations.count
        let text = PlainText.oneLine(
            "saved \(summary.entryCount) \(summary.entryCount == 1 ? "entry" : "entries") "
                + "\(revocations > 0 ? "and \(Revocation.text(count: revocations)) " : "")from \(namespaces) "
                + "\(namespaces == 1 ? "namespace" : "namespaces") to \(file == "-" ? "standard output" : file)")
        guard file != "-" else { return StandardStreams.printError(text) }
        guard client.format == .json else { return StandardStreams.print(text) }
        StandardStreams.print(
            JSONValue.object([
                ("file", .string(file)), ("entries", .integer(summary.entryCount)),
                ("namespaces", .array(summary.namespaces.map { .string($0) })),
                ("all_namespaces", .bool(summary.header.hasAllNamespaces)), ("revocations", .integer(revocations)),
            ]).line)
    }
}
